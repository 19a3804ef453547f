#include "transfer/files/partition_file.h"

#include <fmt/format.h>

#include <cstring>
#include <limits>

#include "common/base/checksum.h"
#include "common/formats/aof_reader.h"
#include "transfer/files/input_file.h"

namespace ringhold::transfer {

struct PartitionFile::Head {
  // The kind of an entry in the file. It decides which words follow the entry's header: the key and its
  // items, the library's code, the key and the reason why it is incompatible, or the command.
  enum class Kind : std::uint8_t { kRecord, kLibrary, kIncompatibleKey, kCommand };

  UnixMs deadline = 0;
  SourceDatabase database = 0;
  std::uint32_t idle_s = 0;
  Kind kind = Kind::kCommand;
  std::uint8_t type_or_reason = 0;
  std::uint8_t is_first = 0;
  std::uint8_t is_last = 0;

  static constexpr std::size_t kBytes = 20;  // The size without trailing padding.
};

Result<std::unique_ptr<PartitionFile>> PartitionFile::create(Tasks& tasks, const std::string& path) {
  auto file = tasks.await<Result<std::unique_ptr<WritableFile>>>(
      [&](auto done) { tasks.world().disk.create_file(path, done); });
  if (!file) return file.error();
  return std::make_unique<PartitionFile>(tasks, path, std::move(*file));
}

PartitionFile::PartitionFile(Tasks& tasks, std::string path, std::unique_ptr<WritableFile> file)
    : tasks_(tasks), path_(std::move(path)), file_(std::move(file)) {}

PartitionFile::~PartitionFile() {
  file_.reset();
  tasks_.world().disk.remove_file(path_, [](const Result<void>&) {});
}

Result<void> PartitionFile::take(const Record& record) {
  const Head head{.deadline = record.deadline,
                  .database = record.database,
                  .idle_s = record.idle_s,
                  .kind = Head::Kind::kRecord,
                  .type_or_reason = record.form().byte(),
                  .is_first = static_cast<std::uint8_t>(record.is_first),
                  .is_last = static_cast<std::uint8_t>(record.is_last)};
  return write(head, {&record.key, 1}, record.items);
}

Result<void> PartitionFile::take_library(std::string_view code) {
  return write({.kind = Head::Kind::kLibrary}, {&code, 1}, {});
}

Result<void> PartitionFile::take_incompatible(SourceDatabase database, std::string_view key,
                                              const Incompatibility& cause) {
  const Head head{.database = database,
                  .kind = Head::Kind::kIncompatibleKey,
                  .type_or_reason = static_cast<std::uint8_t>(cause.reason)};
  const std::string_view texts[] = {cause.detail, cause.foreign_type};
  return write(head, {&key, 1}, texts);
}

Result<void> PartitionFile::take_command(SourceDatabase database, CommandWords words) {
  return write({.database = database}, words, {});
}

Result<void> PartitionFile::write(const Head& head, CommandWords first, CommandWords rest) {
  words_.assign(1, {reinterpret_cast<const char*>(&head), Head::kBytes});
  words_.insert(words_.end(), first.begin(), first.end());
  words_.insert(words_.end(), rest.begin(), rest.end());
  aof::append_command(unwritten_, words_);
  if (unwritten_.size() < kInputPieceBytes) return {};
  while (unwritten_.size() >= kInputPieceBytes) {
    if (Result<void> written = write_piece(); !written) return written;
  }
  // Shrink the buffers. Otherwise each partition would keep the memory for its largest command.
  words_ = std::vector<std::string_view>();
  if (unwritten_.capacity() > 4 * kInputPieceBytes) {
    ByteBuffer smaller;
    smaller.append(unwritten_.view());
    unwritten_ = std::move(smaller);
  }
  return {};
}

// Writes pieces of the same size as InputFile reads, so that the checksums agree.
Result<void> PartitionFile::write_piece() {
  std::string piece(unwritten_.view().substr(0, kInputPieceBytes));
  unwritten_.consume(piece.size());
  bytes_ += piece.size();
  checksum_ = checksum(piece, checksum_);
  const auto written = tasks_.await<Result<void>>([&](auto done) { file_->append(std::move(piece), done); });
  if (!written) return Error{written.error().message + "; --work-dir can name a directory with more room"};
  return {};
}

Result<void> PartitionFile::finish() {
  Result<void> outcome = unwritten_.empty() ? Result<void>() : write_piece();
  if (outcome) outcome = tasks_.await<Result<void>>([this](auto done) { file_->sync(done); });
  file_.reset();
  unwritten_ = ByteBuffer();
  return outcome;
}

Error PartitionFile::file_changed_error() const {
  return {fmt::format("{} is not as it was written; give each import a --work-dir of its own", path_)};
}

Result<void> PartitionFile::read(AofSink& sink, Part /*part*/, const OnProgress& on_progress) {
  const auto file = InputFile::open(tasks_.world().disk, path_);
  if (!file) return file.error();
  aof::Reader reader(0, {.word_bytes_max = bytes_, .command_bytes_max = bytes_});
  while (true) {
    const Result<bool> has_command = reader.next();
    if (!has_command) return file_changed_error();
    if (*has_command) {
      if (Result<void> taken = deliver(reader.words(), sink); !taken) return taken;
      continue;
    }
    const Result<std::string> more = (*file)->read();
    if (!more) return more.error();
    if (more->empty()) return (*file)->checksum_so_far() == checksum_ ? Result<void>() : file_changed_error();
    reader.feed(*more);
    on_progress(static_cast<double>((*file)->bytes_read()) / static_cast<double>((*file)->size()));
  }
}

Result<void> PartitionFile::deliver(CommandWords words, AofSink& sink) const {
  if (words.size() < 2 || words[0].size() != Head::kBytes) return file_changed_error();
  Head head;
  std::memcpy(static_cast<void*>(&head), words[0].data(), Head::kBytes);
  switch (head.kind) {
    case Head::Kind::kRecord:
      return sink.take({.database = head.database,
                        .key = words[1],
                        .type = ItemForm::of_byte(head.type_or_reason).type,
                        .deadline = head.deadline,
                        .idle_s = head.idle_s,
                        .items = words.subspan(2),
                        .is_first = head.is_first != 0,
                        .is_last = head.is_last != 0,
                        .has_field_deadlines = ItemForm::of_byte(head.type_or_reason).has_field_deadlines});
    case Head::Kind::kLibrary:
      return sink.take_library(words[1]);
    case Head::Kind::kIncompatibleKey:
      if (words.size() != 4) return file_changed_error();
      return sink.take_incompatible(head.database, words[1],
                                    {static_cast<IncompatibilityKind>(head.type_or_reason),
                                     std::string(words[2]), std::string(words[3])});
    case Head::Kind::kCommand:
      return sink.take_command(head.database, words.subspan(1));
  }
  return file_changed_error();
}

}  // namespace ringhold::transfer
