// KeyCompleter: finds key names for Tab completion by running SCAN for a limited time.
//
// Each Tab opens its own connection, so that the search does not join an open MULTI, and a slow server does
// not break the prompt's connection. A search that runs out of time continues at the next Tab.
#pragma once

#include <optional>
#include <string>

#include "client/editor/key_completion.h"
#include "client/modes/session.h"
#include "client/text/key_scan.h"

namespace ringhold::client {

class KeyCompleter {
 public:
  EditedLine::Candidates complete(const Session& session, const PartialKey& begun);
  // Call this for every new line, because the previous line may have changed the keys, the database or the
  // server.
  void forget() { search_.reset(); }

 private:
  struct Search {
    std::string prefix;
    KeyScan scan;
    KeyMatches matches;
  };
  static Result<void> continue_search(const Session& session, Search& search);

  std::optional<Search> search_;
};

}  // namespace ringhold::client
