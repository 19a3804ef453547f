#include "cluster/events/event_exchange.h"

#include <algorithm>
#include <string>
#include <utility>

#include "cluster/events/event_codec.h"

namespace ringhold::events {

EventExchange::EventExchange(const World& world, EventLog& log)
    : world_(world), log_(log), send_timer_(world.scheduler.make_timer([this] { send_now(); })) {
  log.observe([this] { schedule(); });
}

void EventExchange::open(Key key, Link link) {
  peers_[key] = {std::move(link), State::kQueued};
  ask_next();
}

void EventExchange::accept(Key key, Link link) {
  peers_[key] = {std::move(link), State::kAccepted};
}

void EventExchange::remove(Key key) {
  if (peers_.erase(key) > 0) ask_next();
}

void EventExchange::ask_next() {
  const auto is_asked = [](const auto& item) { return item.second.state == State::kAsked; };
  auto asked = static_cast<std::size_t>(std::count_if(peers_.begin(), peers_.end(), is_asked));
  for (auto& [key, peer] : peers_) {
    if (peer.state != State::kQueued || asked >= limits::kEventOpeningsMax) continue;
    ++asked;
    peer.state = State::kAsked;
    peer.link.send({}, log_.set().digest());
  }
}

bool EventExchange::receive(Key key, std::string_view records, std::optional<std::uint64_t> digest) {
  std::optional<std::vector<ClusterEvent>> events = decode_events(records);
  const auto found = peers_.find(key);
  if (found == peers_.end()) return events.has_value();
  if (events) log_.merge(std::move(*events));
  if (!digest) return events.has_value();
  Peer& peer = found->second;
  if (digest == log_.set().digest()) peer.sent_changes = log_.set().changes();
  const State before = std::exchange(peer.state, State::kOpen);
  if (before != State::kOpen) send_changes(peer, /*even_if_none=*/before == State::kAccepted);
  if (before == State::kAsked) ask_next();
  return events.has_value();
}

void EventExchange::schedule() {
  if (!send_timer_->active()) send_timer_->start(pace_.take_token(world_.clock.turn_time()));
}

void EventExchange::send_now(Key key) {
  const auto found = peers_.find(key);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  if (peer.state != State::kOpen || peer.sent_changes == log_.set().changes()) return;
  peer.link.unsent() > limits::kEventUnsentBytesMax ? schedule() : send_changes(peer, /*even_if_none=*/false);
}

void EventExchange::send_now() {
  for (const auto& [key, peer] : peers_) send_now(key);
}

void EventExchange::send_changes(Peer& peer, bool even_if_none) {
  const std::uint64_t sent_changes = std::exchange(peer.sent_changes, log_.set().changes());
  std::string records;
  for (const auto& [id, entry] : log_.set().entries()) {
    if (entry.change <= sent_changes) continue;
    if (records.size() >= limits::kEventMessageBytes) {
      peer.link.send(records, std::nullopt);
      records.clear();
    }
    records += entry.record;
  }
  if (!records.empty() || even_if_none) peer.link.send(records, log_.set().digest());
}

}  // namespace ringhold::events
