#include "proxy/sentinel_commands.h"

#include <fmt/format.h>

#include <cstdint>
#include <utility>
#include <vector>

#include "cluster/admin/cluster_view.h"
#include "common/base/compatibility.h"
#include "common/base/limits.h"
#include "common/base/text.h"

namespace ringhold {

namespace {

using SentinelFields = std::vector<std::pair<std::string_view, std::string>>;

// Writes the fields that masters, replicas and sentinels have in common, followed by `more`.
void describe_instance(ReplyWriter& reply, const std::string& name, const Address& address,
                       const std::string& flags, const SentinelFields& more) {
  SentinelFields fields = {{"name", name},
                           {"ip", address.host},
                           {"port", std::to_string(address.port)},
                           {"runid", cluster_proxy_id(address)},
                           {"flags", flags}};
  fields.insert(fields.end(), more.begin(), more.end());
  reply.map(fields.size());
  for (const auto& [field, value] : fields) {
    reply.bulk(field);
    reply.bulk(value);
  }
}

}  // namespace

void SentinelCommands::execute(const CommandRow* row, Words args, ReplyWriter& reply) {
  if (equals_ignore_case(args[0], "sentinel")) return sentinel(args, reply);
  switch (row != nullptr ? row->id : CommandId::kCount) {
    case CommandId::kClientTracking:  // Some clients send this to every server. There are no keys to track.
      return reply.ok();
    case CommandId::kInfo:
      return info(reply);
    case CommandId::kRole:
      reply.array(2);
      reply.bulk("sentinel");
      reply.array(1);
      return reply.bulk(master_.name);
    case CommandId::kSubscribe:
      return subscribe(channels_, *row, args.subspan(1), reply);
    case CommandId::kPsubscribe:
      return subscribe(patterns_, *row, args.subspan(1), reply);
    case CommandId::kUnsubscribe:
      return unsubscribe(channels_, *row, args.subspan(1), reply);
    case CommandId::kPunsubscribe:
      return unsubscribe(patterns_, *row, args.subspan(1), reply);
    default:
      return reply.error(
          fmt::format("ERR unknown command '{}': this is the Sentinel address; the data is at {}",
                      printable(args[0]), master_.address.text()));
  }
}

void SentinelCommands::sentinel(Words args, ReplyWriter& reply) const {
  const std::string question = args.size() > 1 ? to_lower(args[1]) : "";
  if (question == "masters" && args.size() == 2) {
    reply.array(1);
    return describe_master(reply);
  }
  const bool wants_address = question == "get-master-addr-by-name";
  const bool wants_others = question == "replicas" || question == "slaves" || question == "sentinels";
  if (args.size() != 3 || !(wants_address || wants_others || question == "master"))
    return reply.error(
        "ERR unknown subcommand or wrong number of arguments. SENTINEL takes MASTERS, and with a name "
        "GET-MASTER-ADDR-BY-NAME, MASTER, REPLICAS, SLAVES or SENTINELS");
  if (args[2] != master_.name)
    return wants_address ? reply.null_array() : reply.error("ERR No such master with that name");
  if (wants_others) return question == "sentinels" ? describe_sentinels(reply) : describe_replica(reply);
  if (!wants_address) return describe_master(reply);
  reply.array(2);
  reply.bulk(master_.address.host);
  reply.bulk(std::to_string(master_.address.port));
}

void SentinelCommands::describe_master(ReplyWriter& reply) const {
  describe_instance(reply, master_.name, master_.address, "master",
                    {{"role-reported", "master"},
                     {"config-epoch", "0"},
                     {"num-slaves", "1"},
                     {"num-other-sentinels", std::to_string(master_.other_sentinels.size())},
                     {"quorum", "1"}});
}

void SentinelCommands::describe_replica(ReplyWriter& reply) const {
  reply.array(1);
  describe_instance(reply, master_.replica.text(), master_.replica, "slave",
                    {{"role-reported", "slave"},
                     {"master-link-down-time", "0"},
                     {"master-link-status", "ok"},
                     {"master-host", master_.address.host},
                     {"master-port", std::to_string(master_.address.port)},
                     {"slave-priority", "100"},
                     {"slave-repl-offset", "0"}});
}

void SentinelCommands::describe_sentinels(ReplyWriter& reply) const {
  reply.array(master_.other_sentinels.size());
  for (const Address& other : master_.other_sentinels)
    describe_instance(reply, cluster_proxy_id(other), other, "sentinel", {});
}

void SentinelCommands::info(ReplyWriter& reply) const {
  reply.verbatim(fmt::format(
      "# Server\r\nredis_version:{}\r\nredis_mode:sentinel\r\n\r\n# Sentinel\r\nsentinel_masters:1\r\n"
      "sentinel_tilt:0\r\nmaster0:name={},status=ok,address={},slaves=1,sentinels={}\r\n",
      kCompatibleRedisVersion, master_.name, master_.address.text(), master_.other_sentinels.size() + 1));
}

void SentinelCommands::subscribe(Names& names, const CommandRow& row, Words wanted, ReplyWriter& reply) {
  Names all = names;
  for (const std::string_view name : wanted) all.emplace(name);
  if (subscriptions() - names.size() + all.size() > limits::kSentinelSubscriptionsMax)
    return reply.error(fmt::format("ERR a client of the Sentinel address has at most {} subscriptions",
                                   limits::kSentinelSubscriptionsMax));
  for (const std::string_view name : wanted) confirm(row, &*names.emplace(name).first, reply);
}

void SentinelCommands::unsubscribe(Names& names, const CommandRow& row, Words unwanted, ReplyWriter& reply) {
  std::vector<std::string> ending(unwanted.begin(), unwanted.end());
  if (ending.empty()) ending.assign(names.begin(), names.end());
  if (ending.empty()) confirm(row, nullptr, reply);
  for (const std::string& name : ending) {
    names.erase(name);
    confirm(row, &name, reply);
  }
}

void SentinelCommands::confirm(const CommandRow& row, const std::string* name, ReplyWriter& reply) const {
  reply.push(3);
  reply.bulk(row.name);
  name != nullptr ? reply.bulk(*name) : reply.null();
  reply.integer(static_cast<std::int64_t>(subscriptions()));
}

}  // namespace ringhold
