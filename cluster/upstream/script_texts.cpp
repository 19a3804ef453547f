#include "cluster/upstream/script_texts.h"

#include <xxhash.h>

#include <cstring>
#include <utility>

#include "common/base/sha1.h"

namespace ringhold {

namespace {

// Many clients send the text each time: SHA-1 would take longer than all else that is done for them here.
std::string fast_hash_of(std::string_view text) {
  const XXH128_hash_t hash = XXH3_128bits(text.data(), text.size());
  std::string bytes(sizeof hash, '\0');
  std::memcpy(bytes.data(), &hash, sizeof hash);
  return bytes;
}

}  // namespace

void ScriptTexts::count_in(BufferMemory& memory) {
  bytes_max_ = limits::script_texts_share(memory.limit());
  reserved_.emplace(memory);
}

void ScriptTexts::fit() {
  for (;;) {
    std::size_t bytes = 0;
    Cache* largest = nullptr;
    for (auto& [tenant, cache] : caches_) {
      bytes += cache.bytes();
      if (largest == nullptr || cache.bytes() > largest->bytes()) largest = &cache;
    }
    if (reserved_) reserved_->resize(bytes);
    if (largest == nullptr || bytes <= bytes_max_) return;
    // Loaded scripts go last. The shards still have them.
    const bool had_name = largest->seen.drop_oldest();
    if (!largest->texts.drop_oldest() && !had_name) largest->texts.clear();
  }
}

bool ScriptTexts::has(TenantId tenant, std::string_view text) {
  const std::string fast = fast_hash_of(text);
  const std::lock_guard lock(mutex_);
  return caches_[tenant].has(fast);
}

void ScriptTexts::remember(TenantId tenant, std::string_view text) {
  if (text.size() > bytes_max_) return;
  std::string fast = fast_hash_of(text);
  const auto nothing = [](const std::string& /*name*/) {};
  const std::lock_guard lock(mutex_);
  Cache& cache = caches_[tenant];
  if (cache.has(fast)) return;
  std::string name = sha1_hex(text);
  cache.seen.add(std::move(fast), name, sizeof(XXH128_hash_t), nothing);
  auto kept = std::make_shared<const std::string>(text);
  if (Text* found = cache.texts.find(name); found != nullptr) {
    *found = std::move(kept);
  } else {
    cache.texts.add(std::move(name), std::move(kept), text.size(), nothing);
  }
  fit();
}

void ScriptTexts::keep_loaded(TenantId tenant, std::string_view text) {
  const std::string name = sha1_hex(text);
  const std::lock_guard lock(mutex_);
  Cache& cache = caches_[tenant];
  // A script that is no longer here was flushed while its SCRIPT LOAD was in flight.
  const Text* found = cache.texts.find(name);
  if (found != nullptr && *found != nullptr && cache.texts.can_load(name, text.size()))
    cache.texts.load(name, *found, text.size());
}

bool ScriptTexts::is_loaded(TenantId tenant, std::string_view name) {
  const std::lock_guard lock(mutex_);
  Cache& cache = caches_[tenant];
  return cache.texts.is_loaded(name);
}

std::shared_ptr<const std::string> ScriptTexts::find(TenantId tenant, std::string_view name) {
  const std::lock_guard lock(mutex_);
  Cache& cache = caches_[tenant];
  const Text* found = cache.texts.find(name);
  return found == nullptr ? nullptr : *found;
}

ScriptTexts::Figures ScriptTexts::figures(TenantId tenant) {
  const std::lock_guard lock(mutex_);
  Cache& cache = caches_[tenant];
  return {cache.texts.size(), cache.texts.bytes()};
}

void ScriptTexts::forget(TenantId tenant, std::string_view text) {
  const std::lock_guard lock(mutex_);
  Cache& cache = caches_[tenant];
  const std::string name = sha1_hex(text);
  if (Text* found = cache.texts.find(name); found != nullptr && !cache.texts.is_loaded(name)) found->reset();
  cache.seen.clear();
}

void ScriptTexts::forget_all(TenantId tenant) {
  const std::lock_guard lock(mutex_);
  Cache& cache = caches_[tenant];
  ++generation_;
  cache.texts.clear();
  cache.seen.clear();
  fit();
}

void ScriptTexts::keep_only(const TenantTable& tenants) {
  const std::lock_guard lock(mutex_);
  std::erase_if(
      caches_, [&](const auto& one) { return one.first != kNoTenant && tenants.find(one.first) == nullptr; });
  fit();
}

}  // namespace ringhold
