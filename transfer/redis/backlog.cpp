#include "transfer/redis/backlog.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.h"
#include "transfer/redis/limits.h"

namespace ringhold::transfer {

namespace {

struct Backlog {
  std::uint64_t bytes = 0;  // 0 if the size is unknown.
  std::uint64_t bytes_per_second = 0;
};

Backlog measure_backlog(Tasks& tasks, RedisSource& source, std::size_t master) {
  Result<RedisNode> node = source.connect(source.address(master));
  const Result<RedisInfo> before = node ? node->info() : node.error();
  if (!before) return {};
  const MonoTime began = tasks.now();
  tasks.sleep(limits::kWriteRateTime);
  const Result<RedisInfo> after = node->info();
  if (!after) return {};
  const auto ms = std::max(std::chrono::duration_cast<std::chrono::milliseconds>(tasks.now() - began),
                           limits::kWriteRateTime);
  const std::uint64_t end = after->number("master_repl_offset");
  const std::uint64_t written = end - std::min(end, before->number("master_repl_offset"));
  return {after->number("repl_backlog_size"), written * 1000 / static_cast<std::uint64_t>(ms.count())};
}

std::string describe_backlog(const Address& master, const Backlog& backlog) {
  std::string text = fmt::format(
      "{} has repl-backlog-size {}: if --follow misses more writes than that, it copies all keys again",
      master.text(), format_bytes(backlog.bytes));
  const std::uint64_t advised =
      backlog.bytes_per_second * static_cast<std::uint64_t>(limits::kAdvisedBreak.count());
  if (advised > backlog.bytes)
    text += fmt::format(
        ". That is less than {} s of its present writes; for {} s, say CONFIG SET repl-backlog-size {}mb "
        "there",
        backlog.bytes / backlog.bytes_per_second + 1, limits::kAdvisedBreak.count(),
        advised / limits::kMiB + 1);
  return text;
}

}  // namespace

void report_backlogs(Tasks& tasks, RedisSource& source, Report& report) {
  std::vector<Backlog> backlogs(source.masters());
  static_cast<void>(tasks.run_all(backlogs.size(), limits::kShardsAtOnce, [&](std::size_t master) {
    backlogs[master] = measure_backlog(tasks, source, master);
    return Result<void>();
  }));
  std::vector<JsonObject> objects;
  for (std::size_t master = 0; master < backlogs.size(); ++master) {
    const Backlog& backlog = backlogs[master];
    if (backlog.bytes == 0) continue;
    report.lines.push_back(describe_backlog(source.address(master), backlog));
    objects.push_back(JsonObject()
                          .text("address", source.address(master).text())
                          .number("repl_backlog_size", backlog.bytes)
                          .number("bytes_per_second", backlog.bytes_per_second));
  }
  report.fields.list("backlogs", objects);
}

}  // namespace ringhold::transfer
