#include "client/text/transfer_words.h"

#include <algorithm>

#include "common/base/text.h"

namespace ringhold::client {

namespace {

constexpr std::string_view kOwnSwitches[] = {"--json", "--tls", "--no-auth-warning", "-c", "-e"};
constexpr std::string_view kOwnValuedOptions[] = {
    "--addr", "--host",          "-h",     "--port", "-p",       "--cert", "--key", "--ca", "--cacert",
    "--user", "--password-file", "--pass", "-a",     "--config", "--url",  "-u"};

bool is_among(std::span<const std::string_view> names, std::string_view word) {
  return std::find(names.begin(), names.end(), word) != names.end();
}

}  // namespace

bool is_restore_of_redis(std::span<const std::string> words, bool lacks_last_word) {
  if (words.size() < (lacks_last_word ? 3U : 4U) || words[0] != "restore") return false;
  // In `restore --database 3 DIR`, the number belongs to the option.
  return parse_int64(words[2]) && !words[1].starts_with("--") && !is_among(kOwnValuedOptions, words[1]);
}

bool reads_only_archive(std::span<const std::string> words) {
  return std::any_of(words.begin(), words.end(), [&verb = words.front()](std::string_view word) {
    return verb == "backup" ? word == "list" || word == "check"
                            : verb == "export" && word.substr(0, word.find('=')) == "--from";
  });
}

TransferWords split_transfer_words(std::span<const std::string> words) {
  TransferWords sorted;
  std::size_t i = 0;
  for (; i < words.size() && words[i] != "--"; ++i) {
    const std::string& word = words[i];
    const std::string_view name =
        word.starts_with("--") ? std::string_view(word).substr(0, word.find('=')) : word;
    const bool has_next = i + 1 < words.size();
    // "-h" names a host only before a word, as in redis-cli.
    if (word == "--help" || (word == "-h" && (!has_next || words[i + 1].starts_with('-')))) {
      sorted.asks_for_help = true;
    } else if (is_among(kOwnSwitches, name) || is_among(kOwnValuedOptions, name)) {
      sorted.client_options.push_back(word);
      if (is_among(kOwnValuedOptions, word) && has_next) sorted.client_options.push_back(words[++i]);
    } else {
      sorted.asks_for_help = sorted.asks_for_help || word == "--help-all";
      sorted.forwarded_words.push_back(word);
    }
  }
  const std::span<const std::string> rest = words.subspan(i);
  sorted.forwarded_words.insert(sorted.forwarded_words.end(), rest.begin(), rest.end());
  return sorted;
}

}  // namespace ringhold::client
