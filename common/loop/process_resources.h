// ProcessResources: shared by the loops of a process: the account of their buffers, and the ports that
// several loops listen on. Thread-safe. Main creates one and passes it to every loop's network.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "common/base/limits.h"
#include "common/reactor/address.h"
#include "common/reactor/buffer_memory.h"

namespace ringhold {

// Counts the open connections of one port, over all loops that listen on it.
class ConnectionCounter {
 public:
  enum class Verdict { kAdmitted, kTooMany, kTooManyFromAddress };

  struct Limits {
    std::uint32_t total = 0;
    std::uint32_t per_address = 0;
  };

  // Call release() for each admitted connection.
  Verdict admit(const std::string& host, Limits limits);
  void release(const std::string& host);

 private:
  std::mutex mutex_;
  std::uint32_t total_ = 0;
  std::map<std::string, std::uint32_t, std::less<>> per_address_;
};

// A port that several loops of this process listen on; owned by the listeners.
struct SharedPort {
  std::shared_ptr<ConnectionCounter> counter = std::make_shared<ConnectionCounter>();
};

class ProcessResources {
 public:
  explicit ProcessResources(std::size_t buffer_bytes_max = limits::kBufferBytesTotal)
      : memory_(std::make_shared<BufferMemory>(buffer_bytes_max)) {}

  const std::shared_ptr<BufferMemory>& memory() const { return memory_; }

  // The port at `address` if a loop of this process listens there and shares it, else null.
  std::shared_ptr<SharedPort> shared_port(const Address& address);
  // Registers the port for as long as the result exists.
  std::shared_ptr<SharedPort> share_port(const Address& address);

 private:
  const std::shared_ptr<BufferMemory> memory_;
  std::mutex mutex_;
  std::map<Address, std::weak_ptr<SharedPort>> ports_;
};

}  // namespace ringhold
