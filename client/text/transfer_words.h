// Handles the command-line words of the subcommands that ringhold-transfer implements, such as `ringhold
// backup DIR`.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace ringhold::client {

// Returns true if the words are the Redis command `restore KEY TTL PAYLOAD`, and not the subcommand
// `restore`. `lacks_last_word` is true if one more word will be read from standard input (-x).
bool is_restore_of_redis(std::span<const std::string> words, bool lacks_last_word);

// Returns true for `backup list`, `backup check` and `export --from`, which read only an archive. `words`
// begins with the subcommand.
bool reads_only_archive(std::span<const std::string> words);

struct TransferWords {
  std::vector<std::string> client_options;   // The client's connection options, with their values.
  std::vector<std::string> forwarded_words;  // All other words, in their original order.
  bool asks_for_help = false;
};
// Separates the client's options from the words for ringhold-transfer. All words after "--" are passed on.
TransferWords split_transfer_words(std::span<const std::string> words);

}  // namespace ringhold::client
