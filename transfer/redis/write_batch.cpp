#include "transfer/redis/write_batch.h"

#include "common/base/limits.h"

namespace ringhold::transfer {

namespace {

// The bytes that each word and each operation add to a batch (a step) when it is encoded for a shard.
constexpr std::size_t kStepWordBytes = 5;
constexpr std::size_t kStepOperationBytes = 24;

}  // namespace

void WriteBatch::add_command(std::size_t shard, Database database, Items words) {
  operations_.push_back({.shard = shard, .about = {.database = database}, .first_word = word_ends_.size()});
  add_words(words);
}

void WriteBatch::add_key(std::size_t shard, const BackupKey& about, std::string_view name) {
  operations_.push_back({StepOperation::Kind::kKey, shard, about, nullptr, word_ends_.size(), 0});
  add_words({&name, 1});
}

void WriteBatch::add_words(Items words) {
  for (const std::string_view word : words) {
    word_bytes_ += word;
    word_ends_.push_back(word_bytes_.size());
  }
  operations_.back().words += words.size();
}

void WriteBatch::add_clear(Database database, const SlotSet* slots) {
  operations_.push_back({StepOperation::Kind::kClear, kEveryShard, {.database = database}, slots, 0, 0});
  has_clear_ = true;
}

void WriteBatch::clear() {
  if (bytes() > limits::kMiB) *this = {};
  if (word_bytes_.capacity() > 2 * limits::kMiB) std::string().swap(word_bytes_);
  operations_.clear();
  word_bytes_.clear();
  word_ends_.clear();
  has_clear_ = false;
}

std::size_t WriteBatch::bytes() const {
  return word_bytes_.size() + kStepWordBytes * word_ends_.size() + kStepOperationBytes * operations_.size();
}

std::size_t WriteBatch::bytes_for(std::size_t shard) const {
  std::size_t bytes = 0;
  for (const Operation& operation : operations_) {
    if (operation.shard != shard && operation.shard != kEveryShard) continue;
    bytes += start_of(operation.first_word + operation.words) - start_of(operation.first_word) +
             kStepWordBytes * operation.words + kStepOperationBytes;
  }
  return bytes;
}

Items WriteBatch::words(const Operation& operation) {
  views_.clear();
  for (std::size_t word = operation.first_word; word < operation.first_word + operation.words; ++word)
    views_.emplace_back(word_bytes_.data() + start_of(word), word_ends_[word] - start_of(word));
  return views_;
}

void WriteBatch::write(const Operation& operation, StepWriter& writer) {
  if (operation.kind == StepOperation::Kind::kClear)
    return writer.add_clear(operation.about.database, operation.slots);
  words(operation);
  operation.kind == StepOperation::Kind::kKey
      ? writer.add_key(operation.about, views_.front(), Items(views_).subspan(1))
      : writer.add_command(operation.about.database, views_);
}

}  // namespace ringhold::transfer
