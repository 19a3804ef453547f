#include "transfer/files/aof_files.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/checksum.h"
#include "transfer/files/rdb_records.h"

namespace ringhold::transfer {

namespace {

// Collects the warnings about an RDB instead of forwarding them, because the RDB may be read more or less
// often than its records are yielded.
class WarningCollector final : public ForwardingSink {
 public:
  WarningCollector(RecordSink& sink, std::set<std::string>& warnings)
      : ForwardingSink(sink), warnings_(warnings) {}
  void warn(std::string_view text) override { warnings_.emplace(text); }

 private:
  std::set<std::string>& warnings_;
};

bool begins_with_command(std::string_view bytes) {
  return bytes.starts_with('*') || bytes.starts_with('#');
}

}  // namespace

AofFiles::AofFiles(Disk& disk, FoundFiles found, Options options)
    : disk_(disk),
      files_(std::move(found.files)),
      options_(options),
      checksums_(files_.size()),
      warnings_(found.warnings.begin(), found.warnings.end()) {
  for (const RedisFile& file : files_) bytes_ += file.size;
}

Result<void> AofFiles::hold_open(std::size_t readings) {
  while (held_files_.size() < readings) {
    auto file = InputFile::open(disk_, files_.front().path, files_.front().size);
    if (!file) return file.error();
    held_files_.push_back(std::move(*file));
  }
  return {};
}

Result<std::unique_ptr<InputFile>> AofFiles::open(std::size_t index) {
  if (index > 0 || held_files_.empty()) return InputFile::open(disk_, files_[index].path, files_[index].size);
  std::unique_ptr<InputFile> file = std::move(held_files_.back());
  held_files_.pop_back();
  return file;
}

std::uint64_t AofFiles::fingerprint() const {
  std::uint64_t all = 0;
  for (const auto& one : checksums_) all = checksum(std::to_string(one.value_or(0)), all);
  return all;
}

Result<void> AofFiles::read(AofSink& sink, Part part, const OnProgress& on_progress) {
  std::uint64_t before = 0;
  for (std::size_t i = 0; i < files_.size(); before += files_[i++].size) {
    if (part == Part::kCommands && files_[i].is_only_rdb) continue;
    const auto file = open(i);
    if (!file) return file.error();
    InputFile& input = **file;
    const auto read_piece = [&] {
      on_progress(static_cast<double>(before + input.bytes_read()) /
                  static_cast<double>(std::max<std::uint64_t>(bytes_, 1)));
      return input.read();
    };
    if (Result<void> done = read_file(i, sink, read_piece); !done) return done;
    if (checksums_[i].value_or(input.checksum_so_far()) != input.checksum_so_far())
      return Error{
          fmt::format("{} has changed since it was first read; import a copy of it", files_[i].path)};
    checksums_[i] = input.checksum_so_far();
  }
  return {};
}

Result<void> AofFiles::read_file(std::size_t index, AofSink& sink, const ReadPiece& read_piece) {
  const RedisFile& file = files_[index];
  RdbSummary rdb;
  if (file.begins_with_rdb) {
    WarningCollector records(sink, warnings_);
    Result<RdbSummary> summary = read_rdb(read_piece, records, file.path + ": ");
    if (!summary) return summary.error();
    rdb = std::move(*summary);
    flavour_ = rdb.flavour;
  }
  if (rdb.rest.empty()) {
    Result<std::string> more = read_piece();
    if (!more) return more.error();
    rdb.rest = std::move(*more);
  }
  if (rdb.rest.empty()) return {};
  if (!file.is_append_only && !begins_with_command(rdb.rest)) {
    warnings_.insert(fmt::format("{}: the RDB ends at byte {}; what follows is ignored, as by Redis",
                                 file.path, rdb.bytes));
    return {};
  }
  if (file.is_only_rdb)
    return Error{
        fmt::format("{}: at byte {}: more follows the RDB; if that is an append-only file, give it a name "
                    "that ends in .aof",
                    file.path, rdb.bytes)};
  aof::Reader reader(rdb.bytes);
  reader.feed(rdb.rest);
  return read_commands(index, reader, sink, read_piece);
}

Result<void> AofFiles::read_commands(std::size_t index, aof::Reader& reader, AofSink& sink,
                                     const ReadPiece& read_piece) {
  const std::string& path = files_[index].path;
  AofCommands commands(sink, options_.now, warnings_);
  while (true) {
    const Result<bool> has_command = reader.next();
    if (!has_command)
      return Error{
          fmt::format("{}: {}; the file is damaged: get another copy, or cut it off there with "
                      "`redis-check-aof --fix`",
                      path, has_command.error().message)};
    if (*has_command) {
      if (index + 1 == files_.size() && reader.offset() == unfinished_transaction_offset_) return {};
      if (const Result<void> taken = commands.take(reader.words(), reader.offset()); !taken)
        return Error{fmt::format("{}: at byte {}: {}", path, reader.offset(), taken.error().message)};
      continue;
    }
    const Result<std::string> more = read_piece();
    if (!more) return more.error();
    if (more->empty()) return check_end(index, reader, commands.open_transaction());
    reader.feed(*more);
  }
}

Result<void> AofFiles::check_end(std::size_t index, const aof::Reader& reader,
                                 std::optional<std::uint64_t> transaction) {
  const bool is_cut = reader.unfinished_bytes() > 0;
  if (!is_cut && !transaction) return {};
  const std::uint64_t end = transaction.value_or(reader.offset());
  const std::string what = fmt::format("{}: at byte {}: the file ends in the middle of a {}",
                                       files_[index].path, end, transaction ? "transaction" : "command");
  if (index + 1 < files_.size()) return Error{what + ", though other files follow it; get another copy"};
  if (is_cut && !options_.allows_cut_end)
    return Error{what +
                 "; if Redis has crashed or is still writing it, --allow-cut-end imports all before that"};
  warnings_.insert(fmt::format("{}; its last {} bytes are left out", what,
                               reader.offset() + reader.unfinished_bytes() - end));
  if (!transaction) return {};
  has_new_end_ = !unfinished_transaction_offset_.has_value();
  unfinished_transaction_offset_ = end;
  return Error{what};
}

}  // namespace ringhold::transfer
