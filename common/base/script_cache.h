// ScriptCache: the scripts that a data server or a proxy knows, by their SHA-1.
//
// Clients that use SCRIPT LOAD rely on the script being there later, so a loaded script stays until clear().
// Scripts that came with EVAL have a separate limit, at which the least recently used script is dropped.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/database.h"
#include "common/base/limits.h"
#include "common/base/recently_used.h"

namespace ringhold {

// A script that is being copied to another process's cache.
struct ScriptText {
  std::string text;
  bool is_loaded = false;
  TenantId tenant = kNoTenant;
};

template <typename Value>
class ScriptCache {
 public:
  // Returns null if the script is unknown. The pointer is valid until the cache changes.
  Value* find(std::string_view name) {
    const auto found = loaded_.find(name);
    return found != loaded_.end() ? &found->second : recent_.find(name);
  }
  bool is_loaded(std::string_view name) const { return loaded_.contains(name); }

  // Adds a script that may be dropped later, unless the script is already known. Calls `on_gone(name)` for
  // each script that is dropped to make room.
  template <typename OnGone>
  void add(std::string name, Value value, std::size_t bytes, OnGone&& on_gone) {
    if (!is_loaded(name)) recent_.add(std::move(name), std::move(value), bytes, on_gone);
  }

  // Drops the least recently used script that is not loaded. Precondition: such a script exists.
  template <typename OnGone>
  void drop_oldest(OnGone&& on_gone) {
    recent_.drop_oldest(on_gone);
  }

  std::size_t loaded_bytes() const { return loaded_bytes_; }
  bool can_load(std::string_view name, std::size_t bytes) const {
    return is_loaded(name) || (loaded_.size() < limits::loaded_scripts_max &&
                               loaded_bytes_ + bytes <= limits::kLoadedScriptBytesMax);
  }
  // Adds a script that stays until clear(), or replaces its value. Precondition: can_load().
  void load(const std::string& name, Value value, std::size_t bytes) {
    if (loaded_.insert_or_assign(name, std::move(value)).second) loaded_bytes_ += bytes;
    recent_.erase(name);
  }

  // Calls `visit(value, is_loaded)` for each script: first for the loaded scripts, and then for the others,
  // most recently used first.
  template <typename Visit>
  void for_each(Visit&& visit) const {
    for (const auto& [name, value] : loaded_) visit(value, true);
    recent_.for_each([&visit](const Value& value) { visit(value, false); });
  }

  // Drops the least recently used script that is not loaded. Returns false if there is none.
  bool drop_oldest() { return recent_.drop_oldest(); }
  void clear() {
    loaded_.clear();
    loaded_bytes_ = 0;
    recent_.clear();
  }
  std::size_t size() const { return loaded_.size() + recent_.size(); }
  std::size_t bytes() const { return loaded_bytes_ + recent_.bytes(); }

 private:
  std::map<std::string, Value, std::less<>> loaded_;
  std::size_t loaded_bytes_ = 0;
  RecentlyUsed<Value> recent_{limits::scripts_max, limits::kScriptTextBytesMax};
};

}  // namespace ringhold
