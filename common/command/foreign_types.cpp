#include "common/command/foreign_types.h"

#include <algorithm>

#include "common/base/linear_search.h"
#include "common/base/text.h"

namespace ringhold {

namespace {

// If several entries match a command, the first entry wins.
constexpr ForeignType kForeignTypes[] = {
    {"an array", "arrays", "",
     "arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget armset "
     "arnext arop arring arscan arseek arset"},
    {"a dictionary of suggestions", "dictionaries of suggestions", "trietype0",
     "ft.sugadd ft.sugdel ft.sugget ft.suglen"},
    {"a search index", "search indexes", "ft_index0 Vk-Search", "ft. _ft."},
    {"a Bloom filter", "Bloom filters", "MBbloom-- bloomfltr", "bf."},
    {"a cuckoo filter", "cuckoo filters", "MBbloomCF", "cf."},
    {"a count-min sketch", "count-min sketches", "CMSk-TYPE", "cms."},
    {"a top-k list", "top-k lists", "TopK-TYPE", "topk."},
    {"a t-digest", "t-digests", "TDIS-TYPE", "tdigest."},
    {"a time series", "time series", "TSDB-TYPE", "ts."},
    {"a vector set", "vector sets", "vectorset",
     "vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr vsim"},
};

template <typename Fits>
const ForeignType* first_foreign_type(Fits&& fits) {
  return find_where(kForeignTypes, fits);
}

}  // namespace

std::string ForeignType::unsupported_reason() const {
  return "it is " + std::string(singular_name) + ", a type that Ringhold does not have";
}

const ForeignType* foreign_type_of_command(std::string_view name) {
  return first_foreign_type([name](const ForeignType& type) {
    return std::ranges::any_of(split_at(type.commands, ' '), [name](std::string_view word) {
      return equals_ignore_case(word.ends_with('.') ? name.substr(0, word.size()) : name, word);
    });
  });
}

const ForeignType* foreign_type_of_module(std::string_view module_type) {
  return first_foreign_type([module_type](const ForeignType& type) {
    return std::ranges::count(split_at(type.module_types, ' '), module_type) > 0;
  });
}

const ForeignType& search_indexes() {
  return *foreign_type_of_command("ft.create");
}

const ForeignType& sparse_arrays() {
  return *foreign_type_of_command("arset");
}

}  // namespace ringhold
