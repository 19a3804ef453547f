// Splices: the changes that one command makes to a document. They are collected first, and then become one
// replacement of a range of its text. So a command changes all its matches or none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/json/budget.h"
#include "common/json/selection.h"

namespace ringhold::json {

// `added` takes the place of `removed` bytes at `at`.
struct Replacement {
  std::size_t at = 0;
  std::size_t removed = 0;
  std::string_view added;
};

class Splices {
 public:
  // Both must outlive it.
  Splices(std::string_view document, Budget& budget) : document_(document), budget_(budget) {}

  // Offsets are those of the unchanged document. `added` must outlive this object, and is not copied. A
  // splice is dropped if another one removes its place, or has the same place.
  void replace(std::size_t at, std::size_t end, std::string_view added);
  void replace(const Match& value, std::string_view added) { replace(value.at, value.end, added); }
  // The same with bytes that are copied.
  void replace_by_copy(std::size_t at, std::size_t end, std::string_view added);
  // Removes values with their names and commas, and returns how many are not within others. Precondition:
  // none is the root.
  std::size_t remove(Matches values);

  bool empty() const { return splices_.empty(); }
  // Returns the size that the document will have. Nothing may be added afterwards.
  std::uint64_t finish();
  // Precondition: finish() was called, and there is a splice. The result is valid as long as this object.
  Replacement replacement();

 private:
  struct Splice {
    std::uint32_t at;
    std::uint32_t end;
    const char* bytes;   // null: they are in copies_
    std::size_t offset;  // there
    std::size_t size;
  };
  void add(const Splice& splice);
  std::string_view bytes_of(const Splice& splice) const {
    return {splice.bytes != nullptr ? splice.bytes : copies_.data() + splice.offset, splice.size};
  }

  std::string_view document_;
  Budget& budget_;
  std::vector<Splice> splices_;
  std::string copies_;
  std::string joined_;
  std::uint64_t size_ = 0;
};

}  // namespace ringhold::json
