// FunctionLibraries: the code that FUNCTION LOAD has brought to a shard, by the names of its libraries.
//
// A part of what the shard's log is applied to, so it knows no Lua. Which functions a library has is known to
// those who run them: ScriptRunner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "common/base/result.h"
#include "common/wire/codec.h"

namespace ringhold {

class FunctionLibraries {
 public:
  using Codes = std::map<std::string, std::string, std::less<>>;

  // What the first line of a library's code says: #!lua name=library. An error has Redis's text.
  static Result<std::string> name_of(std::string_view code);

  const Codes& all() const { return codes_; }
  std::size_t bytes() const { return bytes_; }
  // Grows with every change.
  std::uint64_t version() const { return version_; }
  // Whether there is such a library, and it has not been set again after that version.
  bool is_unchanged_since(std::string_view name, std::uint64_t version) const;
  // The names of the libraries, by the version at which each was set.
  const std::map<std::uint64_t, std::string>& by_version() const { return names_; }
  // The version at which a name last disappeared.
  std::uint64_t last_removal() const { return last_removal_; }

  void set(const std::string& name, std::string code);
  bool remove(std::string_view name);  // false: there is none
  void clear();

  void write(WireWriter& out) const;
  bool read(WireReader& in);  // in place of what is there
  // Slots have come, and with them the libraries of their earlier shard, as write() wrote them (empty: none).
  // They are taken by a shard that has none; also by one that had no slots, whatever it has: nobody tells
  // such a shard of changes.
  void on_arrival(std::string_view written, bool had_slots);

 private:
  bool erase(std::string_view name);

  Codes codes_;
  std::map<std::string, std::uint64_t, std::less<>> versions_;  // when each was set
  std::map<std::uint64_t, std::string> names_;
  std::size_t bytes_ = 0;
  std::uint64_t version_ = 0;
  std::uint64_t last_removal_ = 0;
};

}  // namespace ringhold
