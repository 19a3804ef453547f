#include "tests/sim/traffic/pipeline_draw.h"

#include <fmt/format.h>

#include <utility>

namespace ringhold::sim {

namespace {

using AccessKind = KeyAccess::Kind;

// Keys with a purpose of their own, after the common ones.
constexpr std::size_t kCounterKey = 100;
constexpr std::size_t kNoticeKey = 101;
constexpr std::size_t kLargeKey = 102;
constexpr std::size_t kLargeValuesInPipelineMax = 3;

bool has_message_since_script(const DrawnPipeline& pipeline) {
  bool has_message = false;
  for (const DrawnCommand& command : pipeline.commands)
    has_message = command.words.front() == "PUBLISH" || (has_message && command.words.front() != "EVAL");
  return has_message;
}

}  // namespace

PipelineDraw::PipelineDraw(std::string name, PipelineStyle style, std::uint64_t seed)
    : name_(std::move(name)), style_(std::move(style)), rng_(seed) {}

std::string PipelineDraw::key(std::size_t number) const {
  return fmt::format("{{{}.{}}}{}.{}", name_, style_.has_one_slot ? 0 : number, number, generation_);
}

std::string PipelineDraw::next_value() {
  return fmt::format("<{}>", ++values_);
}

DrawnPipeline PipelineDraw::draw(std::size_t depth) {
  // Some pipelines repeat one phrase, as a loop in a program does.
  const bool repeats = rng_.one_in(3);
  const Phrase first = rng_.pick(style_.phrases);
  while (pipeline_.commands.size() < depth) add_phrase(repeats ? first : rng_.pick(style_.phrases));
  return std::exchange(pipeline_, {});
}

void PipelineDraw::add(std::vector<std::string> words, AccessKind kind, const std::string& key,
                       const std::string& argument) {
  pipeline_.commands.push_back({std::move(words), {{kind, key, argument}}});
}

void PipelineDraw::add_phrase(Phrase phrase) {
  const std::string one = rng_.one_in(5) ? key(kCounterKey) : any_key();
  switch (phrase) {
    case Phrase::kRead:
      return add_read(one);
    case Phrase::kWrite:
      return add_write(one);
    case Phrase::kReadAndExpire:
      add_read(one);
      return add({"EXPIRE", one, "1000000"}, AccessKind::kExpire, one);
    case Phrase::kReadAndWrite:
      add_read(one);
      return add_write(one);
    case Phrase::kWriteAndPublish:
      return add_notice();
    case Phrase::kManyKeys:
      return add_many_keys();
    case Phrase::kScript:
      return add_script();
    case Phrase::kScriptAndRead:
      add_script();
      return add_read(one);
    case Phrase::kReadOnlyScript:

      return add({"EVAL_RO", "return redis.call('GET', KEYS[1])", "1", one}, AccessKind::kGet, one);
    case Phrase::kTransaction:
      return add_transaction();
    case Phrase::kLargeValue:
      return pipeline_.bytes < kLargeValuesInPipelineMax * style_.large_bytes ? add_large_value()
                                                                              : add_read(one);
  }
}

void PipelineDraw::add_read(const std::string& key) {
  rng_.one_in(5) ? add({"STRLEN", key}, AccessKind::kLength, key) : add({"GET", key}, AccessKind::kGet, key);
}

void PipelineDraw::add_write(const std::string& key) {
  const std::uint64_t roll = rng_.below(10);
  if (roll == 0) return add({"DEL", key}, AccessKind::kDelete, key);
  if (key == this->key(kCounterKey)) return add({"INCR", key}, AccessKind::kIncrement, key);
  const std::string value = next_value();
  if (roll < 5) return add({"APPEND", key, value}, AccessKind::kAppend, key, value);
  if (roll < 9) return add({"SET", key, value}, AccessKind::kSet, key, value);
  add({"SET", key, value, "GET"}, AccessKind::kSwap, key, value);
}

void PipelineDraw::add_many_keys() {
  DrawnCommand read{.words = {"MGET"}, .reply = DrawnCommand::Reply::kElementForEach};
  for (std::int64_t left = rng_.between(2, 4); left > 0; --left) {
    read.words.push_back(any_key());
    read.accesses.push_back({AccessKind::kGet, read.words.back()});
  }
  pipeline_.commands.push_back(std::move(read));
  if (!rng_.one_in(3)) return add_write(any_key());
  DrawnCommand write{.words = {"MSET"}, .reply = DrawnCommand::Reply::kSaysNothing};
  for (int i = 0; i < 2; ++i) {
    const KeyAccess& access =
        write.accesses.emplace_back(KeyAccess{AccessKind::kSet, any_key(), next_value()});
    write.words.insert(write.words.end(), {access.key, access.argument});
  }
  pipeline_.commands.push_back(std::move(write));
}

// In a whole database a script may use keys that it does not name.
void PipelineDraw::add_script() {
  // The script waits for the message, so the rest is like a pipeline of its own, with two commits.
  // Exempt by cluster/upstream/README.md: "a write, then a `PUBLISH`, and then a script"
  if (has_message_since_script(pipeline_)) pipeline_.barriers += 2;
  const std::string one = any_key();
  const std::string value = next_value();
  if (style_.is_in_whole_database && rng_.one_in(4))
    return add({"EVAL", "return redis.call('APPEND', ARGV[1], ARGV[2])", "0", one, value},
               AccessKind::kAppend, one, value);
  if (rng_.one_in(3))
    return add({"EVAL", "return redis.call('GETSET', KEYS[1], ARGV[1])", "1", one, value}, AccessKind::kSwap,
               one, value);
  add({"EVAL", "return redis.call('APPEND', KEYS[1], ARGV[1])", "1", one, value}, AccessKind::kAppend, one,
      value);
}

void PipelineDraw::add_notice() {
  const std::string board = key(kNoticeKey);
  const std::string number = std::to_string(++values_);
  add({"SET", board, number}, AccessKind::kSet, board, number);
  pipeline_.commands.back().notice = values_;
  pipeline_.commands.push_back({.words = {"PUBLISH", name_, number + " " + board},
                                .reply = DrawnCommand::Reply::kSaysNothing,
                                .notice = values_});
}

void PipelineDraw::add_transaction() {
  const std::string one = any_key();
  const std::string value = next_value();
  for (const std::vector<std::string>& words :
       {std::vector<std::string>{"MULTI"}, {"GET", one}, {"APPEND", one, value}})
    pipeline_.commands.push_back({.words = words, .reply = DrawnCommand::Reply::kSaysNothing});
  pipeline_.commands.push_back({{"EXEC"},
                                {{AccessKind::kGet, one}, {AccessKind::kAppend, one, value}},
                                DrawnCommand::Reply::kElementForEach});
}

// A reply that is too large to be kept makes the write after it wait.
void PipelineDraw::add_large_value() {
  const std::string large = key(kLargeKey);
  if (rng_.one_in(3)) {
    std::string value = next_value();
    value.resize(style_.large_bytes / 4 + rng_.below(style_.large_bytes * 3 / 4), '.');
    pipeline_.bytes += value.size();
    add({"SET", large, value}, AccessKind::kSet, large, value);
  }
  pipeline_.bytes += style_.large_bytes;
  pipeline_.barriers += 2;
  add({"GET", large}, AccessKind::kGet, large);
  const std::string more = next_value();
  add({"APPEND", large, more}, AccessKind::kAppend, large, more);
}

}  // namespace ringhold::sim
