// History: the lines that the user has typed, and the file that keeps them between runs.
//
// The file has mode 0600 and one line for each entry, newest last. Programs that run at the same time append
// to it, so they do not overwrite each other's entries.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

namespace ringhold::client {

class History {
 public:
  // If `file` is empty, or cannot be read or written, the history is kept only in memory.
  explicit History(std::string file);

  // Adds a line, unless it is empty, repeats the last line, or is too long. A line that could not be read
  // back correctly is not written to the file.
  void add(std::string_view line);

  std::size_t size() const { return lines_.size(); }
  const std::string& at(std::size_t index) const { return lines_[index]; }  // Index 0 is the oldest entry.

  // Returns the index of the newest entry below `before` that contains `text`, ignoring case.
  std::optional<std::size_t> search_back(std::string_view text, std::size_t before) const;
  // Returns the index of the oldest entry from `from` on that contains `text`, ignoring case.
  std::optional<std::size_t> search_forward(std::string_view text, std::size_t from) const;

 private:
  void load();
  void append_to_file(std::string_view line);
  void shorten_file();
  void drop_excess_lines();

  std::string file_;
  std::deque<std::string> lines_;
  std::size_t lines_in_file_ = 0;
};

}  // namespace ringhold::client
