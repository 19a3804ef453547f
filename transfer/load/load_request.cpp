#include "transfer/load/load_request.h"

#include <array>

#include "common/base/checksum.h"
#include "common/base/shell_word.h"

namespace ringhold::transfer {

namespace {

std::string option_words(const LoadRequest& load) {
  constexpr std::array kExistingOptions = {"", " --replace", " --merge keep", " --merge overwrite"};
  return load.options + load.selection.text() + kExistingOptions.at(static_cast<std::size_t>(load.existing)) +
         (load.ttl_remaining ? " --ttl remaining" : "") + (load.forgets ? " --forget" : "");
}

// Quotes the source in the title of a restore or import. A restore from several files names only the first.
std::string title_for_shell(std::string_view title) {
  if (!title.starts_with("restore ") && !title.starts_with("import ")) return std::string(title);
  const std::size_t begin = title.find(' ') + 1;
  const std::string_view more = title.ends_with(" ...") ? " ..." : "";
  const std::string_view source = title.substr(begin, title.size() - begin - more.size());
  return std::string(title.substr(0, begin)).append(shell_word(source)).append(more);
}

}  // namespace

std::string LoadRequest::command() const {
  return title_for_shell(title) + option_words(*this);
}

// The jobs that earlier releases have stored have no quotes.
bool LoadRequest::has_source_of(std::string_view job_title) const {
  return job_title.starts_with(title_for_shell(title) + " ") || job_title.starts_with(title + " ");
}

std::uint64_t LoadRequest::name() const {
  return checksum(title + option_words(*this) + "\n" + words);
}

}  // namespace ringhold::transfer
