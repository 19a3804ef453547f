#include "transfer/net/redis_network.h"

#include <fmt/core.h>

#include <utility>

#include "common/net/resolver.h"
#include "common/tls/tls_context.h"
#include "transfer/net/redis_stream.h"

namespace ringhold::transfer {

namespace {

class RedisNetwork final : public Network {
 public:
  RedisNetwork(Loop& loop, SslContextPtr tls) : resolver_(loop), tls_(std::move(tls)) {}

  Result<std::unique_ptr<Listener>> listen(const Address& address, const ListenOptions& /*options*/,
                                           AcceptHandler& /*handler*/) override {
    return Error{fmt::format("cannot listen on {}: this network only connects", address.text())};
  }

  std::unique_ptr<Stream> connect(const Address& address, Protocol /*protocol*/,
                                  StreamHandler& handler) override {
    return std::make_unique<RedisStream>(resolver_, address, tls_.get(), handler);
  }

 private:
  Resolver resolver_;
  SslContextPtr tls_;  // null: plaintext
};

}  // namespace

Result<std::unique_ptr<Network>> make_redis_network(Loop& loop, const std::optional<RedisTls>& tls) {
  Result<SslContextPtr> context =
      tls ? make_foreign_context({tls->cert_file, tls->key_file, tls->ca_file}) : SslContextPtr();
  if (!context) return context.error();
  return std::unique_ptr<Network>(std::make_unique<RedisNetwork>(loop, std::move(*context)));
}

}  // namespace ringhold::transfer
