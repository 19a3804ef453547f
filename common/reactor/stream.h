// Stream: one established, authenticated connection, as everything above TLS sees it.
//
// The owner holds it by unique_ptr and lives on the stream's loop. Bytes are moved in batches: the stream
// fills input() and calls on_input once per loop turn and read; the owner parses from input() and consumes
// what it understood; it appends to output() and calls flush(), and the stream sends all of it in one TLS
// write at the end of the loop turn.
//
// Life: (connect) → on_connected → on_input* / on_drained* → on_closed, exactly once, and nothing after it.
// An accepted stream is connected when it is handed over. After the owner has destroyed the stream, no
// callback follows. A stream must not be destroyed inside one of its own callbacks: use Scheduler::defer.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "common/base/byte_buffer.h"
#include "common/base/ids.h"
#include "common/base/limits.h"
#include "common/base/result.h"
#include "common/reactor/address.h"

namespace ringhold {

// The protocol chosen by ALPN; kRedis if the client offered none.
enum class Protocol { kRedis, kHttp, kPeer };
const char* alpn_name(Protocol protocol);  // "redis", "http/1.1", "ringhold-peer/1"

// The peer, by its address and certificate.
struct PeerInfo {
  Address address;
  Protocol protocol = Protocol::kRedis;
  bool protocol_chosen = false;  // by ALPN; else the first bytes may show that it is HTTP
  bool has_certificate = false;
  Role role = Role::kNone;      // from the subject's OU; kNone without a certificate
  std::string common_name;      // the subject's CN, printable
  std::string exact_name = {};  // the same, as it is
  std::string key_hash = {};    // of the public key, by which it is revoked
};

class StreamHandler {
 public:
  virtual ~StreamHandler() = default;
  virtual void on_connected() {}
  virtual void on_input() = 0;
  // unsent() has fallen to limits::kOutputLowBytes or below, after it had been above kOutputHighBytes.
  virtual void on_drained() {}
  // The peer has ended its sending side, and the last of its data is in input(). It may still read. Return
  // true to keep the stream open until close(), or until nothing was sent for limits::kHalfClosedTimeout.
  // Also called while reading is paused; after false, it is then called again when reading resumes.
  virtual bool on_goodbye() { return false; }
  // For links between servers, once: this process has a certificate from another CA now, so the link should
  // be replaced. Return true to end it in order; after false it is aborted.
  virtual bool on_outdated() { return false; }
  // `why` says which side closed the connection and why, for a log line or an error reply.
  virtual void on_closed(const Error& why) = 0;
};

class Stream {
 public:
  Stream() = default;
  virtual ~Stream() = default;  // closes at once if it is still open
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  virtual void set_handler(StreamHandler* handler) = 0;
  virtual const PeerInfo& peer() const = 0;

  // Received bytes that are not consumed yet, and bytes to send.
  ByteBuffer& input() { return input_; }
  ByteBuffer& output() { return output_; }
  // The bytes that the owner keeps elsewhere for this connection, for instance replies that wait for an
  // earlier one. They count towards --buffer-memory from the next flush() on.
  void set_held(std::size_t bytes) { held_ = bytes; }
  std::size_t held() const { return held_; }
  // Makes a link count towards --buffer-memory. Links between replicas have limits of their own.
  void set_carries_commands() { carries_commands_ = true; }
  bool carries_commands() const { return carries_commands_; }
  // Call it before `bytes` more are taken for this connection. False: there is no room. By the end of the
  // turn, what is kept of them must be in input(), output() or held().
  [[nodiscard]] virtual bool reserve(std::size_t /*bytes*/) { return true; }
  // Counts the buffers and held() now rather than at the end of the turn, which ends all reservations.
  virtual void count_memory() {}
  // The approximate limit of input() while reading is paused, from the next pause_reading() on.
  void set_input_room(std::size_t bytes) { input_room_ = bytes; }
  std::size_t input_room() const { return input_room_; }

  // output() has content: send it at the end of this turn. Calling it often costs nothing.
  virtual void flush() = 0;
  // The same as appending `bytes` to output() and flush(). But large bytes may leave at once, from where they
  // are, and then so does output(), which must end where they belong. No callback runs during the call. On a
  // link, small bytes may wait for up to limits::kLinkGatherTimeMax while the loop has more to read.
  virtual void send(std::string_view bytes) {
    output_.append(bytes);
    flush();
  }
  // Sends the pieces of a message that other connections may get too: the process keeps one copy of each
  // large piece. False if there is no room; then nothing is sent. output() may leave at once, as with send().
  [[nodiscard]] virtual bool send_shared(std::span<const std::string_view> pieces) {
    for (const std::string_view piece : pieces) output_.append(piece);
    flush();
    return true;
  }
  // The part of unsent() that is in such copies.
  virtual std::size_t unsent_shared() const { return 0; }
  // While a turn of this loop takes long, another thread sends `message` every limits::kBusyAfter, for at
  // most limits::kBusyMax. It goes between two flushes, never into one, and may overtake any output but that
  // which was written before the first call. None is sent while earlier bytes wait for the peer to read.
  // Empty: nothing is sent.
  virtual void set_busy_signal(std::string_view /*message*/) {}
  // Bytes that were flushed and have not reached the kernel.
  virtual std::size_t unsent() const = 0;
  // While paused, on_input is not called, and input() may still grow to input_room(); then the kernel's
  // buffer fills up: back-pressure. After resuming, the caller must check input() too. If the peer closes the
  // connection meanwhile, the data that it sent before is still delivered: on_closed is delayed until reading
  // resumes, but at most by limits::kCloseTimeout without progress, and hardly at all if the peer rejects our
  // data.
  virtual void pause_reading() = 0;
  virtual void resume_reading() = 0;
  // Whether the peer's end of the connection has reached this machine, even behind input that has not been
  // read. It costs a system call.
  virtual bool has_peer_left() const { return false; }
  // Whether the stream was closed while some of its output had not reached the kernel.
  virtual bool has_dropped_output() const { return false; }
  // Sends the content of output() and a close notification, then closes. Discards further input. on_closed
  // follows.
  virtual void close() = 0;
  // Drops everything and closes; on_closed follows in a later callback.
  virtual void abort() = 0;

 protected:
  ByteBuffer input_;
  ByteBuffer output_;

 private:
  std::size_t held_ = 0;
  std::size_t input_room_ = limits::kReadChunkBytes;
  bool carries_commands_ = false;
};

}  // namespace ringhold
