#include "client/text/transfer_words.h"

#include <doctest/doctest.h>

#include "client/text/subcommands.h"

namespace ringhold::client {
namespace {

using Line = std::vector<std::string>;

TEST_CASE("find_subcommand: the verbs of transfers, but not Redis's RESTORE") {
  for (const Line& line :
       {Line{"backup"}, Line{"import", "a", "1", "b"}, Line{"export", "x"}, Line{"verify", "x"},
        Line{"restore"}, Line{"restore", "dir", "--to", "0"}, Line{"restore", "--database", "3", "dir"},
        Line{"restore", "-p", "9443", "dir"}, Line{"restore", "dir", "0"}}) {
    CHECK(find_subcommand(line) != nullptr);
  }
  for (const Line& line :
       {Line{}, Line{"get", "backup"}, Line{"RESTORE", "dir"}, Line{"restore", "k", "0", "payload"},
        Line{"restore", "-1", "-5", "payload", "REPLACE"}}) {
    CHECK(find_subcommand(line) == nullptr);
  }
  CHECK(find_subcommand(Line{"restore", "k", "0"}, /*lacks_last_word=*/true) == nullptr);
}

TEST_CASE("split_transfer_words: the client takes only what says how to connect") {
  const TransferWords sorted =
      split_transfer_words(Line{"restore", "-h", "db", "dir", "--database", "3", "--pass=x", "--json",
                                "--match=-a", "--key", "k", "--keep", "7d", "--", "--user", "--help"});
  CHECK(sorted.client_options == Line{"-h", "db", "--pass=x", "--json", "--key", "k"});
  CHECK(sorted.forwarded_words ==
        Line{"restore", "dir", "--database", "3", "--match=-a", "--keep", "7d", "--", "--user", "--help"});
  CHECK_FALSE(sorted.asks_for_help);
  for (const Line& line :
       {Line{"backup", "--help"}, Line{"backup", "-h"}, Line{"backup", "dir", "-h", "--json"}})
    CHECK(split_transfer_words(line).asks_for_help);
}

}  // namespace
}  // namespace ringhold::client
