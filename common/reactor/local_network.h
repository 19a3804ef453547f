// LocalNetwork: a Network in which links to a listener on the same loop are in-memory buffers, without TLS or
// system calls. All other connections go through the wrapped network.
//
// It lets a proxy and a data server share a loop. They use the normal peer protocol, and neither knows where
// the other runs. The object lives on that loop. It must outlive its listeners, but its streams may outlive
// it.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "common/reactor/world.h"

namespace ringhold {

class LocalStreamHub;

class LocalNetwork final : public Network {
 public:
  // The new network shares the BufferMemory of `outer`.
  explicit LocalNetwork(const World& outer);
  LocalNetwork(const LocalNetwork&) = delete;
  LocalNetwork& operator=(const LocalNetwork&) = delete;

  // Returns the outer World with this object as its network.
  World world() { return {outer_.clock, outer_.rng, outer_.scheduler, *this, outer_.disk}; }
  // Makes links to `advertised` also go to the local listener at `listening`.
  void add_alias(const Address& advertised, const Address& listening) { aliases_[advertised] = listening; }

  Result<std::unique_ptr<Listener>> listen(const Address& address, const ListenOptions& options,
                                           AcceptHandler& handler) override;
  std::unique_ptr<Stream> connect(const Address& address, Protocol protocol, StreamHandler& handler) override;
  std::unique_ptr<Stream> connect_at(const Address& address, const std::string& ip, Protocol protocol,
                                     StreamHandler& handler) override;
  NetworkFigures figures() const override { return outer_.network.figures(); }

 private:
  class LocalListener;

  // Returns null if the connection must use the outer network.
  std::unique_ptr<Stream> connect_locally(const Address& address, Protocol protocol, StreamHandler& handler);

  World outer_;
  std::shared_ptr<LocalStreamHub> hub_;  // The streams co-own the hub.
  std::map<Address, Address> aliases_;
  std::map<Address, LocalListener*> listeners_;
};

}  // namespace ringhold
