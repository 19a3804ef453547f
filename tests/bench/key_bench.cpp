// Operations on small values: by the store's own calls, and as commands; on one key, and on a million.
#include <benchmark/benchmark.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "dataserver/store/types/hash/hashes.h"
#include "dataserver/store/types/list/lists.h"
#include "dataserver/store/types/set/set_members.h"
#include "dataserver/store/types/set/sets.h"
#include "dataserver/store/types/string/strings.h"
#include "tests/bench/bench_store.h"

namespace ringhold::bench {

namespace {

// --- the store's own calls ---

using StoreCall = void (*)(Store& store, std::string_view key, std::string& out);

// A value that is read is copied into `out`, or stays the view that the store returns.
enum class Result : std::uint8_t { kCopy, kView };

template <Result As>
void deliver(std::string_view value, std::string& out) {
  if constexpr (As == Result::kCopy) {
    out = value;
  } else {
    benchmark::DoNotOptimize(value);
  }
}

template <Result As>
void get(Store& store, std::string_view key, std::string& out) {
  IntText scratch;
  deliver<As>(strings::get(store, key, kNow, scratch).value, out);
}

void set(Store& store, std::string_view key, std::string&) {
  benchmark::DoNotOptimize(strings::set(store, key, kValue, {}, kNow));
}

void increment(Store& store, std::string_view key, std::string&) {
  benchmark::DoNotOptimize(strings::increment(store, key, 1, kNow));
}

void lpush(Store& store, std::string_view key, std::string&) {
  const std::string_view item = "a short item";
  lists::List(store, key, kNow, Use::kWrite).push(ListEnd::kFront, {&item, 1});
}

template <Result As, std::size_t Index>
void lget(Store& store, std::string_view key, std::string& out) {
  const lists::List list(store, key, kNow, Use::kRead);
  IntText scratch;
  deliver<As>(list.at(Index).text(scratch), out);
}

void hset(Store& store, std::string_view key, std::string&) {
  const std::string_view pair[] = {"field:5", "value:9"};
  benchmark::DoNotOptimize(hashes::set(store, key, pair, kNow));
}

template <Result As>
void hget(Store& store, std::string_view key, std::string& out) {
  IntText scratch;
  const auto fields = hashes::read(store, key, kNow);
  if (const auto value = fields->find("field:5")) deliver<As>(value->text(scratch), out);
}

void sismember(Store& store, std::string_view key, std::string&) {
  benchmark::DoNotOptimize(sets::read(store, key, kNow)->contains("member:5"));
}

// --- what is measured: the call, and the command that does the same ---

struct Operation {
  std::string name;
  CommandId made_by;  // the value it works on
  Words made_of;
  StoreCall call;
  CommandId command;
  Words rest;  // arguments after the key
  StoreCall call_for_view = nullptr;
};

const Words kFields{"field:1", "value:1", "field:2", "value:2", "field:3", "value:3", "field:4", "value:4",
                    "field:5", "value:5", "field:6", "value:6", "field:7", "value:7", "field:8", "value:8"};
const Words kItems(16, "list:item:__9");
const Words kMembers{"member:1", "member:2", "member:3", "member:4",
                     "member:5", "member:6", "member:7", "member:8"};

void measure_call(benchmark::State& state, const Operation& operation, StoreCall call, std::size_t keys) {
  BenchStore bench;
  bench.fill(keys, operation.made_by, operation.made_of);
  const RandomKeys chosen(keys);
  std::string out;
  std::size_t i = 0;
  for ([[maybe_unused]] auto _ : state) {
    call(bench.store(), chosen[i++], out);
    benchmark::DoNotOptimize(out.data());
  }
}

void measure_command(benchmark::State& state, const Operation& operation, std::size_t keys) {
  BenchStore bench;
  bench.fill(keys, operation.made_by, operation.made_of);
  const RandomKeys chosen(keys);
  Words args{operation.name, ""};
  args.insert(args.end(), operation.rest.begin(), operation.rest.end());
  const Handler handler = store_handler(operation.command);
  std::size_t i = 0;
  for ([[maybe_unused]] auto _ : state) {
    args[1] = chosen[i++];
    benchmark::DoNotOptimize(bench.run(handler, args));
  }
}

void measure_map(benchmark::State& state, std::size_t keys) {
  std::unordered_map<std::string, std::string> map;
  for (std::size_t i = 0; i < keys; ++i) map.emplace(key_of(i), kValue);
  const RandomKeys chosen(keys);
  std::string out;
  std::size_t i = 0;
  for ([[maybe_unused]] auto _ : state) {
    out = map.find(chosen[i++])->second;
    benchmark::DoNotOptimize(out.data());
  }
}

std::vector<Operation> operations() {
  using enum Result;
  return {
      {"GET", CommandId::kSet, {kValue}, get<kCopy>, CommandId::kGet, {}, get<kView>},
      {"SET", CommandId::kSet, {kValue}, set, CommandId::kSet, {kValue}},
      {"INCR", CommandId::kSet, {"12345678"}, increment, CommandId::kIncr, {}},
      {"LPUSH", CommandId::kRpush, {"a short item"}, lpush, CommandId::kLpush, {"a short item"}},
      {"LGET", CommandId::kRpush, kItems, lget<kCopy, 0>, CommandId::kLindex, {"0"}, lget<kView, 0>},
      {"LGET middle of 16", CommandId::kRpush, kItems, lget<kCopy, 8>, CommandId::kLindex, {"8"}},
      {"HSET", CommandId::kHset, {"field:5", "value:5"}, hset, CommandId::kHset, {"field:5", "value:9"}},
      {"HSET of 8", CommandId::kHset, kFields, hset, CommandId::kHset, {"field:5", "value:9"}},
      {"HGET",
       CommandId::kHset,
       {"field:5", "value:5"},
       hget<kCopy>,
       CommandId::kHget,
       {"field:5"},
       hget<kView>},
      {"HGET of 8", CommandId::kHset, kFields, hget<kCopy>, CommandId::kHget, {"field:5"}},
      {"SISMEMBER", CommandId::kSadd, kMembers, sismember, CommandId::kSismember, {"member:5"}},
  };
}

}  // namespace

// NOLINTBEGIN(clang-analyzer-cplusplus.NewDeleteLeaks): the library owns what is registered
void register_key_benches() {
  const std::pair<std::string, std::size_t> sizes[] = {{"one_key/", 1}, {"million_keys/", kMillion}};
  for (const auto& [prefix, keys] : sizes) {
    const auto add = [&prefix = prefix](const std::string& name, auto function) {
      benchmark::RegisterBenchmark((prefix + name).c_str(), function);
    };
    const std::size_t count = keys;
    add("map", [count](benchmark::State& state) { measure_map(state, count); });
    for (const Operation& operation : operations()) {
      add("store/" + operation.name, [operation, count](benchmark::State& state) {
        measure_call(state, operation, operation.call, count);
      });
      if (operation.call_for_view != nullptr) {
        add("view/" + operation.name, [operation, count](benchmark::State& state) {
          measure_call(state, operation, operation.call_for_view, count);
        });
      }
      add("command/" + operation.name,
          [operation, count](benchmark::State& state) { measure_command(state, operation, count); });
    }
  }
}
// NOLINTEND(clang-analyzer-cplusplus.NewDeleteLeaks)

}  // namespace ringhold::bench
