#include "proxy/sentinel_port.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "common/base/limits.h"
#include "common/resp/request_parser.h"
#include "common/session/connection_commands.h"

namespace ringhold {

namespace {

// Returns true for the connection commands, such as AUTH, that the Sentinel address answers like the proxy's
// other addresses.
bool is_sentinel_handshake(const CommandRow& row) {
  constexpr CommandId kIds[] = {CommandId::kAuth,          CommandId::kClientGetname, CommandId::kClientId,
                                CommandId::kClientSetinfo, CommandId::kClientSetname, CommandId::kEcho,
                                CommandId::kHello,         CommandId::kPing,          CommandId::kQuit};
  return std::find(std::begin(kIds), std::end(kIds), row.id) != std::end(kIds);
}

}  // namespace

// One client of the Sentinel address. Its requests wait until the proxy knows which certificates are revoked,
// and also while the client is not reading its replies.
class SentinelPort::Session final : public StreamHandler {
 public:
  Session(SentinelPort& port, std::uint64_t id, std::unique_ptr<Stream> stream)
      : port_(port), stream_(std::move(stream)), commands_(port.master_) {
    const PeerInfo& peer = stream_->peer();
    client_.id = id;
    client_.address = peer.address;
    client_.local_address = port.listener_->address();
    client_.certificate_role = peer.role;
    client_.certificate_name = peer.exact_name;
    client_.certificate_key = peer.key_hash;
    client_.connected_at = client_.last_active_at = port.world_.clock.turn_time();
    port.users_.log_in(client_);
    stream_->set_handler(this);
    if (const auto& users_timeout = port.users_.users_timeout()) {
      users_timer_ =
          port.world_.scheduler.make_timer([this] { close_with("CLUSTERDOWN no topology is known yet"); });
      users_timer_->start(*users_timeout);
    }
  }

  void on_users_changed(bool are_first) {
    if (is_closed_) return;
    if (are_first) users_timer_.reset();
    port_.users_.renew(client_, are_first) ? on_input() : close();
  }

  void on_input() override {
    while (!is_closed_ && !must_pause() && execute_next()) stream_->flush();
    if (!is_closed_) must_pause() ? stream_->pause_reading() : stream_->resume_reading();
  }

 private:
  void on_drained() override { on_input(); }
  void on_closed(const Error& /*why*/) override {
    is_closed_ = true;
    port_.world_.scheduler.defer(
        port_.guard_.wrap([&port = port_, id = client_.id] { port.sessions_.erase(id); }));
  }

  bool must_pause() const {
    return port_.users_.users_timeout().has_value() || stream_->unsent() > limits::kOutputHighBytes;
  }

  // Executes one request. Returns false if no further request can be executed now.
  bool execute_next() {
    if (stream_->input().empty()) return false;
    const RequestParser::Status status = parser_.next(stream_->input().view());
    if (status == RequestParser::Status::kError) close_with(parser_.error());
    if (status != RequestParser::Status::kRequest) return false;
    if (!parser_.args().empty()) execute(parser_.args());
    if (is_closed_) return false;
    stream_->input().consume(parser_.consumed());
    return true;
  }

  void execute(SentinelCommands::Words args) {
    if (port_.users_.is_revoked(client_)) return close_with("NOPERM this certificate has been revoked");
    client_.role = std::max(client_.role, client_.certificate_role);
    ReplyWriter reply(stream_->output(), client_.version);
    const CommandRow* row = find_command_row(args);
    const bool is_handshake = row != nullptr && is_sentinel_handshake(*row);
    if (client_.role == Role::kNone && !(is_handshake && row->has(kNoAuth)))
      return reply.error("NOAUTH Authentication required.");
    if (!is_handshake) return commands_.execute(row, args, reply);
    if (row->id == CommandId::kPing && commands_.subscriptions() > 0 && client_.version == RespVersion::k2) {
      reply.array(2);
      reply.bulk("pong");
      return reply.bulk(args.size() > 1 ? args[1] : std::string_view());
    }
    const ServerIdentity identity{.mode = "sentinel", .kind = "proxy", .role = "sentinel"};
    const World& world = port_.world_;
    ConnectionContext context{
        *row, args, reply, client_, port_.users_, identity, world.clock.turn_time(), world.clock.wall_ms(),
        world};
    execute_connection_command(context);
    if (client_.close_after_reply) close();
  }

  void close_with(std::string_view error) {
    if (is_closed_) return;
    ReplyWriter(stream_->output(), client_.version).error(error);
    close();
  }

  void close() {
    is_closed_ = true;
    stream_->close();
  }

  SentinelPort& port_;
  std::unique_ptr<Stream> stream_;
  SentinelCommands commands_;
  ClientState client_;
  RequestParser parser_{RequestLimits{.bulk_bytes_max = limits::kUnauthenticatedBulkBytesMax,
                                      .arguments_max = limits::kSentinelSubscriptionsMax + 1,
                                      .request_bytes_max = limits::kInlineBytesMax}};
  std::unique_ptr<Timer> users_timer_;  // Null once the users are known.
  bool is_closed_ = false;
};

SentinelPort::SentinelPort(World& world, const UserDirectory& users) : world_(world), users_(users) {}

SentinelPort::~SentinelPort() = default;

Result<Address> SentinelPort::listen(const Address& address, const ListenOptions& options) {
  Result<std::unique_ptr<Listener>> listener = world_.network.listen(address, options, *this);
  if (!listener) return listener.error();
  listener_ = std::move(*listener);
  return listener_->address();
}

void SentinelPort::on_users_changed(bool are_first) {
  for (const auto& [id, session] : sessions_) session->on_users_changed(are_first);
}

void SentinelPort::on_accept(std::unique_ptr<Stream> stream) {
  if (stream->peer().protocol != Protocol::kRedis) return;
  const std::uint64_t id = next_id_++;
  sessions_.emplace(id, std::make_unique<Session>(*this, id, std::move(stream))).first->second->on_input();
}

}  // namespace ringhold
