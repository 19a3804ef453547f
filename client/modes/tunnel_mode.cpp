#include "client/modes/tunnel_mode.h"

#include <fmt/format.h>
#include <poll.h>

#include <array>
#include <atomic>
#include <chrono>
#include <future>
#include <list>
#include <mutex>
#include <string>
#include <system_error>
#include <thread>
#include <utility>

#include "client/modes/session.h"
#include "client/modes/tunnel_listener.h"
#include "client/modes/tunnel_relay.h"
#include "common/base/limits.h"
#include "common/base/standard_streams.h"
#include "common/loop/process.h"
#include "common/loop/signals.h"

namespace ringhold::client {

namespace {

class Tunnel {
 public:
  explicit Tunnel(const ClientOptions& options) : options_(options) {}

  Result<void> run() {
    if (Result<void> loaded = load_certificate(); !loaded) return loaded;
    stop_ = queue_stop_signals();
    const TunnelOptions& local = *options_.tunnel;
    Result<void> listens =
        local.port ? listener_.listen_on_loopback(*local.port) : listener_.listen_at_path(local.socket);
    if (!listens) return listens;
    if (local.port)
      complain(
          Error{"warning: every process on this machine gets the rights of the certificate; --socket admits "
                "only this user"});
    write_stdout(fmt::format("tunnel from {} to {}\n", listener_.name(), options_.address.text()));
    std::array<pollfd, 2> polled{{{listener_.socket(), POLLIN, 0}, {stop_, POLLIN, 0}}};
    while (::poll(polled.data(), polled.size(), -1) <= 0 || polled[1].revents == 0) accept();
    is_stopping_ = true;
    return {};
  }

 private:
  // After an error, the previous certificate stays in use.
  Result<void> load_certificate() {
    const TlsOptions files{
        .cert_file = options_.cert_file, .key_file = options_.key_file, .ca_file = options_.ca_file};
    Result<TlsMaterial> material = TlsContext::read_material(files);
    if (!material) return material.error();
    if (tls_ != nullptr && tls_->material() == *material) return {};
    const auto context = TlsContext::make(files, std::move(*material));
    if (!context) return context.error();
    if ((*context)->role() > Role::kClient)
      return Error{
          fmt::format("{} has the role {}; a tunnel lends its certificate to other programs, so give it one "
                      "with the role client",
                      files.cert_file, role_name((*context)->role()))};
    tls_ = *context;
    return {};
  }

  void accept() {
    Result<Descriptor> program = listener_.accept();
    if (!program) {
      complain(program.error());
      return std::this_thread::sleep_for(std::chrono::milliseconds(100));  // descriptors may become free
    }
    if (program->get() < 0) return;
    relays_.remove_if([](const std::future<void>& relay) {
      return relay.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
    });
    if (relays_.size() >= limits::kTunnelConnectionsMax) {
      const Error full{
          fmt::format("max number of clients reached ({}); start another tunnel", relays_.size())};
      refuse_program(program->get(), full);
      return complain(full);
    }
    if (const Result<void> loaded = load_certificate(); !loaded) complain(loaded.error());
    try {
      relays_.push_back(std::async(std::launch::async, &Tunnel::serve, this, std::move(*program), tls_));
    } catch (const std::system_error& error) {
      complain(Error{fmt::format("cannot start a thread for a connection: {}", error.what())});
    }
  }

  // The rest may run on any thread.
  void serve(Descriptor program, const TlsContextPtr& tls) {
    const auto connect = [&] {
      return TlsConnection::connect(tls, {.address = options_.address,
                                          .timeout = options_.timeout,
                                          .interrupt = &is_stopping_,
                                          .server_name = options_.server_name});
    };
    const Result<void> outcome =
        relay_connection({.program = program.get(), .stop = stop_, .connect = connect});
    if (!outcome) complain(outcome.error());
  }

  // A program that reconnects all the time causes one line a minute.
  void complain(const Error& why) {
    const std::scoped_lock lock(complaint_mutex_);
    const auto now = std::chrono::steady_clock::now();
    if (why.message == complaint_ && now - complained_at_ < std::chrono::minutes(1)) return;
    complaint_ = why.message;
    complained_at_ = now;
    report(why);
  }

  const ClientOptions& options_;
  int stop_ = -1;  // nobody reads it, so after a signal it stays readable for all threads
  TunnelListener listener_;
  TlsContextPtr tls_;
  std::atomic<bool> is_stopping_ = false;
  std::mutex complaint_mutex_;
  std::string complaint_;
  std::chrono::steady_clock::time_point complained_at_;
  std::list<std::future<void>> relays_;  // last, since destroying them waits for their threads
};

}  // namespace

int run_tunnel(const ClientOptions& options) {
  prepare_process();
  queue_standard_streams();
  const Result<void> outcome = Tunnel(options).run();
  return outcome ? kExitOk : report(outcome.error());
}

}  // namespace ringhold::client
