#include "common/reactor/local_network.h"

#include <utility>

#include "common/base/guard.h"
#include "common/reactor/local_stream.h"

namespace ringhold {

class LocalNetwork::LocalListener final : public Listener {
 public:
  LocalListener(LocalNetwork& network, std::unique_ptr<Listener> outer, AcceptHandler& handler)
      : network_(network), outer_(std::move(outer)), handler_(handler) {
    network_.listeners_[address()] = this;
  }
  ~LocalListener() override { network_.listeners_.erase(address()); }
  LocalListener(const LocalListener&) = delete;
  LocalListener& operator=(const LocalListener&) = delete;

  const Address& address() const override { return outer_->address(); }
  std::uint32_t connections() const override { return outer_->connections(); }
  LocalStream::Target target() const { return {&handler_, guard_.watch()}; }

 private:
  LocalNetwork& network_;
  std::unique_ptr<Listener> outer_;
  AcceptHandler& handler_;
  Guard guard_;
};

LocalNetwork::LocalNetwork(const World& outer)
    : outer_(outer), hub_(std::make_shared<LocalStreamHub>(outer)) {
  use_memory(outer.network.memory().shared_from_this());
}

Result<std::unique_ptr<Listener>> LocalNetwork::listen(const Address& address, const ListenOptions& options,
                                                       AcceptHandler& handler) {
  Result<std::unique_ptr<Listener>> listener = outer_.network.listen(address, options, handler);
  // A local link has the role of a server. A port without client certificates must not grant that role, so it
  // gets no local links.
  if (!listener || !options.asks_for_certificate) return listener;
  return std::unique_ptr<Listener>(std::make_unique<LocalListener>(*this, std::move(*listener), handler));
}

std::unique_ptr<Stream> LocalNetwork::connect(const Address& address, Protocol protocol,
                                              StreamHandler& handler) {
  if (auto stream = connect_locally(address, protocol, handler)) return stream;
  return outer_.network.connect(address, protocol, handler);
}

std::unique_ptr<Stream> LocalNetwork::connect_at(const Address& address, const std::string& ip,
                                                 Protocol protocol, StreamHandler& handler) {
  if (auto stream = connect_locally(address, protocol, handler)) return stream;
  return outer_.network.connect_at(address, ip, protocol, handler);
}

std::unique_ptr<Stream> LocalNetwork::connect_locally(const Address& address, Protocol protocol,
                                                      StreamHandler& handler) {
  const auto alias = aliases_.find(address);
  const auto listener = listeners_.find(alias != aliases_.end() ? alias->second : address);
  if (protocol != Protocol::kPeer || listener == listeners_.end()) return nullptr;
  auto stream = std::make_unique<LocalStream>(hub_, address, &handler);
  stream->connect(listener->second->target());
  return stream;
}

}  // namespace ringhold
