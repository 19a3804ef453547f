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

// Replaces `removed` bytes at offset `at` with `added`.
struct Replacement {
  std::size_t at = 0;
  std::size_t removed = 0;
  std::string_view added;
};

class Splices {
 public:
  // `document` and `budget` must outlive this object.
  Splices(std::string_view document, Budget& budget) : document_(document), budget_(budget) {}

  // Replaces the bytes from `at` to `end`, which are offsets in the unchanged document. `added` is not
  // copied, and must outlive this object. A splice is dropped if it lies inside another splice or begins at
  // the same offset.
  void replace(std::size_t at, std::size_t end, std::string_view added);
  void replace(const Match& value, std::string_view added) { replace(value.at, value.end, added); }
  // Like replace(), but copies `added`.
  void replace_by_copy(std::size_t at, std::size_t end, std::string_view added);
  // Removes values together with their names and commas. Returns the number of removed values, not counting
  // those that are nested in other removed values. If the first value is the root, nothing is removed.
  std::size_t remove(Matches values);

  bool empty() const { return splices_.empty(); }
  // Returns the size that the document will have. No splice may be added afterwards.
  std::uint64_t finish();
  // Returns the combined replacement, which is valid as long as this object. Precondition: finish() was
  // called, and empty() is false.
  Replacement replacement();

 private:
  struct Splice {
    std::uint32_t at;
    std::uint32_t end;
    const char* bytes;   // Null if the bytes are in copied_bytes_.
    std::size_t offset;  // The position of the bytes in copied_bytes_.
    std::size_t size;
  };
  void add(const Splice& splice);
  std::string_view bytes_of(const Splice& splice) const {
    return {splice.bytes != nullptr ? splice.bytes : copied_bytes_.data() + splice.offset, splice.size};
  }

  std::string_view document_;
  Budget& budget_;
  std::vector<Splice> splices_;
  std::string copied_bytes_;
  std::string joined_replacement_;
  std::uint64_t final_size_ = 0;
};

}  // namespace ringhold::json
