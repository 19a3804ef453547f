#include "client/editor/history.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <string>

#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/base/text.h"
#include "common/base/text_file.h"
#include "common/disk/file_access.h"

namespace ringhold::client {

namespace {

constexpr mode_t kOwnerOnly = S_IRUSR | S_IWUSR;

class File {
 public:
  File(const std::string& path, int flags) : fd_(::open(path.c_str(), flags | O_CLOEXEC, kOwnerOnly)) {
    struct stat status {};
    if (fd_ < 0) return;
    // Only a regular file can hold the history. If other users can access the file, tighten its mode.
    if (fstat(fd_, &status) != 0 || !S_ISREG(status.st_mode) ||
        ((status.st_mode & S_IRWXO) != 0 && fchmod(fd_, kOwnerOnly) != 0))
      close();
  }
  ~File() { close(); }
  File(const File&) = delete;
  File& operator=(const File&) = delete;
  bool ok() const { return fd_ >= 0; }

  // Returns the complete lines within the last `bytes_max` bytes.
  std::string read_end(std::size_t bytes_max) {
    const off_t size = lseek(fd_, 0, SEEK_END);
    const off_t begin = size > static_cast<off_t>(bytes_max) ? size - static_cast<off_t>(bytes_max) : 0;
    lseek(fd_, begin, SEEK_SET);
    std::string content(static_cast<std::size_t>(size - begin), '\0');
    std::size_t got = 0;
    while (got < content.size()) {
      const ssize_t now = ::read(fd_, content.data() + got, content.size() - got);
      if (now < 0 && errno == EINTR) continue;
      if (now <= 0) break;
      got += static_cast<std::size_t>(now);
    }
    content.resize(got);
    if (begin > 0) content.erase(0, content.find('\n') + 1);  // Drop the partial first line.
    return content;
  }
  bool write(std::string_view bytes) {
    while (!bytes.empty()) {
      const ssize_t now = ::write(fd_, bytes.data(), bytes.size());
      if (now < 0 && errno == EINTR) continue;
      if (now <= 0) return false;
      bytes.remove_prefix(static_cast<std::size_t>(now));
    }
    return true;
  }

 private:
  void close() {
    if (fd_ >= 0) ::close(fd_);
    fd_ = -1;
  }
  int fd_;
};

// Returns false for a line with a carriage return, a zero byte or a byte-order mark, which would be read back
// differently or corrupt other lines.
bool can_be_saved(std::string_view line) {
  const std::string written = std::string(line) + '\n';
  const Result<TextFile> again = read_text(written);
  return again && again->text == written;
}

bool contains(std::string_view line, std::string_view text) {
  return to_lower(line).find(to_lower(text)) != std::string::npos;
}

}  // namespace

History::History(std::string file) : file_(std::move(file)) {
  if (!file_.empty()) load();
}

void History::add(std::string_view line) {
  if (line.empty() || line.size() > limits::kHistoryLineBytesMax) return;
  if (line.find('\n') != std::string_view::npos) return;
  if (!lines_.empty() && lines_.back() == line) return;
  lines_.emplace_back(line);
  drop_excess_lines();
  if (file_.empty() || !can_be_saved(line)) return;
  append_to_file(line);
  if (lines_in_file_ > 2 * limits::kHistoryLinesMax) shorten_file();
}

std::optional<std::size_t> History::search_back(std::string_view text, std::size_t before) const {
  for (std::size_t i = std::min(before, lines_.size()); i-- > 0;) {
    if (contains(lines_[i], text)) return i;
  }
  return std::nullopt;
}

std::optional<std::size_t> History::search_forward(std::string_view text, std::size_t from) const {
  for (std::size_t i = from; i < lines_.size(); ++i) {
    if (contains(lines_[i], text)) return i;
  }
  return std::nullopt;
}

void History::drop_excess_lines() {
  while (lines_.size() > limits::kHistoryLinesMax) lines_.pop_front();
}

void History::load() {
  File file(file_, O_RDWR);
  if (!file.ok()) return;
  const std::string content = file.read_end(limits::kHistoryFileBytesMax);
  // An editor may have saved the file in another encoding. New lines are appended in UTF-8, so the file is
  // then rewritten.
  const auto text = read_text(content);
  const bool is_utf16 = text && text->form.encoding != TextEncoding::kUtf8;
  std::string_view rest = text ? text->text : content;
  while (!rest.empty()) {
    const std::string_view line = take_line(rest);
    if (!line.empty() && line.size() <= limits::kHistoryLineBytesMax) lines_.emplace_back(line);
    ++lines_in_file_;
    drop_excess_lines();
  }
  if (is_utf16 || lines_in_file_ > 2 * limits::kHistoryLinesMax) shorten_file();
}

void History::append_to_file(std::string_view line) {
  File file(file_, O_WRONLY | O_APPEND | O_CREAT);
  if (file.ok() && file.write(std::string(line) + '\n')) {
    ++lines_in_file_;
  } else {
    log::debug("cannot write the history to {}", file_);
  }
}

// Writes a temporary file and renames it, so that a crash leaves either the old or the new history.
void History::shorten_file() {
  const std::string target = follow_links(file_);
  const std::string aside = target + ".new";
  std::string content;
  for (const std::string& line : lines_) {
    if (can_be_saved(line)) content += line + '\n';
  }
  {
    File file(aside, O_WRONLY | O_CREAT | O_TRUNC);
    if (!file.ok() || !file.write(content)) {
      ::unlink(aside.c_str());
      return;
    }
  }
  copy_access(target, aside);
  if (std::rename(aside.c_str(), target.c_str()) == 0) lines_in_file_ = lines_.size();
}

}  // namespace ringhold::client
