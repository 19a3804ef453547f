// CacheSavepoint lets a cache roll back one transaction or script. It saves nothing before the first write.
//
// If saving becomes too expensive, before_write() gives up and returns false: see commands/runs_to_end.h.
//
// The ScriptEngine owns it while the command runs. A durable shard rolls back with BatchUndo instead.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "dataserver/backup/key_undo.h"
#include "dataserver/commands/command_writes.h"

namespace ringhold {

class CacheSavepoint final : public Savepoint, private KeyObserver {
 public:
  // `context` is that of the whole transaction or script.
  explicit CacheSavepoint(const CommandContext& context)
      : store_(context.store),
        changed_(context.changed),
        now_(context.now),
        memory_ceiling_(context.bounds.memory_ceiling) {}
  ~CacheSavepoint() override { stop_saving(); }
  CacheSavepoint(const CacheSavepoint&) = delete;
  CacheSavepoint& operator=(const CacheSavepoint&) = delete;

  bool before_write(const CommandRow& row, std::span<const std::string_view> args) override;
  void flush(DatabaseSet databases) override;
  // Exactly one of these two must be called when the command has ended.
  void commit();
  void roll_back();

 private:
  // The part of a long string that one command has overwritten, and the string's expiry time.
  struct Patch {
    NamedKey key;
    std::size_t size = 0;  // The size of the whole string before the command.
    std::size_t first = 0;
    std::string bytes;
    UnixMs deadline = kNoDeadline;
  };

  void begin();
  void stop_saving();
  // Saves only the bytes that the command will overwrite, and returns true, if that is cheaper than a copy.
  bool save_patch(const CommandRow& row, std::span<const std::string_view> args);
  void restore_patch(const Patch& patch);
  void before_change(const HashedKey& key) override;
  void before_flush(std::uint32_t first, std::uint32_t end) override;
  void before_drop(Slot slot) override { before_flush(slot.value, slot.value + 1U); }

  Store& store_;
  ChangedKeys* changed_;  // May be null.
  UnixMs now_;
  std::uint64_t memory_ceiling_;
  std::optional<KeyUndo> keys_;  // Set from the first write on, until saving stops.
  std::vector<Patch> patches_;
  std::size_t patch_bytes_ = 0;
  bool is_patching_ = false;  // True if the current write has a Patch.
  std::size_t events_before_ = 0;
  DatabaseSet flushed_;
};

}  // namespace ringhold
