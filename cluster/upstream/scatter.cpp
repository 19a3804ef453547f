#include "cluster/upstream/scatter.h"

#include <xxhash.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "cluster/upstream/router.h"
#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/slot.h"
#include "common/base/text.h"
#include "common/resp/memory_errors.h"
#include "common/tenants/tenants.h"

namespace ringhold {

namespace {

bool is_outdated(const GatherPart& part) {
  return part.error == ErrorKind::kOutdatedPart;
}

// A larger command's arguments are not kept a second time, beside its parts'.
constexpr std::size_t kKeptArgumentBytes = 64 * limits::kKiB;

// Whether the shard has keys that a command on all shards concerns. A tenant's are on few.
bool is_concerned(const Topology& topology, const Shard& shard, Database database) {
  if (!database.is_for_tenants()) return topology.serves(shard);
  bool has_any = false;
  TenantTable::of_users(topology.users).databases_of_flushall(database).for_each([&](Database one) {
    has_any = has_any || &topology.shards[topology.owner_of_unit(unit_of(one))] == &shard;
  });
  return has_any;
}

// The channels or the key that a command for all shards is about; empty if it may concern any.
std::span<const std::string_view> names_of_scatter(const CommandRow& row,
                                                   std::span<const std::string_view> args) {
  if (row.id == CommandId::kPubsubNumsub || row.id == CommandId::kPubsubShardnumsub) return args.subspan(2);
  const bool lists_channels =
      row.id == CommandId::kPubsubChannels || row.id == CommandId::kPubsubShardchannels;
  if (!lists_channels && row.id != CommandId::kKeys) return {};
  const std::size_t pattern = lists_channels ? 2 : 1;
  if (pattern >= args.size() || args[pattern].find_first_of("*?[\\") != std::string_view::npos) return {};
  return args.subspan(pattern, 1);
}

// SCAN … COUNT n asks for n elements in all, so each of N shards is asked for its share of them.
std::vector<std::string_view> scan_arguments(std::span<const std::string_view> args, std::size_t shards,
                                             std::string& count) {
  constexpr std::int64_t kDefaultCount = 10;  // Redis's
  constexpr std::size_t kSaneArguments = 8;   // SCAN cursor MATCH m COUNT n TYPE t
  std::vector<std::string_view> scan(args.begin(), args.end());
  // Repeats itself, or lacks a value: the shards will say.
  if (scan.size() > kSaneArguments || scan.size() % 2 != 0) return scan;
  const auto share = [shards](std::int64_t n) {
    const auto divisor = static_cast<std::int64_t>(shards);
    return std::to_string(n / divisor + (n % divisor != 0 ? 1 : 0));
  };
  for (std::size_t i = 2; i + 1 < scan.size(); i += 2) {
    if (!equals_ignore_case(scan[i], "count")) continue;
    const auto asked = parse_int64(scan[i + 1]);
    if (!asked || *asked < 1) return scan;  // the shards will say what is wrong
    count = share(*asked);
    scan[i + 1] = count;
    return scan;
  }
  count = share(kDefaultCount);
  scan.emplace_back("count");
  scan.emplace_back(count);
  return scan;
}

}  // namespace

TypedReply Scatter::outdated(const UpstreamRequest& part) {
  if (!part.delivery.may_have_run)
    return {"-CLUSTERDOWN the shard has just left the cluster; try again\r\n", CommandOutcome::kNotExecuted,
            ErrorKind::kOutdatedPart};
  return {"-UNCERTAIN the shard has just left the cluster; whether the command took effect is unknown\r\n",
          CommandOutcome::kUnknown, ErrorKind::kOutdatedPart};
}

void Scatter::split(Router& router, UpstreamRequest& request, std::span<const std::string_view> args) {
  const Topology& topology = *router.topology();
  std::vector<std::uint32_t> positions;
  const Result<void> found = key_positions(*request.row, args, positions);
  INVARIANT(found.ok());
  Scatter& scatter = request.origin.sender->add_stand_in<Scatter>(request);

  // What belongs to a key: itself, and the arguments up to the next key (MSET's values).
  const auto stride = static_cast<std::size_t>(request.row->keys.step);
  std::vector<std::size_t> part_of_shard(topology.shards.size(), SIZE_MAX);
  std::vector<std::vector<std::string_view>> part_args;
  for (std::uint32_t i = 0; i < positions.size(); ++i) {
    const std::size_t at = positions[i];
    std::size_t& part = part_of_shard[topology.slots[slot_of(args[at]).value]];
    if (part == SIZE_MAX) {
      part = part_args.size();
      part_args.push_back({args.front()});
      scatter.parts_.emplace_back();
    }
    for (std::size_t k = at; k < at + stride; ++k) part_args[part].push_back(args[k]);
    scatter.parts_[part].elements.push_back(i);
  }

  std::vector<UpstreamRequest*> requests;
  for (std::size_t part = 0; part < part_args.size(); ++part) {
    for (const std::string_view word : words_behind_keys(*request.row, args)) part_args[part].push_back(word);
    UpstreamRequest& made = scatter.make_request(*request.row, part_args[part], {}, scatter, part);
    made.target.slot = slot_of(part_args[part][1]);
    made.target.many_slots = scatter.parts_[part].elements.size() > 1;
    requests.push_back(&made);
  }
  scatter.start_parts(request, requests);
}

void Scatter::by_shard(Router& router, UpstreamRequest& request, std::span<const std::string_view> args) {
  const TopologyPtr topology = router.topology();
  const Slot home{static_cast<std::uint16_t>(first_slot(request.context.database))};
  // If there are any, no other shard is asked, so no other can fail the command.
  std::set<const Shard*> owners;
  if (is_of_one_shard(*request.row, request.context.database) ||
      (router.route_state().has_one_owner && request.shard.empty() && is_about_all_keys(*request.row))) {
    owners.insert(&topology->owner(home));
  } else if (request.shard.empty()) {
    for (const std::string_view name : names_of_scatter(*request.row, args))
      owners.insert(&topology->owner(slot_of(name)));
  }
  std::vector<std::string> shards;
  for (const Shard& shard : topology->shards) {
    // A new one may not even be there yet: it has no keys, and nobody waits for it.
    const bool is_asked = !owners.empty()         ? owners.contains(&shard)
                          : request.shard.empty() ? is_concerned(*topology, shard, request.context.database)
                                                  : request.shard == shard.name;
    if (is_asked) shards.push_back(shard.name);
  }
  if (shards.empty()) return router.fail_without_shard(request);
  // Each part has the arguments, and so has its link.
  const std::size_t copies = 2 * (shards.size() - 1) * request.arguments.size();
  if (copies > limits::kCountedStepBytes && !request.delivery.may_have_run &&
      !request.origin.sender->reserve(copies))
    return router.fail(request, text_of_error(kNoBufferMemory));
  const bool is_numbered = is_flush(*request.row) && !request.is_stamped();
  if (is_numbered && Order::has_barriers()) request.stamp = request.origin.sender->next_flush_stamp();
  Scatter& scatter = request.origin.sender->add_stand_in<Scatter>(request);
  std::vector<std::string_view> part_args(args.begin(), args.end());
  std::string count;
  if (request.row->gather == Gather::kScan) part_args = scan_arguments(args, shards.size(), count);
  scatter.start_parts(request, scatter.make_parts(part_args, std::move(shards)));
}

bool Scatter::is_by_shard() const {
  return changes_functions(row_) && !broken("functions-changed-twice");
}

Stamp Scatter::stamp_of_part(const std::string& shard) {
  Stamp stamp = original_.stamp;
  if (stamp.sharing == StampSharing::kNumbered) stamp.sequence = sender_.next_flush_part();
  // Each shard has to execute it, although another one's records may have come along with slots.
  if (stamp.session != 0 && is_by_shard() && shard_.empty())
    stamp.session = XXH3_64bits_withSeed(shard.data(), shard.size(), stamp.session) | 1U;
  return stamp;
}

std::vector<UpstreamRequest*> Scatter::make_parts(std::span<const std::string_view> args,
                                                  std::vector<std::string> shards) {
  std::vector<UpstreamRequest*> requests;
  for (std::string& shard : shards) {
    UpstreamRequest& made = make_request(row_, args, stamp_of_part(shard), *this, parts_.size());
    made.target.is_part = true;
    if (is_by_shard()) {
      asked_.push_back(shard);
    } else {
      made.target.version = router_.topology()->version;
    }
    made.shard = std::move(shard);
    parts_.emplace_back();
    requests.push_back(&made);
  }
  return requests;
}

// The parts stand in the request's place, then it goes.
void Scatter::start_parts(UpstreamRequest& request, std::span<UpstreamRequest* const> requests) {
  missing_ = requests.size();
  const bool keeps_arguments =
      request.arguments.size() <= kKeptArgumentBytes || row_.routing == Routing::kScatter;
  router_.replace(request, keeps_arguments ? &arguments_ : nullptr);
  std::size_t elements = 0;
  for (const GatherPart& part : parts_) elements += part.elements.capacity();
  hold(bytes_ + arguments_.size() + elements * sizeof(std::uint32_t));
  sender_.route_all(requests);
}

// Some shards may have the libraries by now.
std::vector<std::string_view> Scatter::arguments_to_repeat() const {
  constexpr std::size_t kPayloadAt = 2;
  std::vector<std::string_view> args = sink_arguments(arguments_.view());
  if (!replaces_libraries_) return args;
  if (row_.id == CommandId::kFunctionLoad) args.insert(args.begin() + kPayloadAt, "replace");
  if (row_.id != CommandId::kFunctionRestore) return args;
  if (args.size() == kPayloadAt + 1) args.emplace_back();
  if (!equals_ignore_case(args.back(), "flush")) args.back() = "replace";
  return args;
}

void Scatter::send_again() {
  UpstreamRequest& whole = make_request(row_, arguments_to_repeat(), original_.stamp, *original_.origin.sink,
                                        original_.origin.tag);
  whole.shard = shard_;
  Router& router = router_;
  sender_.remove_stand_in(*this);  // this object is gone from here on
  router.handle(whole, DeliveryEvent::kNotOwner, "slots keep moving");
}

// A shard gets its first functions with its first slots: those from before this command, or from after it.
bool Scatter::ask_new_shards() {
  if (!shard_.empty()) return false;
  std::vector<std::string> shards;
  for (const Shard& shard : router_.topology()->shards) {
    const bool is_asked = std::find(asked_.begin(), asked_.end(), shard.name) != asked_.end();
    if (!is_asked && router_.topology()->serves(shard)) shards.push_back(shard.name);
  }
  if (shards.empty()) return false;
  missing_ = shards.size();
  sender_.route_all(make_parts(arguments_to_repeat(), std::move(shards)));
  return true;
}

// Leaves out the shards that have gone, and those that a deleted library had not reached.
void Scatter::settle_functions() {
  if (!std::ranges::all_of(parts_, is_outdated)) std::erase_if(parts_, is_outdated);
  if (std::ranges::count(parts_, ErrorKind::kNone, &GatherPart::error) > 0)
    std::erase_if(parts_, [](const GatherPart& part) { return part.error == ErrorKind::kLibraryMissing; });
}

void Scatter::on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view /*arguments*/) {
  if (row_.is_write() && reply.outcome != CommandOutcome::kNotExecuted)
    original_.delivery.may_have_run = true;
  if (!reply.is_error() ||
      (reply.error == ErrorKind::kOutdatedPart && reply.outcome == CommandOutcome::kUnknown))
    replaces_libraries_ = true;
  const TypedReply kept = fitted(reply);
  parts_[tag].reply = kept.bytes;
  parts_[tag].outcome = kept.outcome;
  parts_[tag].error = kept.error;
  if (--missing_ > 0) return;
  if (is_by_shard()) {
    if (ask_new_shards()) return;
    settle_functions();
  } else if (std::ranges::any_of(parts_, is_outdated)) {
    return send_again();
  }
  if (const std::string why = row_.is_read_only() ? std::string() : why_half_done(parts_); !why.empty())
    return answer({encode_error(why), CommandOutcome::kUnknown, ErrorKind::kOther});
  ByteBuffer whole;
  if (bytes_ > limits::kCountedStepBytes && !sender_.reserve(bytes_)) {
    whole.append(reply_too_large(row_.is_read_only()));
  } else if (row_.gather == Gather::kRandom) {
    choose_key(parts_, router_.world().rng.next(), original_.context.resp, whole);
  } else {
    merge_replies(row_.gather, parts_, original_.context.resp, whole);
  }
  answer(classify_reply(whole.view()));
}

}  // namespace ringhold
