#include "transfer/redis/stale_keys.h"

#include <set>
#include <utility>

#include "transfer/redis/limits.h"

namespace ringhold::transfer {

Result<void> StaleKeyFetcher::work(StaleKeys& keys, const StreamMark& applied, const Load& load) {
  Result<void> loaded;
  const Load watched = [&](const SourceKey& key, const WholeValue& value) {
    return loaded = load(key, value);
  };
  const auto is_fetched = [&](const std::optional<StreamMark>& mark) {
    return mark && mark->id == applied.id;
  };
  Result<void> fetched;
  auto at = keys.lower_bound(next_key_);
  for (const MonoTime until = tasks_->now() + limits::kFetchSlice;
       fetched && at != keys.end() && tasks_->now() < until;) {
    const SourceDatabase database = at->first.first;
    KeyReader::Keys names;
    for (; at != keys.end() && at->first.first == database && names.size() < limits::kScanKeys; ++at) {
      if (!is_fetched(at->second)) names.push_back(at->first.second);
    }
    if (!names.empty()) fetched = fetch(keys, database, names, applied.id, watched);
  }
  next_key_ = at == keys.end() ? SourceKey() : at->first;
  std::erase_if(
      keys, [&](const auto& key) { return is_fetched(key.second) && key.second->offset <= applied.offset; });
  last_error_ = fetched ? "" : fetched.error().message;
  if (!fetched) reader_.reset();
  due_at_ = tasks_->now() + (fetched ? limits::kFetchSlice : limits::kReconnectPauseMax);
  return loaded;
}

Result<void> StaleKeyFetcher::fetch(StaleKeys& keys, SourceDatabase database, const KeyReader::Keys& names,
                                    std::string_view history, const Load& load) {
  if (!reader_ || reader_->address() != source_->address(master_)) {
    Result<KeyReader> opened = KeyReader::open(*tasks_, *source_, master_);
    if (!opened) return opened.error();
    reader_.emplace(std::move(*opened));
  }
  const Result<bool> selected = reader_->select(database);
  if (!selected || !*selected)
    return selected ? Error{reader_->address().text() + " has refused SELECT"} : selected.error();
  std::set<std::string_view> absent(names.begin(), names.end());
  WholeValues sink([&](std::string_view name, const WholeValue& value) {
    absent.erase(name);
    return load({database, std::string(name)}, value);
  });
  const Result<void> read = reader_->read(database, names, sink);
  const Result<StreamMark> mark = read ? reader_->end_of_stream() : read.error();
  if (!mark) return mark.error();
  // Do not delete absent keys if the master's replication id has changed, because the master may have
  // restarted empty.
  if (mark->id != history) return Error{reader_->address().text() + " has begun another history"};
  for (const std::string_view name : absent) {
    if (Result<void> loaded = load({database, std::string(name)}, {}); !loaded) return loaded;
  }
  for (const std::string& name : names) keys[{database, name}] = *mark;
  return {};
}

}  // namespace ringhold::transfer
