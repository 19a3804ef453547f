#include "transfer/files/input_file.h"

#include <fmt/format.h>
#include <zlib.h>

#include <algorithm>

#include "common/base/checksum.h"

namespace ringhold::transfer {

struct InputFile::Gzip {
  // Adding 16 to the window's bits selects the gzip format.
  Gzip() { INVARIANT(inflateInit2(&stream, MAX_WBITS + 16) == Z_OK); }
  ~Gzip() { inflateEnd(&stream); }
  Gzip(const Gzip&) = delete;
  Gzip& operator=(const Gzip&) = delete;

  void set_input(std::string bytes) {
    input = std::move(bytes);
    stream.next_in = reinterpret_cast<Bytef*>(input.data());
    stream.avail_in = static_cast<uInt>(input.size());
  }

  z_stream stream{};
  std::string input;
  bool is_between_members = false;  // A gzip file may consist of several concatenated members.
};

Result<std::unique_ptr<InputFile>> InputFile::open(Disk& disk, const std::string& path,
                                                   std::uint64_t bytes_max) {
  Result<std::unique_ptr<ReadableFile>> file = disk.open_file(path);
  if (!file) return file.error();
  return std::make_unique<InputFile>(path, std::move(*file), bytes_max);
}

InputFile::InputFile(std::string path, std::unique_ptr<ReadableFile> file, std::uint64_t bytes_max)
    : path_(std::move(path)), file_(std::move(file)), size_(std::min(file_->size(), bytes_max)) {}

InputFile::~InputFile() = default;

Result<std::string> InputFile::read() {
  if (gzip_ != nullptr) return unpack();
  const bool is_first = bytes_read_ == 0;
  Result<std::string> bytes = read_stored();
  if (!bytes || !is_first || !bytes->starts_with("\x1F\x8B")) return bytes;
  gzip_ = std::make_unique<Gzip>();
  gzip_->set_input(std::move(*bytes));
  return unpack();
}

Result<std::string> InputFile::read_stored() {
  const std::size_t wanted = std::min<std::uint64_t>(kInputPieceBytes, size_ - bytes_read_);
  if (wanted == 0) return std::string();
  Result<std::string> bytes = file_->read(wanted);
  if (!bytes) return bytes;
  if (bytes->size() < wanted)
    return Error{fmt::format("{}: the file has shrunk while it was read; import a copy of it", path_)};
  bytes_read_ += wanted;
  checksum_ = checksum(*bytes, checksum_);
  return bytes;
}

// Makes more compressed input available. Returns false at the end of the file.
Result<bool> InputFile::refill() {
  z_stream& stream = gzip_->stream;
  while (true) {
    // Tapes and block devices pad a file with zeros.
    for (; gzip_->is_between_members && stream.avail_in > 0 && *stream.next_in == 0; --stream.avail_in)
      ++stream.next_in;
    if (stream.avail_in > 0) return true;
    Result<std::string> bytes = read_stored();
    if (!bytes) return bytes.error();
    if (bytes->empty()) return false;
    gzip_->set_input(std::move(*bytes));
  }
}

Result<std::string> InputFile::unpack() {
  z_stream& stream = gzip_->stream;
  std::string out(kInputPieceBytes, '\0');
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  while (stream.avail_out > 0) {
    const Result<bool> has_more = refill();
    if (!has_more) return has_more.error();
    if (!*has_more && gzip_->is_between_members) break;
    if (std::exchange(gzip_->is_between_members, false)) inflateReset(&stream);
    const int status = inflate(&stream, Z_NO_FLUSH);
    gzip_->is_between_members = status == Z_STREAM_END;
    if (status == Z_OK || status == Z_STREAM_END) continue;
    const std::string cause =
        status == Z_BUF_ERROR
            ? "is cut off"
            : fmt::format("is damaged ({})", stream.msg != nullptr ? stream.msg : zError(status));
    return Error{fmt::format("{}: at byte {}: the gzip stream {}; get another copy of the file", path_,
                             bytes_read_ - stream.avail_in, cause)};
  }
  out.erase(out.size() - stream.avail_out);
  return out;
}

}  // namespace ringhold::transfer
