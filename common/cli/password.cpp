#include "common/cli/password.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <span>

#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/base/password_text.h"
#include "common/base/shell_word.h"
#include "common/base/text.h"
#include "common/base/text_file.h"
#include "common/base/utf8.h"

namespace ringhold {

namespace {

class Descriptor {
 public:
  explicit Descriptor(int fd) : fd_(fd) {}
  ~Descriptor() {
    if (fd_ >= 0) ::close(fd_);
  }
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  int get() const { return fd_; }
  bool ok() const { return fd_ >= 0; }

 private:
  int fd_;
};

// Reads up to the first newline or the end of the input.
Result<std::string> read_first_line(int fd) {
  std::string line;
  char byte = 0;
  while (line.size() < limits::kPasswordFileBytesMax) {
    const ssize_t got = ::read(fd, &byte, 1);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return Error{std::strerror(errno)};
    if (got == 0 || byte == '\n') break;
    line.push_back(byte);
  }
  if (!line.empty() && line.back() == '\r') line.pop_back();
  return line;
}

// Like read_first_line(), but converts the text to UTF-8 by its byte-order mark. It reads no byte beyond
// the line, because commands may follow in the same pipe.
Result<std::string> read_saved_line(int fd) {
  TextDecoder decoder;
  std::string text;
  Result<void> decoded;
  for (std::size_t bytes = 0; decoded && !text.ends_with('\n') && bytes < limits::kPasswordFileBytesMax;
       ++bytes) {
    char byte = 0;
    const ssize_t got = ::read(fd, &byte, 1);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return Error{std::strerror(errno)};
    decoded = got == 0 ? decoder.finish(text) : decoder.decode({&byte, 1}, text);
    if (got == 0) break;
  }
  if (!decoded) return decoded.error();
  text.resize(std::min(text.find_first_of("\r\n"), text.size()));
  if (text.find('\0') != std::string::npos)
    return Error{fmt::format("there is a zero byte in its first line: {}", kZeroByteCause)};
  if (!is_utf8(text)) {
    return Error{
        "its first line is not in UTF-8, and nothing says which code page it is in; save the file as UTF-8"};
  }
  return text;
}

// Turns off a terminal's echo for the lifetime of the object. If a signal arrives, echo is restored before
// the signal takes effect.
class HiddenTyping {
 public:
  HiddenTyping(int terminal, const termios& shown) : terminal_(terminal), shown_(shown) {
    current = this;
    struct sigaction action {};
    action.sa_handler = [](int signal) {
      current->restore();
      std::raise(signal);
    };
    for (std::size_t i = 0; i < kSignals.size(); ++i) sigaction(kSignals[i], nullptr, &before_[i]);
    for (std::size_t i = 0; i < kSignals.size(); ++i) {
      if (before_[i].sa_handler != SIG_IGN) sigaction(kSignals[i], &action, nullptr);
    }
    termios hidden = shown;
    hidden.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    tcsetattr(terminal_, TCSAFLUSH, &hidden);
  }
  ~HiddenTyping() {
    restore();
    current = nullptr;
  }
  HiddenTyping(const HiddenTyping&) = delete;
  HiddenTyping& operator=(const HiddenTyping&) = delete;

 private:
  static constexpr std::array<int, 4> kSignals = {SIGHUP, SIGINT, SIGQUIT, SIGTERM};
  static inline const HiddenTyping* current = nullptr;

  void restore() const {
    tcsetattr(terminal_, TCSAFLUSH, &shown_);
    for (std::size_t i = 0; i < kSignals.size(); ++i) sigaction(kSignals[i], &before_[i], nullptr);
  }

  int terminal_;
  termios shown_;
  std::array<struct sigaction, kSignals.size()> before_{};
};

}  // namespace

Result<std::string> read_password_file(const std::string& path) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.ok()) return Error{fmt::format("{}: {}", path, std::strerror(errno))};
  struct stat status {};
  if (fstat(file.get(), &status) != 0) return Error{fmt::format("{}: {}", path, std::strerror(errno))};
  if (S_ISREG(status.st_mode) && is_open_to_others(status.st_mode)) {
    return Error{fmt::format("{} can be read by others; run: chmod 600 {}", path, shell_word(path))};
  }
  auto line = read_saved_line(file.get());
  if (!line) return Error{fmt::format("{}: {}", path, line.error().message)};
  if (line->empty()) return Error{fmt::format("{}: there is no password in its first line", path)};
  // This file has no other way to write such a password. If the line is a mistake, the login fails.
  const std::string_view why =
      line->starts_with("# ") ? "looks like a comment" : why_password_is_doubtful(*line);
  if (!why.empty())
    log::warn("{}: line 1: the password {}; the whole line is sent as the password", path, why);
  return line;
}

void hide_passwords(int argc, char** argv) {
  std::size_t secret_words = 0;  // The number of following words that may be a password.
  for (char* const word : std::span(argv, static_cast<std::size_t>(argc))) {
    const std::string text = to_lower(word);
    const auto hide = [&](std::size_t from, std::size_t to) { std::fill(word + from, word + to, '*'); };
    const std::size_t scheme = text.find("://");
    const std::size_t at = text.rfind('@');
    if (secret_words > 0) {
      --secret_words;
      hide(0, text.size());
    }
    if (scheme != std::string::npos && at != std::string::npos && at > scheme) hide(scheme + 3, at);
    for (const std::string_view start : {"--pass=", "-a", ">", "<"}) {
      if (text.starts_with(start)) hide(start.size(), text.size());
    }
    // Short options may be joined, as in -ca.
    const bool ends_with_a = text.starts_with('-') && !text.starts_with("--") && text.ends_with('a');
    if (ends_with_a || text == "--pass" || text == "requirepass" || text == "masterauth")
      secret_words = std::max<std::size_t>(secret_words, 1);
    if (text == "auth" || text == "auth2") secret_words = 2;
  }
}

Result<std::string> prompt_password(const std::string& prompt) {
  const Descriptor terminal(::open("/dev/tty", O_RDWR | O_CLOEXEC));
  termios shown{};
  if (!terminal.ok() || tcgetattr(terminal.get(), &shown) != 0) {
    return Error{"there is no terminal to ask for the password on; give --password-file"};
  }
  const HiddenTyping hidden(terminal.get(), shown);
  (void)!::write(terminal.get(), prompt.data(), prompt.size());
  auto line = read_first_line(terminal.get());
  (void)!::write(terminal.get(), "\n", 1);
  return line;
}

}  // namespace ringhold
