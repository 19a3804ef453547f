// ScriptTexts: the scripts that clients of a proxy have sent, by their SHA-1. Each tenant has its own.
//
// A client that has sent a script once then uses its SHA-1, in pipelines that it cannot repeat. So a proxy
// sends the text first to a server that may not have it: one that was restarted, has just become the leader,
// or has received the keys from another shard.
//
// Shared by the loops of one process.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/limits.h"
#include "common/base/recently_used.h"
#include "common/base/script_cache.h"
#include "common/reactor/buffer_memory.h"
#include "common/tenants/tenants.h"

namespace ringhold {

class ScriptTexts {
 public:
  // Keeps the scripts of all tenants within their share of `memory`. Call it before anything else.
  void count_in(BufferMemory& memory);
  void remember(TenantId tenant, std::string_view text);
  // Returns true if the text is remembered. This counts as a use of it.
  bool has(TenantId tenant, std::string_view text);
  // The shards have accepted SCRIPT LOAD of this text: other texts do not displace it.
  void keep_loaded(TenantId tenant, std::string_view text);
  bool is_loaded(TenantId tenant, std::string_view name);
  // Null if no client has sent it recently.
  std::shared_ptr<const std::string> find(TenantId tenant, std::string_view name);
  struct Figures {
    std::size_t count = 0;
    std::size_t bytes = 0;
  };
  Figures figures(TenantId tenant);
  void forget(TenantId tenant, std::string_view text);
  void forget_all(TenantId tenant);
  // Forgets the scripts of tenants that were dropped.
  void keep_only(const TenantTable& tenants);
  // Changes when all scripts are flushed, also at the servers.
  std::uint64_t generation() const { return generation_; }

 private:
  using Text = std::shared_ptr<const std::string>;  // shared with links that are sending it

  // Drops scripts of the tenant that has most, until all fit. Precondition: the mutex is locked.
  void fit();

  std::size_t bytes_max_ = SIZE_MAX;
  std::optional<BufferMemory::Reservation> reserved_;
  std::atomic<std::uint64_t> generation_ = 1;
  std::mutex mutex_;
  struct Cache {
    ScriptCache<Text> texts;
    // Their names, by a faster hash.
    RecentlyUsed<std::string> seen{limits::scripts_max, limits::kScriptTextBytesMax};

    bool has(const std::string& fast_hash) {
      const std::string* name = seen.find(fast_hash);
      return name != nullptr && texts.find(*name) != nullptr;
    }
    std::size_t bytes() const {
      constexpr std::size_t kNodeBytes = 256;
      return texts.bytes() + (texts.size() + seen.size()) * kNodeBytes;
    }
  };
  std::map<TenantId, Cache> caches_;
};

}  // namespace ringhold
