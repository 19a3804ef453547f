// SentinelPort: the listener for a --sentinel address, and its clients. The first worker owns it, and it
// lives on that worker's loop.
//
// Its clients learn only a name and some addresses, and libraries send no password to a Sentinel by default.
// So any certificate that is not revoked is accepted. A client without a certificate must use AUTH.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "common/base/guard.h"
#include "common/base/result.h"
#include "common/process/user_directory.h"
#include "common/reactor/world.h"
#include "proxy/sentinel_commands.h"

namespace ringhold {

class SentinelPort final : private AcceptHandler {
 public:
  // `world` and `users` must outlive this object.
  SentinelPort(World& world, const UserDirectory& users);
  ~SentinelPort() override;

  Result<Address> listen(const Address& address, const ListenOptions& options);
  // Sets the information that clients receive. Call it before the loop runs.
  void announce(SentinelMaster master) { master_ = std::move(master); }
  // Closes the connections of revoked certificates and deleted users.
  void on_users_changed(bool are_first);

 private:
  class Session;
  void on_accept(std::unique_ptr<Stream> stream) override;

  World& world_;
  const UserDirectory& users_;
  SentinelMaster master_;
  std::unique_ptr<Listener> listener_;
  std::uint64_t next_id_ = 1;
  std::map<std::uint64_t, std::unique_ptr<Session>> sessions_;
  Guard guard_;
};

}  // namespace ringhold
