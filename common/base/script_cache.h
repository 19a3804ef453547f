// ScriptCache: the scripts that a data server or a proxy knows, by their SHA-1.
//
// Clients that use SCRIPT LOAD rely on the script being there later, so it stays until clear(). Texts that
// came with EVAL have a bound of their own, at which the least recently used are dropped.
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

// A script on its way to another cache.
struct ScriptText {
  std::string text;
  bool is_loaded = false;
  TenantId tenant = kNoTenant;
};

template <typename Value>
class ScriptCache {
 public:
  // Null if there is none. Valid until the next change.
  Value* find(std::string_view name) {
    const auto found = loaded_.find(name);
    return found != loaded_.end() ? &found->second : recent_.find(name);
  }
  bool is_loaded(std::string_view name) const { return loaded_.contains(name); }

  // Adds a script that may be dropped, unless it is known. Calls `on_gone(name)` for each one that is
  // dropped.
  template <typename OnGone>
  void add(std::string name, Value value, std::size_t bytes, OnGone&& on_gone) {
    if (!is_loaded(name)) recent_.add(std::move(name), std::move(value), bytes, on_gone);
  }

  // Precondition: there is one that may be dropped.
  template <typename OnGone>
  void drop_oldest(OnGone&& on_gone) {
    recent_.drop_oldest(on_gone);
  }

  std::size_t loaded_bytes() const { return loaded_bytes_; }
  bool can_load(std::string_view name, std::size_t bytes) const {
    return is_loaded(name) || (loaded_.size() < limits::kLoadedScriptsMax &&
                               loaded_bytes_ + bytes <= limits::kLoadedScriptBytesMax);
  }
  // Adds a script that stays, or replaces its value. Precondition: can_load().
  void load(const std::string& name, Value value, std::size_t bytes) {
    if (loaded_.insert_or_assign(name, std::move(value)).second) loaded_bytes_ += bytes;
    recent_.erase(name);
  }

  // Calls `visit(value, is_loaded)` for each: the loaded ones first, then the most recently used.
  template <typename Visit>
  void for_each(Visit&& visit) const {
    for (const auto& [name, value] : loaded_) visit(value, true);
    recent_.for_each([&visit](const Value& value) { visit(value, false); });
  }

  // Drops the least recently used script that is not loaded. False if there is none.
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
  RecentlyUsed<Value> recent_{limits::kScriptsMax, limits::kScriptTextBytesMax};
};

}  // namespace ringhold
