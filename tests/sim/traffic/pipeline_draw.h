// PipelineDraw makes up pipelines of mixed commands on a few keys, and says what each command does to them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/check/own_keys.h"
#include "tests/sim/world/random.h"

namespace ringhold::sim {

// A few commands that programs send together.
enum class Phrase : std::uint8_t {
  kRead,
  kWrite,
  kReadAndExpire,
  kReadAndWrite,
  kWriteAndPublish,
  kManyKeys,
  kScript,
  kScriptAndRead,
  kReadOnlyScript,
  kTransaction,
  kLargeValue,
};

struct PipelineStyle {
  std::vector<Phrase> phrases;  // each is as likely as it is frequent here
  std::size_t keys = 1;
  bool has_one_slot = false;
  bool is_in_whole_database = false;
  std::size_t large_bytes = 0;
};

struct DrawnCommand {
  // How the reply belongs to the accesses.
  enum class Reply : std::uint8_t { kWhole, kElementForEach, kSaysNothing };

  std::vector<std::string> words;
  std::vector<KeyAccess> accesses = {};
  Reply reply = Reply::kWhole;
  std::uint64_t notice = 0;  // the number that it writes for the Audience, or publishes
};

struct DrawnPipeline {
  std::vector<DrawnCommand> commands;
  std::size_t barriers = 0;  // see Errand
  std::size_t bytes = 0;
};

class PipelineDraw {
 public:
  // `name` is the beginning of all its keys, and its channel.
  PipelineDraw(std::string name, PipelineStyle style, std::uint64_t seed);

  // Of at least `depth` commands.
  DrawnPipeline draw(std::size_t depth);
  // Goes on with new keys, in the same slots.
  void change_keys() { ++generation_; }
  std::string first_key() const { return key(0); }

 private:
  void add_phrase(Phrase phrase);
  void add_read(const std::string& key);
  void add_write(const std::string& key);
  void add_many_keys();
  void add_script();
  void add_notice();
  void add_transaction();
  void add_large_value();
  void add(std::vector<std::string> words, KeyAccess::Kind kind, const std::string& key,
           const std::string& argument = {});
  std::string key(std::size_t number) const;
  std::string any_key() { return key(rng_.below(style_.keys)); }
  std::string next_value();

  std::string name_;
  PipelineStyle style_;
  SimRng rng_;
  std::uint64_t generation_ = 0;
  std::uint64_t values_ = 0;
  DrawnPipeline pipeline_;
};

}  // namespace ringhold::sim
