#include "cluster/raft_io/snapshot_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cluster/raft_io/damage.h"
#include "cluster/raft_io/time_left.h"
#include "common/base/check.h"
#include "common/base/checksum.h"
#include "common/base/log.h"
#include "common/reactor/disk_share.h"
#include "common/wire/codec.h"

namespace ringhold::raft_io {

using raft::SnapshotMeta;

namespace {

constexpr std::string_view kPrefix = "snapshot-";
constexpr std::string_view kTaking = "taking.rh";
constexpr std::string_view kIncomingPrefix = "incoming-";
constexpr std::size_t kMetaBytesMax = 64 * limits::kKiB;
constexpr std::uint8_t kMetaVersion = 1;

// u8 version | the meta | u64 checksum of what is before it
std::string encode_meta(const SnapshotMeta& meta) {
  ByteBuffer out;
  WireWriter writer(out);
  writer.u8(kMetaVersion);
  write_snapshot_meta(writer, meta);
  writer.u64(checksum(out.view()));
  return std::string(out.view());
}

bool has_ends(const std::string& name, std::string_view prefix, std::string_view suffix) {
  return name.size() > prefix.size() + suffix.size() && name.starts_with(prefix) && name.ends_with(suffix);
}

}  // namespace

std::optional<SnapshotMeta> decode_meta(std::string_view bytes) {
  if (bytes.size() < sizeof(std::uint64_t)) return std::nullopt;
  const std::string_view body = bytes.substr(0, bytes.size() - sizeof(std::uint64_t));
  WireReader end(bytes.substr(body.size()));
  if (end.u64() != checksum(body)) return std::nullopt;
  WireReader reader(body);
  SnapshotMeta meta;
  if (reader.u8() != kMetaVersion || !read_snapshot_meta(reader, meta) || !reader.done()) return std::nullopt;
  return meta;
}

SnapshotFiles::SnapshotFiles(const World& world, std::string directory, StateMachine& machine,
                             std::size_t chunk_bytes)
    : world_(world),
      directory_(std::move(directory)),
      machine_(machine),
      chunk_bytes_(chunk_bytes),
      disk_share_(std::make_unique<SnapshotThrottle>(world)) {}

SnapshotFiles::~SnapshotFiles() = default;

std::string snapshot_name(const SnapshotMeta& snapshot) {
  return fmt::format("{}{:020}-{}.rh", kPrefix, snapshot.position.index.value, snapshot.id.hex());
}

std::string SnapshotFiles::path_of(const SnapshotMeta& snapshot) const {
  return directory_ + "/" + snapshot_name(snapshot);
}

void SnapshotFiles::give_name(const std::string& path, const SnapshotMeta& snapshot, DiskDone done) {
  before_newest(guard_.wrap([this, path, snapshot, done = std::move(done)] {
    world_.disk.rename_file(path, path_of(snapshot), guard_.wrap(done));
  }));
}

std::string SnapshotFiles::incoming_path(const Id128& id, const char* suffix) const {
  return fmt::format("{}/{}{}.{}", directory_, kIncomingPrefix, id.hex(), suffix);
}

void SnapshotFiles::remove(const std::string& path) {
  world_.disk.remove_file(path, [path](const Result<void>& outcome) {
    // It only takes room, and the next start tries again.
    if (!outcome.ok()) log::debug("{}", outcome.error().message);
  });
}

// --- at the start ---

Result<SnapshotFiles::Found> SnapshotFiles::open() {
  const auto names = world_.disk.list_directory(directory_);
  if (!names.ok()) return names.error();
  if (auto fine = find_snapshots(*names); !fine.ok()) return fine.error();
  Found found;
  if (const SnapshotMeta* meta = newest()) {
    found.newest = *meta;
    const auto loaded = load_at_once(*meta);
    if (!loaded.ok()) return with_way_out(loaded.error(), directory_);
  }
  found.incoming = find_incoming(*names);
  remove_unneeded();
  return found;
}

Result<raft::LogIndex> SnapshotFiles::restore_newest() {
  const SnapshotMeta* meta = newest();
  if (meta == nullptr) {
    machine_.clear();
    return raft::LogIndex{};
  }
  const raft::LogIndex index = meta->position.index;
  const auto loaded = load_at_once(*meta);
  if (!loaded.ok()) return with_way_out(loaded.error(), directory_);
  return index;
}

Result<void> SnapshotFiles::load_at_once(const SnapshotMeta& snapshot) {
  const StateMachine::Load step = machine_.begin_load(path_of(snapshot));
  const MonoTime began = world_.clock.tick();
  for (MonoTime logged = began;;) {
    const auto offset = step();
    if (!offset) return offset.error();
    if (!offset->has_value()) return {};
    if (world_.clock.tick() - logged < limits::kSnapshotLoadLogInterval) continue;
    logged = world_.clock.tick();
    log::info("loading the snapshot: {}",
              describe_time_left({.done = **offset, .total = snapshot.bytes, .took = logged - began}));
  }
}

// Of all that are there, the newest counts: it took its name when it was whole and durable.
Result<void> SnapshotFiles::find_snapshots(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    const std::string path = directory_ + "/" + name;
    if (name.starts_with(kTaking)) remove(path);
    if (!has_ends(name, kPrefix, ".rh")) continue;
    auto meta = read_meta(path, false);
    if (!meta.ok()) return with_way_out(meta.error(), directory_);
    add(*meta);
  }
  return {};
}

Result<SnapshotMeta> SnapshotFiles::read_meta(const std::string& path, bool all) {
  const auto about = machine_.inspect(path, all);
  if (!about.ok()) return about.error();
  auto meta = decode_meta(*about);
  if (!meta)
    return Error{
        fmt::format("{} is not a replica's snapshot: it does not say which log entries it contains", path)};
  const auto file = world_.disk.open_file(path);
  if (!file.ok()) return file.error();
  meta->bytes = (*file)->size();
  return *meta;
}

// The last chunk may be torn, so it is fetched again.
std::optional<raft::Recovered::Incoming> SnapshotFiles::find_incoming(const std::vector<std::string>& names) {
  std::optional<raft::Recovered::Incoming> found;
  for (const std::string& name : names) {
    if (!has_ends(name, kIncomingPrefix, ".meta")) continue;
    const std::string path = directory_ + "/" + name;
    const auto bytes = world_.disk.read_file(path, kMetaBytesMax);
    const auto meta = bytes.ok() ? decode_meta(*bytes) : std::nullopt;
    const auto file = meta ? world_.disk.open_file(incoming_path(meta->id, "rh")) : Error{""};
    if (found || !file.ok()) {
      remove(path);
      continue;
    }
    const std::uint64_t size = std::min((*file)->size(), meta->bytes);
    found = {*meta, size > chunk_bytes_ ? size - chunk_bytes_ : 0};
    incoming_ = Incoming{*meta, nullptr, machine_.begin_check(meta->bytes)};
  }
  for (const std::string& name : names) {
    const bool is_it = found && name.find(found->snapshot.id.hex()) != std::string::npos;
    if (has_ends(name, kIncomingPrefix, ".rh") && !is_it) remove(directory_ + "/" + name);
  }
  return found;
}

// --- of this replica's own ---

void SnapshotFiles::save(std::function<SnapshotMeta()> describe,
                         std::function<void(Result<SnapshotMeta>)> done) {
  INVARIANT(!saving_);
  saving_ = true;
  // The position is part of the name, and known when the moment has come; until then it has another.
  const std::string path = fmt::format("{}/{}", directory_, kTaking);
  const auto about = guarded_about(std::move(describe));
  machine_.save(path, about, guard_.wrap([this, path, done = std::move(done)](const Result<void>& outcome) {
    if (!outcome.ok()) {
      saving_ = false;
      return done(outcome.error());
    }
    name_saved(path, done);
  }));
}

std::function<std::string()> SnapshotFiles::guarded_about(std::function<SnapshotMeta()> describe) {
  return [this, life = guard_.watch(), describe = std::move(describe)]() -> std::string {
    if (life.expired()) return {};
    saving_as_ = describe();
    return encode_meta(saving_as_);
  };
}

void SnapshotFiles::name_saved(const std::string& path,
                               const std::function<void(Result<SnapshotMeta>)>& done) {
  const auto file = world_.disk.open_file(path);
  if (!file.ok()) {
    saving_ = false;
    return done(file.error());
  }
  SnapshotMeta meta = saving_as_;
  meta.bytes = (*file)->size();
  give_name(path, meta, [this, meta, done](const Result<void>& outcome) {
    saving_ = false;
    if (!outcome.ok()) return done(outcome.error());
    add(meta);
    // Nobody will send the rest of one that holds no more.
    if (incoming_ && !storing_ && incoming_->snapshot.position.index <= meta.position.index) drop_incoming();
    remove_unneeded();
    done(meta);
  });
}

void SnapshotFiles::add(const SnapshotMeta& snapshot) {
  files_.push_back(snapshot);
  std::stable_sort(files_.begin(), files_.end(), [](const SnapshotMeta& a, const SnapshotMeta& b) {
    return a.position.index < b.position.index;
  });
}

void SnapshotFiles::remove_unneeded() {
  if (files_.empty()) return;
  std::erase_if(files_, [this, newest = files_.back().id](const SnapshotMeta& meta) {
    const bool is_pinned =
        std::any_of(pins_.begin(), pins_.end(), [&](const auto& pin) { return pin.second.id == meta.id; });
    if (is_pinned || meta.id == newest) return false;
    remove(path_of(meta));
    return true;
  });
}

void SnapshotFiles::unpin(raft::ReplicaId to) {
  if (pins_.erase(to) != 0) remove_unneeded();
}

std::optional<raft::LogIndex> SnapshotFiles::oldest_pinned() const {
  std::optional<raft::LogIndex> oldest;
  for (const auto& [to, meta] : pins_) {
    if (!oldest || meta.position.index < *oldest) oldest = meta.position.index;
  }
  return oldest;
}

void SnapshotFiles::read_chunk(const SnapshotMeta& snapshot, std::uint64_t offset, std::size_t bytes_max,
                               std::function<void(raft::Payload)> done) {
  const auto on_read = guard_.wrap([done = std::move(done)](Result<std::string> bytes) {
    if (!bytes.ok()) log::warn("cannot send a snapshot: {}", bytes.error().message);
    done(bytes.ok() ? raft::make_payload(std::move(*bytes)) : nullptr);
  });
  if (snapshot.bytes >= limits::kSlicedSnapshotBytesMin)
    return disk_share_->read(path_of(snapshot), offset, bytes_max, on_read);
  world_.disk.read_range(path_of(snapshot), offset, bytes_max, on_read);
}

// --- of a replica that differs ---

void SnapshotFiles::save_aside(std::function<SnapshotMeta()> describe,
                               std::function<void(Result<std::string>)> done) {
  INVARIANT(!saving_);
  saving_ = true;
  std::string path = directory_ + "/differed.rh";
  if (world_.disk.file_exists(path)) path = directory_ + "/differed-again.rh";
  machine_.save(path, guarded_about(std::move(describe)),
                guard_.wrap([this, path, done = std::move(done)](const Result<void>& outcome) {
                  saving_ = false;
                  done(outcome.ok() ? Result<std::string>(path) : outcome.error());
                }));
}

std::string SnapshotFiles::refill_path() const {
  return fmt::format("{}/{}.refill", directory_, kTaking);
}

void SnapshotFiles::adopt_refill(const SnapshotMeta& snapshot, DiskDone done) {
  if (const Result<void> good = verify(refill_path(), snapshot, /*all=*/true); !good) return done(good);
  give_name(refill_path(), snapshot, [this, snapshot, done = std::move(done)](const Result<void>& renamed) {
    if (renamed.ok()) {
      add(snapshot);
      remove_unneeded();
    }
    done(renamed);
  });
}

// --- one that comes in ---

void SnapshotFiles::store_chunk(const raft::StoreChunk& chunk,
                                std::function<void(Result<std::uint64_t>)> done) {
  storing_ = true;
  done = [this, done = std::move(done)](Result<std::uint64_t> stored) {
    storing_ = false;
    done(std::move(stored));
  };
  const bool is_known = incoming_ && incoming_->snapshot.id == chunk.snapshot.id;
  if (!is_known || chunk.offset == 0) return begin_incoming(chunk, done);
  if (incoming_->file == nullptr) return open_incoming(chunk, std::move(done));
  write_incoming(chunk, std::move(done));
}

void SnapshotFiles::begin_incoming(const raft::StoreChunk& chunk,
                                   const std::function<void(Result<std::uint64_t>)>& done) {
  // The same one again is written over.
  if (incoming_ && incoming_->snapshot.id != chunk.snapshot.id) drop_incoming();
  const std::string path = incoming_path(chunk.snapshot.id, "meta");
  const auto fail = [done](const Error& error) { done(error); };
  world_.disk.create_file(
      path, guard_.wrap([this, chunk, done, fail](Result<std::unique_ptr<WritableFile>> created) {
        if (!created.ok()) return fail(created.error());
        meta_file_ = std::move(*created);
        meta_file_->write_synced(0, SharedBytes(encode_meta(chunk.snapshot)),
                                 guard_.wrap([this, chunk, done, fail](const Result<void>& written) {
                                   meta_file_.reset();
                                   if (!written.ok()) return fail(written.error());
                                   create_incoming(chunk, done);
                                 }));
      }));
}

void SnapshotFiles::create_incoming(const raft::StoreChunk& chunk,
                                    const std::function<void(Result<std::uint64_t>)>& done) {
  world_.disk.create_file(
      incoming_path(chunk.snapshot.id, "rh"),
      guard_.wrap([this, chunk, done](Result<std::unique_ptr<WritableFile>> created) {
        if (!created.ok()) return done(created.error());
        incoming_ = Incoming{chunk.snapshot, std::move(*created), machine_.begin_check(chunk.snapshot.bytes)};
        world_.disk.sync_directory(directory_, guard_.wrap([this, chunk, done](const Result<void>& synced) {
          if (!synced.ok()) return done(synced.error());
          write_incoming(chunk, done);
        }));
      }));
}

void SnapshotFiles::open_incoming(const raft::StoreChunk& chunk,
                                  std::function<void(Result<std::uint64_t>)> done) {
  world_.disk.open_for_update(
      incoming_path(chunk.snapshot.id, "rh"),
      guard_.wrap([this, chunk, done = std::move(done)](Result<std::unique_ptr<WritableFile>> opened) {
        if (!opened.ok()) return done(opened.error());
        incoming_->file = std::move(*opened);
        write_incoming(chunk, done);
      }));
}

void SnapshotFiles::write_incoming(const raft::StoreChunk& chunk,
                                   std::function<void(Result<std::uint64_t>)> done) {
  const std::uint64_t end = chunk.offset + chunk.data->size();
  incoming_->file->write_synced(chunk.offset, SharedBytes(chunk.data, *chunk.data),
                                guard_.wrap([end, done = std::move(done)](const Result<void>& written) {
                                  if (!written.ok()) return done(written.error());
                                  done(end);
                                }));
  if (incoming_->check && chunk.offset == incoming_->checked) check_incoming(*chunk.data);
}

void SnapshotFiles::check_incoming(std::string_view bytes) {
  incoming_->checked += bytes.size();
  if (incoming_->verdict) incoming_->verdict = incoming_->check(bytes);
}

// What arrived before a restart has to be read from the file, and so has all that follows it.
void SnapshotFiles::check_rest(const InstallDone& done) {
  storing_ = true;
  const auto on_read = [this, done](const Result<std::string>& bytes) {
    storing_ = false;
    if (bytes && !bytes->empty()) {
      check_incoming(*bytes);
    } else {
      incoming_->verdict = bytes ? Error{"the file ends too early"} : bytes.error();
    }
    const SnapshotMeta snapshot = incoming_->snapshot;
    install(snapshot, done);
  };
  world_.disk.read_range(incoming_path(incoming_->snapshot.id, "rh"), incoming_->checked, chunk_bytes_,
                         guard_.wrap(on_read));
  on_install_progress(incoming_->checked);
}

void SnapshotFiles::drop_incoming() {
  const Id128 id = incoming_->snapshot.id;
  incoming_.reset();
  remove(incoming_path(id, "meta"));
  remove(incoming_path(id, "rh"));
}

Result<void> SnapshotFiles::verify(const std::string& path, const SnapshotMeta& announced, bool all) {
  const auto meta = read_meta(path, all);
  if (!meta.ok()) return meta.error();
  if (meta->id != announced.id || meta->position != announced.position || meta->bytes != announced.bytes)
    return Error{path + " is not the snapshot that the leader announced"};
  return {};
}

void SnapshotFiles::install(const SnapshotMeta& snapshot, std::function<void(const Installed&)> done) {
  INVARIANT(incoming_ && incoming_->snapshot.id == snapshot.id);
  const std::string path = incoming_path(snapshot.id, "rh");
  incoming_->file.reset();
  const bool has_check = incoming_->check != nullptr;
  if (has_check && incoming_->verdict && incoming_->checked < snapshot.bytes) return check_rest(done);
  const Result<void> good =
      incoming_->verdict ? verify(path, snapshot, /*all=*/!has_check) : incoming_->verdict;
  if (!good) {
    drop_incoming();
    // From a later turn, like the rest.
    world_.scheduler.post(guard_.wrap([good, done] { done({false, good.error().message}); }));
    return;
  }
  give_name(path, snapshot, [this, snapshot, done = std::move(done)](const Result<void>& renamed) {
    if (!renamed.ok()) {
      drop_incoming();
      return done({false, renamed.error().message});
    }
    load(snapshot, done);
  });
}

void SnapshotFiles::load(const SnapshotMeta& snapshot, const std::function<void(const Installed&)>& done) {
  remove(incoming_path(snapshot.id, "meta"));
  incoming_.reset();
  add(snapshot);
  before_load(snapshot);
  load_ = machine_.begin_load(path_of(snapshot));
  load_slice(done);
}

void SnapshotFiles::load_slice(const InstallDone& done) {
  const MonoTime end = world_.clock.tick() + limits::kSnapshotLoadSliceTime;
  auto offset = load_();
  while (offset && offset->has_value() && world_.clock.tick() < end) offset = load_();
  if (offset && offset->has_value()) {
    world_.scheduler.post(guard_.wrap([this, done] { load_slice(done); }));
    return on_install_progress(**offset);
  }
  load_ = nullptr;
  if (!offset) return done({true, offset.error().message});
  remove_unneeded();
  done({});
}

}  // namespace ringhold::raft_io
