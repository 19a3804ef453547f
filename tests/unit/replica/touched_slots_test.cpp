#include "dataserver/replica/touched_slots.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "cluster/peer/messages.h"
#include "common/base/limits.h"
#include "common/base/slot.h"

namespace ringhold {
namespace {

TouchedSlots touched_by(const std::vector<std::string_view>& args) {
  ByteBuffer arguments;
  encode_arguments(arguments, args);
  return TouchedSlots::of(arguments.view());
}

std::vector<Slot> each(const TouchedSlots& touched) {
  return {touched.each().begin(), touched.each().end()};
}

TEST_CASE("touched slots: those of the keys, wherever these stand") {
  const Slot a = slot_of("a");
  const Slot b = slot_of("b");
  CHECK(each(touched_by({"SET", "a", "b"})) == std::vector{a});
  CHECK(each(touched_by({"mset", "a", "1", "b", "2"})) == std::vector{a, b});
  CHECK(each(touched_by({"DEL", "b", "a"})) == std::vector{b, a});
  CHECK(each(touched_by({"MGET", "a", "b"})) == std::vector{a, b});
  CHECK(each(touched_by({"SINTERSTORE", "a", "b"})) == std::vector{a, b});
}

TEST_CASE("touched slots: all, where no key is named or nobody can tell") {
  for (const std::vector<std::string_view>& args :
       std::vector<std::vector<std::string_view>>{{"FLUSHALL"},
                                                  {"DBSIZE"},
                                                  {"SCAN", "0"},
                                                  {"PING"},
                                                  {"NO-SUCH-COMMAND", "a"},
                                                  {"LMPOP", "x", "a", "LEFT"}}) {
    const TouchedSlots touched = touched_by(args);
    CAPTURE(args.front());
    CHECK(touched.is_all());
    CHECK(touched.each().empty());
  }
  CHECK(TouchedSlots::of("nonsense").is_all());
}

TEST_CASE("touched slots: very many count as all") {
  std::vector<std::string_view> args = {"DEL"};
  args.resize(1 + limits::touched_slots_max, "a");
  CHECK_FALSE(touched_by(args).is_all());
  args.emplace_back("a");
  CHECK(touched_by(args).is_all());
}

}  // namespace
}  // namespace ringhold
