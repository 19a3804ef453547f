// TextTable: formats text in aligned columns. Cells may contain UTF-8, and may be coloured.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace ringhold::client {

enum class Colour : std::uint8_t { kNone, kGreen, kYellow, kRed, kCyan, kDim, kBold };

// Returns `text` wrapped in the terminal's escape codes for `colour`.
std::string coloured(std::string_view text, Colour colour);

// Returns the part of a line that fits into `columns`. Colour codes take no columns.
std::string cut_coloured(std::string_view line, int columns);

struct Cell {
  std::string text;
  Colour colour = Colour::kNone;
};

struct Column {
  std::string title;
  bool right = false;  // If true, the column is right-aligned.
};

class TextTable {
 public:
  explicit TextTable(std::vector<Column> columns) : columns_(std::move(columns)) {}

  // Missing cells at the end are empty. Precondition: the row has no more cells than the table has columns.
  void add(std::vector<Cell> row);
  int columns() const;  // Returns the table's width in terminal columns.
  // Returns all lines. Each ends with a newline and has no trailing spaces.
  std::string render(bool colours) const;

 private:
  std::vector<std::size_t> widths() const;

  std::vector<Column> columns_;
  std::vector<std::vector<Cell>> rows_;
};

}  // namespace ringhold::client
