#include "dataserver/blocking/wait_queues.h"

#include "common/base/bug.h"

namespace ringhold {

void WaitQueues::add(Id id, UnixMs since, std::vector<QueueName> names) {
  Client& client = clients_[id] = {.since = since, .names = std::move(names)};
  client.memberships.reserve(client.names.size());
  for (const QueueName& name : client.names) enter_queue(id, client, name);
}

void WaitQueues::add_chooser(Id id, UnixMs since) {
  clients_[id] = {.since = since, .is_chooser = true};
}

void WaitQueues::reserve(Id id, std::size_t count) {
  Client& client = clients_.at(id);
  client.names.reserve(count);
  client.memberships.reserve(count);
}

bool WaitQueues::join(Id id, const QueueName& name) {
  Client& client = clients_.at(id);
  if (!enter_queue(id, client, name)) return false;
  client.names.push_back(name);
  return true;
}

bool WaitQueues::enter_queue(Id id, Client& client, const QueueName& name) {
  const auto queue = queues_.try_emplace(name).first;
  Waiting& others = queue->second.waiting;
  const auto position =
      others.emplace_hint(others.end(), std::pair(client.since, id), client.waiting_queue_count);
  if (position->second != client.waiting_queue_count) return false;
  client.memberships.push_back({queue, position});
  ++client.waiting_queue_count;
  ++queue->second.clients;
  return true;
}

void WaitQueues::leave_queue(const Membership& membership) {
  if (--membership.queue->second.clients == 0) queues_.erase(membership.queue);
}

void WaitQueues::stop_waiting_from(Client& client, std::size_t index) {
  while (client.waiting_queue_count > index) {
    const Membership& membership = client.memberships[--client.waiting_queue_count];
    membership.queue->second.waiting.erase(membership.position);
  }
}

void WaitQueues::remove(Id id) {
  Client& client = clients_.at(id);
  stop_waiting_from(client, 0);
  for (const Membership& membership : client.memberships) leave_queue(membership);
  clients_.erase(id);
}

void WaitQueues::wake(Id id) {
  Client& client = clients_.at(id);
  client.is_woken = true;
  stop_waiting_from(client, 0);
  for (const Membership& membership : client.memberships) ++membership.queue->second.claims;
  woken_.push_back(id);
}

WaitQueues::Queue* WaitQueues::wake_front(Queue& queue) {
  const auto [position, index] =
      broken("newest-served-first") ? *queue.waiting.rbegin() : *queue.waiting.begin();
  const Id id = position.second;
  Client& client = clients_.at(id);
  if (!client.is_chooser) {
    wake(id);
    return nullptr;
  }
  Queue* given_up = nullptr;
  if (std::exchange(client.is_woken, true)) {
    given_up = &client.memberships[client.waiting_queue_count].queue->second;
    --given_up->claims;
  } else {
    woken_.push_back(id);
  }
  stop_waiting_from(client, index);
  ++queue.claims;
  return given_up;
}

void WaitQueues::wake_first(const QueueName& name, std::size_t count) {
  const auto found = queues_.find(name);
  for (; count > 0 && found != queues_.end() && !found->second.waiting.empty(); --count) {
    for (Queue* queue = &found->second; queue != nullptr && !queue->waiting.empty();)
      queue = wake_front(*queue);
  }
}

void WaitQueues::wake_for(const QueueName& name, std::size_t elements) {
  const auto queue = elements == 0 ? queues_.end() : queues_.find(name);
  if (queue != queues_.end() && queue->second.claims < elements)
    wake_first(name, elements - queue->second.claims);
}

std::optional<WaitQueues::Id> WaitQueues::next_woken() {
  if (woken_.empty()) return std::nullopt;
  const Id id = woken_.front();
  woken_.pop_front();
  return id;
}

void WaitQueues::release_claims(Id id) {
  Client& client = clients_.at(id);
  if (std::exchange(client.has_released_claims, true)) return;
  for (const Membership& membership : client.memberships) --membership.queue->second.claims;
}

void WaitQueues::requeue(Id id) {
  Client& client = clients_.at(id);
  const bool has_claims = !std::exchange(client.has_released_claims, false);
  client.is_woken = false;
  for (const std::size_t first = client.waiting_queue_count; client.waiting_queue_count < client.names.size();
       ++client.waiting_queue_count) {
    Membership& membership = client.memberships[client.waiting_queue_count];
    Queue& queue = membership.queue->second;
    if (has_claims && (!client.is_chooser || client.waiting_queue_count == first)) --queue.claims;
    membership.position = queue.waiting.emplace_hint(queue.waiting.begin(), std::pair(client.since, id),
                                                     client.waiting_queue_count);
  }
}

void WaitQueues::keep_only_chosen(Id id) {
  Client& client = clients_.at(id);
  const Membership kept = client.memberships[client.waiting_queue_count];
  stop_waiting_from(client, 0);
  for (const Membership& membership : client.memberships) {
    if (membership.queue != kept.queue) leave_queue(membership);
  }
  client.memberships.assign(1, kept);
  client.names.assign(1, kept.queue->first);
}

const WaitQueues::Waiting& WaitQueues::waiting(const QueueName& name) const {
  static const Waiting nobody;
  const auto queue = queues_.find(name);
  return queue == queues_.end() ? nobody : queue->second.waiting;
}

std::vector<QueueName> WaitQueues::queues_at(const NamedKey& key) const {
  std::vector<QueueName> names;
  for (auto queue = queues_.lower_bound({key, {}, {}}); queue != queues_.end() && queue->first.key == key;
       ++queue)
    names.push_back(queue->first);
  return names;
}

std::vector<NamedKey> WaitQueues::keys_of(QueueKind kind) const {
  std::vector<NamedKey> keys;
  for (const auto& [name, queue] : queues_) {
    if (name.kind == kind) keys.push_back(name.key);
  }
  return keys;
}

bool WaitQueues::has_key(const NamedKey& key) const {
  const auto queue = queues_.lower_bound({key, {}, {}});
  return queue != queues_.end() && queue->first.key == key;
}

}  // namespace ringhold
