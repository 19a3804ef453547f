// The words of a command line that are for ringhold-transfer: `ringhold backup DIR` and its like.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace ringhold::client {

inline constexpr std::string_view kTransferVerbs[] = {"backup",  "export",     "import",
                                                      "restore", "undo-flush", "verify"};

// Whether the first word is one of these verbs. `restore KEY TTL PAYLOAD` is not: it is Redis's command.
// `lacks_last_word`: one more will be read from standard input (-x).
bool is_transfer(std::span<const std::string> words, bool lacks_last_word = false);

// `backup list`, `backup check` and `export --from` read only an archive. Precondition: is_transfer(words).
bool reads_only_archive(std::span<const std::string> words);

struct TransferWords {
  std::vector<std::string> own;     // the client's options that say how to connect, with their values
  std::vector<std::string> passed;  // all other words, in their order
  bool asks_for_help = false;
};
// Behind "--", all words are passed.
TransferWords sort_transfer_words(std::span<const std::string> words);

}  // namespace ringhold::client
