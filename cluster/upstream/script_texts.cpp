#include "cluster/upstream/script_texts.h"

#include <xxhash.h>

#include <cstring>
#include <utility>

#include "common/base/sha1.h"

namespace ringhold {

// Many clients send the text each time: SHA-1 would take longer than all else that is done for them here.
void ScriptTexts::remember(std::string_view text) {
  const XXH128_hash_t hash = XXH3_128bits(text.data(), text.size());
  std::string fast(sizeof hash, '\0');
  std::memcpy(fast.data(), &hash, sizeof hash);
  const auto nothing = [](const std::string& /*name*/) {};
  const std::lock_guard lock(mutex_);
  if (const std::string* known = seen_.find(fast); known != nullptr && texts_.find(*known) != nullptr) return;
  std::string name = sha1_hex(text);
  seen_.add(std::move(fast), name, sizeof hash, nothing);
  auto kept = std::make_shared<const std::string>(text);
  if (Text* found = texts_.find(name); found != nullptr) {
    *found = std::move(kept);
  } else {
    texts_.add(std::move(name), std::move(kept), text.size(), nothing);
  }
}

void ScriptTexts::keep_loaded(std::string_view text) {
  const std::string name = sha1_hex(text);
  const std::lock_guard lock(mutex_);
  // A script that is no longer here was flushed while its SCRIPT LOAD was in flight.
  const Text* found = texts_.find(name);
  if (found != nullptr && *found != nullptr && texts_.can_load(name, text.size()))
    texts_.load(name, *found, text.size());
}

bool ScriptTexts::is_loaded(std::string_view name) {
  const std::lock_guard lock(mutex_);
  return texts_.is_loaded(name);
}

std::shared_ptr<const std::string> ScriptTexts::find(std::string_view name) {
  const std::lock_guard lock(mutex_);
  const Text* found = texts_.find(name);
  return found == nullptr ? nullptr : *found;
}

ScriptTexts::Figures ScriptTexts::figures() {
  const std::lock_guard lock(mutex_);
  return {texts_.size(), texts_.bytes()};
}

void ScriptTexts::forget(std::string_view text) {
  const std::lock_guard lock(mutex_);
  const std::string name = sha1_hex(text);
  if (Text* found = texts_.find(name); found != nullptr && !texts_.is_loaded(name)) found->reset();
  seen_.clear();
}

void ScriptTexts::forget_all() {
  const std::lock_guard lock(mutex_);
  ++generation_;
  texts_.clear();
  seen_.clear();
}

}  // namespace ringhold
