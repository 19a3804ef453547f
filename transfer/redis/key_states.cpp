#include "transfer/redis/key_states.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "dataserver/load/value_digest.h"
#include "transfer/files/json_exactness.h"
#include "transfer/redis/limits.h"

namespace ringhold::transfer {

namespace {

// Computes the KeyState of each key. It requires the records of a key to arrive consecutively.
class DigestSink final : public RecordSink {
 public:
  DigestSink(const Target& target, Database database, UnixMs now)
      : target_(target), database_(database), now_(now) {}

  Result<void> take(const Record& record) override {
    if (record.is_first) {
      digest_ = ValueDigest(record.form(), now_);
      text_.clear();
      largest_ = 0;
    }
    for (const std::string_view item : record.items) {
      record.type == ValueType::kString ? void(text_ += item) : digest_.add(item);
      largest_ = std::max({largest_, item.size(), text_.size()});
    }
    if (!record.is_last || digest_.has_expired()) return {};
    if (record.type == ValueType::kString) digest_.add(text_);
    const ShardInfo& shard = target_.shards[target_.layout.owner(record.key, database_)].info;
    const bool is_too_large = largest_ > shard.value_bytes_max && record.type != ValueType::kStream;
    states[std::string(record.key)] = {
        true, digest_.value(), record.deadline,
        is_too_large ? std::optional(IncompatibilityKind::kTooLarge) : std::nullopt,
        std::exchange(rounding_, {})};
    if (record.type == ValueType::kJson) keep_document(record);
    return {};
  }
  Result<void> take_library(std::string_view /*code*/) override { return {}; }
  Result<void> take_incompatible(SourceDatabase /*database*/, std::string_view key,
                                 const Incompatibility& cause) override {
    states[std::string(key)] = {.exists = true, .incompatibility = cause.reason};
    return {};
  }

  void warn(std::string_view text) override { rounding_ = change_in_warning(text); }

  std::map<std::string, KeyState> states;
  std::map<std::string, std::string> documents;  // The JSON documents, in the form that an import stores.
  // Documents that were not kept because of limits::kDumpPipelineBytes. They must be read again.
  KeyReader::Keys postponed;

 private:
  void keep_document(const Record& record) {
    if (documents.empty()) document_bytes_ = 0;
    if (document_bytes_ >= limits::kDumpPipelineBytes) return void(postponed.emplace_back(record.key));
    document_bytes_ += record.items.front().size();
    documents.insert_or_assign(std::string(record.key), record.items.front());
  }

  std::size_t document_bytes_ = 0;
  std::string rounding_;  // The description of a rounded number, which applies to the next record.
  const Target& target_;
  Database database_;
  UnixMs now_;
  ValueDigest digest_{ItemForm()};
  std::string text_;  // The value of the current string key.
  std::size_t largest_ = 0;
};

// Compares the documents with the source's JSON.GET. A document's digest comes from the importer's own
// conversion, so only the source's text can reveal a mistake in that conversion.
Result<void> compare_with_printed(KeyReader& reader, SourceDatabase database, DigestSink& sink,
                                  std::string& refusal) {
  KeyReader::Keys keys;
  for (const auto& [key, text] : sink.documents) keys.push_back(key);
  if (keys.empty()) return {};
  const bool packs_floats = reader.flavour() >= JsonFlavour::kRedis84;
  Result<void> read =
      reader.print_documents(database, keys, [&](const std::string& key, const ReplyValue& reply) {
        if (reply.is_error()) {
          refusal = reply.text;
        } else if (!reply.is_null()) {
          sink.states[key].change = describe_change(reply.text, sink.documents[key], packs_floats);
        }
      });
  sink.documents.clear();
  return read;
}

}  // namespace

KeyStates::KeyStates(Cluster& cluster, const RedisSource& source, std::vector<KeyReader> readers,
                     Target target)
    : cluster_(cluster), source_(source), readers_(std::move(readers)) {
  use_target(std::move(target));
}

void KeyStates::use_target(Target target) {
  target_ = std::move(target);
  links_.clear();
  for (const TargetShard& shard : target_.shards) links_.emplace_back(cluster_, shard.name);
}

bool KeyStates::are_equal(const KeyState& a, const KeyState& b) const {
  if (a.exists != b.exists || a.digest != b.digest || a.change != b.change ||
      (a.deadline == kNoDeadline) != (b.deadline == kNoDeadline))
    return false;
  const std::chrono::milliseconds apart(std::abs(a.deadline - b.deadline));
  // An import keeps the time to live if the clocks differ.
  const ClockOffset& clock = readers_.front().clock();
  const std::chrono::milliseconds shift(std::abs(target_.clock_nearest_to(clock).ahead_of(clock)));
  if (shift.count() != 0 && std::chrono::abs(apart - shift) <= limits::kRelativeDeadlineTolerance)
    return true;
  return apart.count() == 0 ||
         (!readers_.front().has_exact_deadlines() && apart <= limits::kRelativeDeadlineTolerance);
}

std::vector<KeyStates::Keys> KeyStates::by_master(const Keys& keys) const {
  std::vector<Keys> groups(readers_.size() + 1);
  for (const std::string& key : keys) {
    const Slot slot = slot_of(key);
    std::size_t master = 0;
    while (master < readers_.size() && source_.slots(master) != nullptr &&
           !(*source_.slots(master))[slot.value])
      ++master;
    groups[master].push_back(key);
  }
  return groups;
}

Result<KeyStates::Keys> KeyStates::absent_at_source(SourceDatabase database, const Keys& keys) {
  std::vector<Keys> groups = by_master(keys);
  Keys absent = std::move(groups.back());
  for (std::size_t master = 0; master < readers_.size(); ++master) {
    const Result<Keys> more = readers_[master].missing_keys(database, std::move(groups[master]));
    if (!more) return more.error();
    absent.insert(absent.end(), more->begin(), more->end());
  }
  return absent;
}

Result<std::vector<StatePair>> KeyStates::read(SourceDatabase from, Database to, const Keys& keys) {
  Tasks& tasks = cluster_.tasks();
  std::vector<StatePair> states(keys.size());
  if (const Result<void> read = read_source(from, to, keys, states); !read) return read.error();
  for (const MonoTime until = tasks.now() + limits::kShardTimeout;;
       tasks.sleep(limits::kTransferRetryPause)) {
    const Result<bool> found = read_target(to, keys, states);
    if (!found) return found.error();
    if (*found) break;
    Result<Target> target =
        tasks.now() < until ? survey(cluster_) : Error{"a resize is not getting on: see `ringhold status`"};
    if (!target) return target.error();
    use_target(std::move(*target));
  }
  const UnixMs now = tasks.wall_ms();
  for (StatePair& pair : states) {
    for (KeyState* state : {&pair.source, &pair.target}) {
      if (state->deadline != kNoDeadline && state->deadline <= now) *state = {};
    }
  }
  return states;
}

Result<void> KeyStates::read_source(SourceDatabase from, Database to, const Keys& keys,
                                    std::vector<StatePair>& states) {
  DigestSink sink(target_, to, cluster_.tasks().wall_ms());
  const std::vector<Keys> groups = by_master(keys);
  for (std::size_t master = 0; master < readers_.size(); ++master) {
    const auto read_keys = [&](std::span<const std::string> some) {
      const Result<void> read = readers_[master].read(from, some, sink);
      return read ? compare_with_printed(readers_[master], from, sink, json_get_error_) : read;
    };
    Result<void> read = read_keys(groups[master]);
    for (const std::string& key : std::exchange(sink.postponed, {})) {
      if (read) read = read_keys({&key, 1});
    }
    if (!read) return read;
  }
  for (std::size_t at = 0; at < keys.size(); ++at) states[at].source = sink.states[keys[at]];
  return {};
}

Result<bool> KeyStates::read_target(Database database, const Keys& keys, std::vector<StatePair>& states) {
  std::vector<std::vector<std::size_t>> places(links_.size());
  for (std::size_t at = 0; at < keys.size(); ++at)
    places[target_.layout.owner(keys[at], database)].push_back(at);
  const std::string number = std::to_string(database.number);
  bool has_all = true;
  const auto read_shard = [&](std::size_t shard) -> Result<void> {
    if (places[shard].empty()) return {};
    std::vector<std::string_view> words = {"LOAD", "DIGEST", links_[shard].shard().id, number};
    for (const std::size_t at : places[shard]) words.emplace_back(keys[at]);
    const Result<ReplyValue> reply = links_[shard].call(words);
    if (!reply) return reply.error();
    const bool has_left = has_code(*reply, "NOSHARD");
    if (!has_left && reply->elements.size() != places[shard].size())
      return explain(*reply, links_[shard].shard());
    has_all = has_all && !has_left;
    for (std::size_t i = 0; i < reply->elements.size(); ++i) {
      const std::vector<ReplyValue>& found = reply->elements[i].elements;
      has_all = has_all && !reply->elements[i].is_error();
      states[places[shard][i]].target =
          found.size() == 2 ? KeyState{true, static_cast<std::uint64_t>(found[0].integer), found[1].integer}
                            : KeyState();
    }
    return {};
  };
  for (std::size_t shard = 0; shard < links_.size(); ++shard) {
    if (const Result<void> read = read_shard(shard); !read) return read.error();
  }
  return has_all;
}

}  // namespace ringhold::transfer
