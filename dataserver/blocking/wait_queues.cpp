#include "dataserver/blocking/wait_queues.h"

#include "common/base/bug.h"

namespace ringhold {

void WaitQueues::add(Id id, UnixMs since, std::vector<QueueName> names) {
  enqueue(id, clients_.emplace(id, Client{since, std::move(names)}).first->second);
}

void WaitQueues::enqueue(Id id, const Client& client) {
  for (std::size_t at = 0; at < client.names.size(); ++at)
    queues_[client.names[at]].waiting.emplace(std::pair(client.since, id), at);
}

void WaitQueues::remove(Id id) {
  const Client client = std::move(clients_.extract(id).mapped());
  for (const QueueName& name : client.names) {
    const auto queue = queues_.find(name);
    queue->second.waiting.erase({client.since, id});
    if (queue->second.waiting.empty() && queue->second.woken == 0) queues_.erase(queue);
  }
}

void WaitQueues::wake(Id id) {
  Client& client = clients_.at(id);
  client.is_woken = true;
  for (const QueueName& name : client.names) {
    Queue& queue = queues_.at(name);
    queue.waiting.erase({client.since, id});
    ++queue.woken;
  }
  woken_.push_back(id);
}

void WaitQueues::wake_first(const QueueName& name, std::size_t count) {
  const Waiting& clients = waiting(name);
  for (; count > 0 && !clients.empty(); --count)
    wake((broken(Bug::kNewestServedFirst) ? *clients.rbegin() : *clients.begin()).first.second);
}

void WaitQueues::wake_for(const QueueName& name, std::size_t elements) {
  const auto queue = queues_.find(name);
  if (queue != queues_.end() && queue->second.woken < elements)
    wake_first(name, elements - queue->second.woken);
}

std::optional<WaitQueues::Id> WaitQueues::next_woken() {
  if (woken_.empty()) return std::nullopt;
  const Id id = woken_.front();
  woken_.pop_front();
  return id;
}

void WaitQueues::requeue(Id id) {
  Client& client = clients_.at(id);
  client.is_woken = false;
  for (const QueueName& name : client.names) --queues_.at(name).woken;
  enqueue(id, client);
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
