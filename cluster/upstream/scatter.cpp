#include "cluster/upstream/scatter.h"

#include <xxhash.h>

#include <algorithm>
#include <string>
#include <utility>

#include "cluster/upstream/router.h"
#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/slot.h"
#include "common/base/tenants.h"
#include "common/base/text.h"
#include "common/resp/memory_errors.h"

namespace ringhold {

namespace {

// What a part gets instead of a reply, if it was not executed, and if that is unknown.
constexpr std::string_view kOutdated = "-CLUSTERDOWN the shard has just left the cluster; try again\r\n";
constexpr std::string_view kOutdatedInDoubt =
    "-UNCERTAIN the shard has just left the cluster; whether the command took effect is unknown\r\n";
constexpr std::string_view kNoSuchLibrary = "-ERR Library not found\r\n";

bool is_outdated(std::string_view reply) {
  return reply == kOutdated || reply == kOutdatedInDoubt;
}

// A larger command's arguments are not kept a second time, beside its parts'.
constexpr std::size_t kKeptArgumentBytes = 64 * limits::kKiB;

// Whether the shard has keys that a command on all shards concerns. A tenant's are on few.
bool is_concerned(const Topology& topology, const Shard& shard, Database database) {
  if (!database.is_for_tenants()) return topology.serves(shard);
  bool has_any = false;
  TenantTable::of_users(topology.users).flushed_with(database).for_each([&](Database one) {
    has_any = has_any || &topology.shards[topology.owner_of_unit(unit_of(one))] == &shard;
  });
  return has_any;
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

Scatter::Scatter(Router& router, const UpstreamRequest& request)
    : StandIn(router, request),
      stamp_(request.stamp),
      database_(request.database),
      shard_(request.shard),
      may_have_run_(request.may_have_run) {}

std::string_view Scatter::outdated(const UpstreamRequest& part) {
  return part.may_have_run ? kOutdatedInDoubt : kOutdated;
}

void Scatter::split(Router& router, UpstreamRequest& request, std::span<const std::string_view> args) {
  const Topology& topology = *router.topology();
  std::vector<std::uint32_t> positions;
  const Result<void> found = key_positions(*request.row, args, positions);
  INVARIANT(found.ok());
  Scatter& scatter = request.pipeline->add_stand_in<Scatter>(request);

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
    UpstreamRequest& made = request.pipeline->make_part(request, part_args[part], scatter, part);
    made.slot = slot_of(part_args[part][1]);
    made.many_slots = scatter.parts_[part].elements.size() > 1;
    requests.push_back(&made);
  }
  scatter.start_parts(request, requests);
}

void Scatter::by_shard(Router& router, UpstreamRequest& request, std::span<const std::string_view> args) {
  const TopologyPtr topology = router.topology();
  const Slot home{static_cast<std::uint16_t>(first_slot(request.database))};
  const Shard* only = is_of_one_shard(*request.row, request.database) ? &topology->owner(home) : nullptr;
  std::vector<std::string> shards;
  for (const Shard& shard : topology->shards) {
    // A new one may not even be there yet: it has no keys, and nobody waits for it.
    const bool is_asked = only != nullptr         ? only == &shard
                          : request.shard.empty() ? is_concerned(*topology, shard, request.database)
                                                  : request.shard == shard.name;
    if (is_asked) shards.push_back(shard.name);
  }
  if (shards.empty()) return router.fail_without_shard(request);
  // Each part has the arguments, and so has its link.
  const std::size_t copies = 2 * (shards.size() - 1) * request.arguments.size();
  if (copies > limits::kCountedStepBytes && !request.may_have_run && !request.pipeline->reserve(copies))
    return router.fail(request, text_of_error(kNoBufferMemory));
  const bool is_numbered = is_flush(*request.row) && !request.is_stamped();
  if (is_numbered && !broken(Bug::kScatterOvertaken)) request.stamp = request.pipeline->next_flush_stamp();
  Scatter& scatter = request.pipeline->add_stand_in<Scatter>(request);
  std::vector<std::string_view> part_args(args.begin(), args.end());
  std::string count;
  if (request.row->gather == Gather::kScan) part_args = scan_arguments(args, shards.size(), count);
  scatter.send_to(request, part_args, std::move(shards));
}

bool Scatter::is_by_shard() const {
  return changes_functions(row_) && !broken(Bug::kFunctionsChangedTwice);
}

Stamp Scatter::stamp_of_part(const std::string& shard) {
  Stamp stamp = stamp_;
  if (stamp.sharing == StampSharing::kNumbered) stamp.sequence = pipeline_.next_flush_part();
  // Each shard has to execute it, although another one's records may have come along with slots.
  if (stamp.session != 0 && is_by_shard() && shard_.empty())
    stamp.session = XXH3_64bits_withSeed(shard.data(), shard.size(), stamp.session) | 1U;
  return stamp;
}

void Scatter::send_to(UpstreamRequest& request, std::span<const std::string_view> args,
                      std::vector<std::string> shards) {
  std::vector<UpstreamRequest*> requests;
  for (std::string& shard : shards) {
    UpstreamRequest& made = pipeline_.make_part(request, args, *this, parts_.size());
    made.stamp = stamp_of_part(shard);
    if (is_by_shard()) {
      asked_.push_back(shard);
    } else {
      made.version = router_.topology()->version;
    }
    made.shard = std::move(shard);
    parts_.emplace_back();
    requests.push_back(&made);
  }
  start_parts(request, requests);
}

// The parts stand in the request's place, then it goes.
void Scatter::start_parts(UpstreamRequest& request, std::span<UpstreamRequest* const> requests) {
  missing_ = requests.size();
  pipeline_.on_done(request);
  if (request.arguments.size() <= kKeptArgumentBytes || row_.routing == Routing::kScatter)
    arguments_ = std::move(request.arguments);
  std::size_t elements = 0;
  for (const GatherPart& part : parts_) elements += part.elements.capacity();
  hold(bytes_ + arguments_.size() + elements * sizeof(std::uint32_t));
  router_.give_way_to_parts(request);
  pipeline_.route_all(requests);
}

// Some shards may have the libraries by now.
void Scatter::replace_libraries(std::vector<std::string_view>& args) const {
  if (!may_have_run_) return;
  constexpr std::size_t kPayloadAt = 2;
  if (row_.id == CommandId::kFunctionLoad) args.insert(args.begin() + kPayloadAt, "replace");
  if (row_.id != CommandId::kFunctionRestore) return;
  if (args.size() == kPayloadAt + 1) args.emplace_back();
  if (!equals_ignore_case(args.back(), "flush")) args.back() = "replace";
}

// The whole command once more, outstanding in its old place.
UpstreamRequest& Scatter::make_whole(std::span<const std::string_view> args) {
  UpstreamRequest& whole = make_in_place({row_, args, resp_, role_, stamp_, database_}, sink_, tag_);
  whole.shard = shard_;
  whole.may_have_run = may_have_run_;
  ++pipeline_.outstanding_;
  return whole;
}

void Scatter::send_again() {
  std::vector<std::string_view> args = sink_arguments(arguments_.view());
  replace_libraries(args);
  UpstreamRequest& whole = make_whole(args);
  Router& router = router_;
  pipeline_.remove_stand_in(*this);  // this object is gone from here on
  router.retry(whole, "slots keep moving");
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
  const ByteBuffer arguments = std::move(arguments_);
  std::vector<std::string_view> args = sink_arguments(arguments.view());
  UpstreamRequest& whole = make_whole(args);
  replace_libraries(args);
  send_to(whole, args, std::move(shards));
  return true;
}

// Leaves out the shards that have gone, and those that a deleted library had not reached.
void Scatter::settle_functions() {
  const auto is_void = [](const GatherPart& part) { return is_outdated(part.reply); };
  if (!std::all_of(parts_.begin(), parts_.end(), is_void)) std::erase_if(parts_, is_void);
  const auto is_done = [](const GatherPart& part) { return !part.reply.starts_with('-'); };
  if (std::any_of(parts_.begin(), parts_.end(), is_done))
    std::erase_if(parts_, [](const GatherPart& part) { return part.reply == kNoSuchLibrary; });
}

void Scatter::hold(std::size_t bytes) {
  pipeline_.gathered_bytes_ += bytes - std::exchange(held_, bytes);
}

// The merge returns the error of a part.
std::string_view Scatter::fitted(std::string_view reply) {
  const std::size_t bytes_max =
      std::min(limits::kGatherBytesMax, router_.world().network.memory().message_bytes_max());
  if (reply.size() > limits::kSmallReplyBytes &&
      (bytes_ + reply.size() > bytes_max || !pipeline_.reserve(reply.size())))
    return reply_too_large(row_.is_read_only());
  bytes_ += reply.size();
  hold(held_ + reply.size());
  return reply;
}

void Scatter::on_reply(std::uint64_t tag, std::string_view reply, std::string_view /*arguments*/) {
  is_outdated_ = is_outdated_ || (row_.routing == Routing::kScatter && is_outdated(reply));
  may_have_run_ =
      may_have_run_ || (row_.is_write() && (!reply.starts_with('-') || reply == kOutdatedInDoubt));
  parts_[tag].reply = fitted(reply);
  if (--missing_ > 0) return;
  if (is_by_shard()) {
    if (ask_new_shards()) return;
    settle_functions();
  } else if (is_outdated_) {
    return send_again();
  }
  ByteBuffer whole;
  if (const std::string why = row_.is_read_only() ? std::string() : why_half_done(parts_); !why.empty()) {
    ReplyWriter(whole, resp_).error(why);
  } else if (bytes_ > limits::kCountedStepBytes && !pipeline_.reserve(bytes_)) {
    whole.append(reply_too_large(row_.is_read_only()));
  } else if (row_.gather == Gather::kRandom) {
    choose_key(parts_, router_.world().rng.next(), resp_, whole);
  } else {
    merge_replies(row_.gather, parts_, resp_, whole);
  }
  answer(whole.view());
}

}  // namespace ringhold
