// SentinelCommands: answers commands as a Redis Sentinel would: SENTINEL, ROLE, INFO, and subscriptions, on
// which nothing is ever published. Each client has its own object, which has no access to keys.
#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/command/command_table.h"
#include "common/reactor/address.h"
#include "common/resp/reply_writer.h"

namespace ringhold {

// The master, replica and other sentinels that one Sentinel address reports to its clients.
struct SentinelMaster {
  std::string name;
  Address address;
  Address replica;
  std::vector<Address> other_sentinels = {};
};

class SentinelCommands {
 public:
  using Words = std::span<const std::string_view>;
  // `master` must outlive this object.
  explicit SentinelCommands(const SentinelMaster& master) : master_(master) {}

  // A command that a Sentinel does not support gets an error. `row` is null if the command is not in the
  // command table.
  void execute(const CommandRow* row, Words args, ReplyWriter& reply);
  std::size_t subscriptions() const { return channels_.size() + patterns_.size(); }

 private:
  using Names = std::set<std::string, std::less<>>;
  void sentinel(Words args, ReplyWriter& reply) const;
  void describe_master(ReplyWriter& reply) const;
  void describe_replica(ReplyWriter& reply) const;
  void describe_sentinels(ReplyWriter& reply) const;
  void info(ReplyWriter& reply) const;
  void subscribe(Names& names, const CommandRow& row, Words wanted, ReplyWriter& reply);
  void unsubscribe(Names& names, const CommandRow& row, Words unwanted, ReplyWriter& reply);
  void confirm(const CommandRow& row, const std::string* name, ReplyWriter& reply) const;

  const SentinelMaster& master_;
  Names channels_;
  Names patterns_;
};

}  // namespace ringhold
