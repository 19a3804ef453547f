#include "cluster/upstream/server_facts.h"

namespace ringhold {

control::ServerFacts facts_of(const PeerLink& link, const std::optional<PongMessage>& pong) {
  control::ServerFacts facts;
  facts.is_up = link.up();
  facts.was_tried = link.has_failed();
  facts.why_down = link.down_reason();
  facts.down_since = link.down_since();
  facts.answered_by = link.answered_by();
  facts.leadership = link.leadership();
  facts.leads = link.leads();
  facts.version = link.peer_version();
  facts.level = link.peer_level();
  facts.remembers = link.peer_remembers();
  facts.remembered = link.remembered();
  if (pong) facts.holds = {pong->replica, pong->shard, pong->applied, pong->keys, pong->cache};
  return facts;
}

}  // namespace ringhold
