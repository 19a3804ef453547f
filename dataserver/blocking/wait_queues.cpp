// The lines of BlockedClients: their order, the elements for them, and whose turn is next.
#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/command/wait_time.h"
#include "dataserver/blocking/blocked_clients.h"
#include "dataserver/blocking/pushed_keys.h"
#include "dataserver/blocking/stream_waits.h"
#include "dataserver/dispatch/executor.h"
#include "dataserver/node.h"
#include "dataserver/store/lists.h"
#include "dataserver/store/zset_view.h"

namespace ringhold {

void BlockedClients::stand_in_line(std::uint64_t id, const Waiter& waiter) {
  for (std::size_t at = 0; at < waiter.lines.size(); ++at)
    lines_[waiter.lines[at]].waiting.emplace(std::pair(waiter.wait.since, id), at);
}

void BlockedClients::leave_lines(std::uint64_t id, const Waiter& waiter) {
  for (const LineName& name : waiter.lines) {
    const auto line = lines_.find(name);
    line->second.waiting.erase({waiter.wait.since, id});
    if (line->second.waiting.empty() && line->second.called == 0) lines_.erase(line);
  }
}

void BlockedClients::listen() {
  node_.store.observe(*this, lines_.empty() ? Topics{} : Topics{kReadyKeys});
}

// Some key that it names holds something else: that is an error, if it comes before the first element.
bool BlockedClients::is_of_another_type(const Waiter& waiter) {
  const UnixMs now = node_.log_time();
  return std::any_of(waiter.lines.begin(), waiter.lines.end(), [&](const LineName& name) {
    const HashedKey key = node_.store.hash(name.key.name, name.key.database);
    const Place place = node_.store.find(key, now, Use::kInspect);
    return place && !is_of_type(place, name);
  });
}

// The store does not show yet what the client has written just before. So the command follows that write
// through the log, unless it would overtake others that wait.
bool BlockedClients::follows_own_write(const Waiter& waiter) {
  if (node_.replica == nullptr || broken(Bug::kTimeoutBeforeLook)) return false;
  const auto is_written = [&](const LineName& name) {
    return node_.replica->reads_by_log(waiter.wait.sender, slot_of(name.key.name, name.key.database));
  };
  const auto is_first = [this](const LineName& name) {
    return lines_.find(name)->second.waiting.size() == 1;
  };
  return std::any_of(waiter.lines.begin(), waiter.lines.end(), is_written) &&
         std::all_of(waiter.lines.begin(), waiter.lines.end(), is_first);
}

bool BlockedClients::is_of_type(const Place& place, const LineName& line) const {
  switch (line.what) {
    case For::kItems:
      return place.entry->type() == ValueType::kList;
    case For::kMembers:
      return place.entry->type() == ValueType::kZset;
    case For::kEntries:
    case For::kEntriesOfGroup:
      return place.entry->type() == ValueType::kStream;
  }
  return false;
}

BlockedClients::LineName BlockedClients::line_for(const CommandRow& row,
                                                  std::span<const std::string_view> args, NamedKey key) {
  if (row.group == CommandGroup::kList) return {std::move(key), For::kItems, {}};
  if (row.group == CommandGroup::kSortedSet) return {std::move(key), For::kMembers, {}};
  const auto group = waiting_group(row, args);
  if (!group) return {std::move(key), For::kEntries, {}};
  return {std::move(key), For::kEntriesOfGroup, std::string(*group)};
}

// Where there is nothing, a command that makes sense says so and changes nothing.
bool BlockedClients::is_refused(const Waiter& waiter, const CommandRow& row,
                                std::span<const std::string_view> args) {
  // What a consumer has got already comes at once, and counts as delivered again.
  if (!waiter.behind.empty() && waiter.behind != std::vector<StreamId>(waiter.lines.size(), kLastStreamId))
    return true;
  const auto has_elements = [this](const LineName& name) { return elements_of(name) > 0; };
  if (std::any_of(waiter.lines.begin(), waiter.lines.end(), has_elements)) return false;
  Executor executor(node_);
  const Result<Call> call = executor.read(row, args, waiter.wait.database);
  if (!call) return true;
  ByteBuffer reply;
  ReplyWriter writer(reply, waiter.wait.resp);
  executor.run(*call, writer, {});
  return !is_nothing(reply.view());
}

std::size_t BlockedClients::elements_of(const LineName& line) {
  const HashedKey key = node_.store.hash(line.key.name, line.key.database);
  const UnixMs now = node_.log_time();
  if (line.what == For::kEntriesOfGroup) return group_news(node_.store, key, line.group, now).entries;
  const Place place = node_.store.find(key, now, Use::kInspect);
  if (!place || !is_of_type(place, line)) return 0;
  return line.what == For::kItems ? lists::size_of(*place.entry) : ZsetView(*place.entry).size();
}

// --- turns ---

void BlockedClients::on_ready(const HashedKey& key) {
  NamedKey name{database_of(key.slot), std::string(key.bytes)};
  const auto line = lines_.lower_bound({name, For::kItems, {}});
  if (line == lines_.end() || line->first.key != name) return;
  news_.push_back(std::move(name));
  // A cache calls serve() after each command, but keys also expire and are evicted without one.
  if (std::exchange(serves_soon_, true)) return;
  node_.world.scheduler.defer(guard_.wrap([this] {
    serves_soon_ = false;
    if (node_.is_durable() || !node_.work.is_busy()) serve_news();
  }));
}

// Of a stream that is no more, those who read for a group hear.
void BlockedClients::on_flush() {
  for (const auto& [name, line] : lines_) {
    if (name.what == For::kEntriesOfGroup) on_ready(node_.store.hash(name.key.name, name.key.database));
  }
}

void BlockedClients::serve_news() {
  is_serving_ = true;
  while (!news_.empty()) {
    const std::vector<NamedKey> news = std::exchange(news_, {});
    for (const NamedKey& key : news) {
      for (const LineName& name : lines_of(key))
        name.what == For::kEntriesOfGroup ? serve_group(name) : serve(name);
    }
    run_calls();
  }
  is_serving_ = false;
}

void BlockedClients::serve(const LineName& name) {
  if (broken(Bug::kWakeupLost)) return;
  const auto line = lines_.find(name);
  if (line == lines_.end() || line->second.waiting.empty()) return;
  if (name.what == For::kEntries) return serve_readers(name);
  const std::size_t elements = elements_of(name);
  while (line->second.called < elements && !line->second.waiting.empty()) call_first(line);
}

std::vector<BlockedClients::LineName> BlockedClients::lines_of(const NamedKey& key) const {
  std::vector<LineName> names;
  for (auto line = lines_.lower_bound({key, For::kItems, {}}); line != lines_.end() && line->first.key == key;
       ++line)
    names.push_back(line->first);
  return names;
}

// Each of them reads what is new to it.
void BlockedClients::serve_readers(const LineName& name) {
  const HashedKey key = node_.store.hash(name.key.name, name.key.database);
  std::vector<std::uint64_t> called;
  for (const auto& [place, at] : lines_.find(name)->second.waiting) {
    const std::uint64_t id = place.second;
    const StreamId& behind = waiters_.find(id)->second.behind[at];
    if (entries_behind(node_.store, key, behind, node_.log_time()) > 0) called.push_back(id);
  }
  for (const std::uint64_t id : called) {
    const auto waiter = waiters_.find(id);
    waiter->second.is_plain = true;
    call(waiter);
  }
}

// Where the group has gone, nobody waits for it any longer.
void BlockedClients::serve_group(const LineName& name) {
  const HashedKey key = node_.store.hash(name.key.name, name.key.database);
  const std::string_view end = group_news(node_.store, key, name.group, node_.log_time()).end;
  if (end.empty()) return serve(name);
  for (auto line = lines_.find(name); line != lines_.end() && !line->second.waiting.empty();
       line = lines_.find(name))
    finish(waiters_.find(line->second.waiting.begin()->first.second), ReplyStatus::kDone, end);
}

void BlockedClients::call_behind(const CommandRow& row, std::span<const std::string_view> args,
                                 Database database) {
  if (broken(Bug::kWakeupLost)) return;
  visit_brought(row, args, [this, database](std::string_view key, std::size_t count) {
    for (const LineName& name : lines_of({database, std::string(key)})) {
      // Readers take nothing away: they read when it is there.
      if (name.what == For::kEntries) continue;
      const auto line = lines_.find(name);
      for (std::size_t i = 0; i < count && !line->second.waiting.empty(); ++i) call_first(line);
    }
  });
  run_calls();
}

// The line remains, because one of its waiters was called.
void BlockedClients::call_first(std::map<LineName, Line>::iterator line) {
  if (broken(Bug::kNewestServedFirst))
    return call(waiters_.find(line->second.waiting.rbegin()->first.second));
  call(waiters_.find(line->second.waiting.begin()->first.second));
}

}  // namespace ringhold
