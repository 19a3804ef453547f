// Tasks on a real loop, and what every ObjectStore must do.
#pragma once

#include <doctest/doctest.h>

#include "tests/unit/net/disk_fixture.h"
#include "tests/unit/net/test_world.h"
#include "transfer/base/limits.h"
#include "transfer/base/tasks.h"
#include "transfer/storage/object_store.h"

namespace ringhold::test {

using Names = std::vector<std::string>;

template <typename T>
doctest::String error_of(const Result<T>& result) {
  return result ? "ok" : result.error().message.c_str();
}

// The bytes, "missing", or the error.
inline std::string object_in(transfer::ObjectStore& store, const std::string& name) {
  const auto object = store.get(name);
  return object ? object->value_or("missing") : object.error().message;
}

// The names, or the error as the only one.
inline Names names_in(transfer::ObjectStore& store, const std::string& folder) {
  const auto names = store.list(folder);
  return names ? *names : Names{names.error().message};
}

struct TasksOnLoop : TestWorld {
  // `body` must not use REQUIRE, which throws.
  void in_task(std::function<void()> body) {
    const auto task = tasks.spawn(std::move(body));
    REQUIRE(run_until([&] { return task->has_ended(); }, std::chrono::seconds(60)));
  }

  TempDir dir;
  transfer::Tasks tasks{world};
};

// Within a task, on an empty store.
inline void check_store_contract(transfer::ObjectStore& store) {
  CHECK(names_in(store, "") == Names{});
  CHECK(names_in(store, "data") == Names{});
  CHECK(object_in(store, "data/1f/a") == "missing");
  CHECK(error_of(store.remove("data/1f/a")) == "ok");
  CHECK(error_of(store.remove_folder("data/1f")) == "ok");

  const std::string large = pattern(3 * limits::kMiB + 1);
  CHECK(error_of(store.put("data/1f/b", large)) == "ok");
  CHECK(error_of(store.put("data/1f/a", "first")) == "ok");
  CHECK(error_of(store.put("data/1f/a", "2nd")) == "ok");
  CHECK(error_of(store.put("data/1f0/a", "")) == "ok");
  CHECK(error_of(store.put("data/1f.x", "x")) == "ok");
  CHECK(error_of(store.put("top", "x")) == "ok");
  CHECK((object_in(store, "data/1f/b") == large));
  CHECK(object_in(store, "data/1f/a") == "2nd");
  CHECK(object_in(store, "data/1f0/a").empty());
  CHECK(names_in(store, "") == Names{"data", "top"});
  CHECK(names_in(store, "data") == Names{"1f", "1f.x", "1f0"});
  CHECK(names_in(store, "data/1f") == Names{"a", "b"});
  CHECK(error_of(store.put("top", std::string(limits::kObjectBytesMax + 1, 'x'))) ==
        doctest::Contains("the limit"));

  CHECK(error_of(store.remove("data/1f/a")) == "ok");
  CHECK(object_in(store, "data/1f/a") == "missing");
  CHECK(error_of(store.remove_folder("data/1f")) == "ok");
  CHECK(names_in(store, "data") == Names{"1f.x", "1f0"});
  CHECK(error_of(store.put("data/1f/c", "again")) == "ok");
  CHECK(names_in(store, "data/1f") == Names{"c"});
}

}  // namespace ringhold::test
