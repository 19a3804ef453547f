// SentinelPort: an address of --sentinel, and its clients. The first worker owns it, on whose loop it lives.
//
// Its clients learn only a name and some addresses. So any certificate that is not revoked is enough, as
// libraries send no password to a Sentinel unless they are told to. Without a certificate, AUTH is needed.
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
  // `world` and `users` outlive it.
  SentinelPort(World& world, const UserDirectory& users);
  ~SentinelPort() override;

  Result<Address> listen(const Address& address, const ListenOptions& options);
  // Call it before the loop runs.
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
