// ReadOnlyFunctions finds out which functions have the flag `no-writes`, for a client whose FCALL has met
// CLIENT PAUSE WRITE. A proxy has no libraries, so it asks the shards. A ClusterClient owns it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/upstream/client_pipeline.h"

namespace ringhold {

class ReadOnlyFunctions final : private ReplySink {
 public:
  // `on_known` is called when the shards have answered. It must not destroy this object.
  ReadOnlyFunctions(Router& router, std::uint64_t client, std::function<void()> on_known)
      : pipeline_(router, client), on_known_(std::move(on_known)) {}

  // Returns false, too, until the shards have answered, and if they fail to. Libraries may change at any
  // time, so the shards are asked again whenever `command`, the number of the client's command, is new.
  bool contains(std::string_view name, std::uint64_t command);

 private:
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;

  ClientPipeline pipeline_;
  std::function<void()> on_known_;
  std::optional<std::uint64_t> asked_for_;  // The last value of `command`.
  std::set<std::string> names_;             // In lower case.
};

}  // namespace ringhold
