#include "transfer/archive/span_reading.h"

#include <map>
#include <utility>

#include "dataserver/archive/archive_replies.h"
#include "tests/unit/transfer_storage/store_fixture.h"
#include "transfer/archive/objects.h"
#include "transfer/storage/read_ahead.h"

namespace ringhold::transfer {
namespace {

// It counts round trips: each lasts until no more requests come, however slow the reader is, and answers all.
struct DistantStore final : ObjectStore {
  explicit DistantStore(Tasks& all)
      : tasks(all), ahead(all, [this](const std::string& name) { return fetch(name); }) {
    network = tasks.spawn([this] {
      for (;; ++round_trips) {
        tasks.wait([this] { return requests > answered; });
        for (std::uint32_t seen = answered; std::exchange(seen, requests) != requests;)
          tasks.sleep(std::chrono::milliseconds(1));
        answered = requests;
      }
    });
  }

  std::optional<std::string> fetch(const std::string& name) {
    tasks.wait([this, number = ++requests] { return answered >= number; });
    return objects.at(name);
  }
  std::string location() const override { return "far"; }
  Result<void> put(const std::string& name, std::string bytes) override {
    objects[name] = std::move(bytes);
    return {};
  }
  Result<std::optional<std::string>> get(const std::string& name) override {
    std::optional<std::string> bytes = ahead.take(name);
    return bytes ? bytes : fetch(name);
  }
  void expect(const std::string& name) override { ahead.expect(name); }
  Result<std::vector<std::string>> list(const std::string& /*folder*/) override { return Error{"not used"}; }
  Result<void> remove(const std::string& /*name*/) override { return Error{"not used"}; }
  Result<void> remove_folder(const std::string& /*folder*/) override { return Error{"not used"}; }

  Tasks& tasks;
  std::map<std::string, std::string> objects;
  std::uint32_t requests = 0;
  std::uint32_t answered = 0;
  std::uint32_t round_trips = 0;
  ReadAhead ahead;
  std::unique_ptr<Task> network;
};

using test::TasksOnLoop;

TEST_CASE_FIXTURE(TasksOnLoop,
                  "span reading: a day of small objects takes few round trips, and is fetched once") {
  constexpr std::uint32_t kObjects = 17'280;
  DistantStore store(tasks);
  const Volume volume;
  const SnapshotRecord snapshot;
  LogRecord log;
  for (ByteBuffer body; log.objects.count < kObjects; ++log.objects.count, body.clear()) {
    WireWriter out(body);
    raft::Entry entry;
    entry.position = {{log.objects.count + 1U}, {1}};
    write_log_entry(out, entry);
    log.objects.bytes += body.size();
    REQUIRE(put_object(store, volume.object_name(log.objects, log.objects.count), body.view(), {}).ok());
  }
  const Span span{.volume = &volume, .snapshot = &snapshot, .logs = {{&volume, &log}}};
  std::uint32_t entries = 0;
  in_task([&] {
    for (int reading = 0; reading < 2; ++reading) {
      const auto count = [&entries](const raft::Entry& /*entry*/) { return ++entries > 0; };
      CHECK(test::error_of(SpanReading(tasks, store, span, nullptr).visit_entries(count)) == "ok");
    }
  });
  CHECK(entries == 2 * kObjects);
  CHECK(store.requests == kObjects);
  CHECK(store.round_trips < 330);  // 10 s at 30 ms each
}

}  // namespace
}  // namespace ringhold::transfer
