#include "common/reactor/buffer_memory.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace ringhold {

namespace {

constexpr std::size_t round_down_to_step(std::size_t bytes) {
  return bytes - bytes % limits::kCountedStepBytes;
}

// Hashes only the two ends of a long text. Texts with equal keys are compared in full anyway.
std::size_t key_of_shared_text(std::string_view bytes) {
  const std::size_t part = std::min<std::size_t>(bytes.size(), 256);
  const std::hash<std::string_view> hash;
  return hash(bytes.substr(0, part)) + 31 * hash(bytes.substr(bytes.size() - part)) + bytes.size();
}

}  // namespace

bool BufferMemory::try_reserve(std::size_t bytes, std::size_t holding) {
  const std::size_t ceiling = limit_ + limit_ / 2;
  for (std::size_t total = total_bytes_; total + bytes + holding / 8 <= ceiling;) {
    if (total_bytes_.compare_exchange_weak(total, total + bytes)) return true;
  }
  return false;
}

void BufferMemory::add(Use use, std::size_t change) {
  if (change == 0) return;
  if (use == Use::kReplication) {
    replication_bytes_ += change;
    return;
  }
  (use == Use::kClient ? client_bytes_ : common_bytes_) += change;
  total_bytes_ += change;
}

// Returns the memory that clients may hold. An eighth of the limit below the ceiling stays free for
// reservations.
std::size_t BufferMemory::client_bytes_max() const {
  const std::size_t both_max = limit_ + limit_ / 8 * 3;
  return std::clamp(both_max - std::min<std::size_t>(common_bytes_, both_max), limit_ / 4, limit_);
}

void BufferMemory::choose_clients_to_close(MonoTime now) {
  if (client_bytes_ <= client_bytes_max()) return;
  const std::scoped_lock lock(accounts_mutex_);
  if (is_making_room()) return;
  std::vector<std::pair<std::size_t, Account*>> ranked;
  for (Account* account : accounts_) {
    const std::size_t weight = account->weight_;
    if (weight == 0) continue;
    // Prefer to close clients that have held their memory for a long time. Otherwise, many such clients with
    // small buffers could cause every client that sends a larger value to be closed.
    const bool is_long = now - account->holding_since_.load() >= limits::kLongHoldTime;
    const std::size_t raised = std::min(weight * limits::kLongHoldFactor, weight + limit_ / 8);
    ranked.emplace_back(is_long ? raised : weight, account);
  }
  std::sort(ranked.begin(), ranked.end(), [](const auto& a, const auto& b) { return a.first > b.first; });
  std::size_t leaving = 0;
  // The memory of the first chosen client whose output consists mostly of texts that are shared with other
  // clients.
  std::size_t shared = 0;
  for (const auto& [rank, account] : ranked) {
    const std::size_t weight = account->weight_;
    // A shared text is freed only when all clients that lag equally far behind are closed, so choose all of
    // these clients to be closed.
    const bool shares = shared > 0 && account->is_mostly_shared_ && weight >= shared - shared / 8;
    if (!shares && client_bytes_ <= client_bytes_max() + leaving) continue;
    if (!shares) leaving += weight;
    if (shared == 0 && account->is_mostly_shared_) shared = weight;
    choose_to_close(*account);
  }
}

// Clients that stay just below the limit must not block other clients' large values forever.
void BufferMemory::choose_long_holder_to_close(std::size_t bytes, std::size_t holding, MonoTime now) {
  if (bytes > 2 * message_bytes_max() || client_bytes_ <= limit_ / 2) return;
  const std::scoped_lock lock(accounts_mutex_);
  if (is_making_room()) return;
  Account* largest = nullptr;
  std::size_t most = std::max(bytes / 4, holding);
  for (Account* account : accounts_) {
    const std::size_t weight = account->weight_;
    if (weight <= most || now - account->holding_since_.load() < limits::kLongHoldTime) continue;
    largest = account;
    most = weight;
  }
  if (largest != nullptr) choose_to_close(*largest);
}

void BufferMemory::choose_to_close(Account& account) {
  account.is_chosen_ = true;
  ++chosen_count_;
  account.on_chosen_();
}

SharedText BufferMemory::find_shared_text(std::size_t key) {
  const std::scoped_lock lock(texts_mutex_);
  const auto found = shared_texts_.find(key);
  return found == shared_texts_.end() ? nullptr : found->second.lock();
}

SharedText BufferMemory::share(std::string_view bytes, Use use) {
  const std::size_t key = key_of_shared_text(bytes);
  SharedText known = find_shared_text(key);
  if (known != nullptr && (known->data() == bytes.data() || *known == bytes) && known->size() == bytes.size())
    return known;
  // Other event loops receive the same message at the same time. The lock makes them wait for this copy
  // instead of making their own.
  const std::scoped_lock lock(texts_mutex_);
  if (SharedText newer = find_shared_text(key); newer != known && newer != nullptr && *newer == bytes)
    return newer;
  constexpr std::size_t kNodeBytes = 160;
  const std::size_t cost = bytes.size() + kNodeBytes;
  if (!try_reserve(cost, cost)) return nullptr;
  add(use, cost);
  total_bytes_ -= cost;
  SharedText text(new std::string(bytes),
                  [self = shared_from_this(), key, use, cost](const std::string* gone) {
                    delete gone;
                    self->add(use, 0 - cost);
                    const std::scoped_lock erasing(self->texts_mutex_);
                    const auto entry = self->shared_texts_.find(key);
                    if (entry != self->shared_texts_.end() && entry->second.expired())
                      self->shared_texts_.erase(entry);
                  });
  shared_texts_[key] = text;
  return text;
}

bool BufferMemory::begin_frame(std::size_t bytes, bool is_forced) {
  for (std::size_t others = arriving_frame_bytes_;
       is_forced || others == 0 || others + bytes <= limits::link_share(limit_);) {
    if (arriving_frame_bytes_.compare_exchange_weak(others, others + bytes)) return true;
  }
  return false;
}

// --- Account ---

BufferMemory::Account::Account(BufferMemory& memory, const Clock& clock, std::function<void()> on_chosen)
    : memory_(&memory), clock_(clock), on_chosen_(std::move(on_chosen)) {
  const std::scoped_lock lock(memory.accounts_mutex_);
  memory.accounts_.insert(this);
}

void BufferMemory::Account::update(Use use, std::size_t own, std::size_t shared) {
  if (memory_ == nullptr) return;
  const std::size_t counted = round_down_to_step(own);
  if (use != use_) memory_->add(std::exchange(use_, use), 0 - std::exchange(counted_bytes_, 0));
  const std::size_t before = std::exchange(counted_bytes_, counted);
  memory_->add(use, counted - before);
  if (reserved_bytes_ > 0) memory_->total_bytes_ -= std::exchange(reserved_bytes_, 0);
  const std::size_t weight = use == Use::kClient ? counted + shared : 0;
  if (weight_ == 0 && weight > 0) holding_since_ = clock_.turn_time();
  if (weight_ != weight) weight_ = weight;
  if (is_mostly_shared_ != (shared > counted)) is_mostly_shared_ = shared > counted;
  is_empty_ = counted == 0 && weight == 0;
  // If a client was chosen to be closed, but its replies have been sent in the meantime, keep it open.
  // Closing it would free nothing, and could lose elements that it has popped.
  if (weight == 0 && is_chosen_) {
    const std::scoped_lock lock(memory_->accounts_mutex_);
    is_chosen_ = false;
    --memory_->chosen_count_;
  }
  if (counted > before) memory_->make_room(clock_.turn_time());
}

bool BufferMemory::Account::reserve(std::size_t bytes) {
  if (memory_ == nullptr) return false;
  const std::size_t wanted = round_down_to_step(expected_bytes_ + bytes);
  if (wanted > counted_bytes_ + reserved_bytes_) {
    if (!memory_->try_reserve(wanted - counted_bytes_ - reserved_bytes_, wanted)) {
      memory_->choose_long_holder_to_close(bytes, weight_, clock_.turn_time());
      return false;
    }
    reserved_bytes_ = wanted - counted_bytes_;
    is_empty_ = false;
  }
  expected_bytes_ += bytes;
  return true;
}

void BufferMemory::Account::close() {
  if (memory_ == nullptr) return;
  update(use_, 0, 0);
  BufferMemory& memory = *std::exchange(memory_, nullptr);
  const std::scoped_lock lock(memory.accounts_mutex_);
  memory.accounts_.erase(this);
  if (is_chosen_) --memory.chosen_count_;
}

// --- Reservation ---

void BufferMemory::Reservation::resize(std::size_t bytes) {
  const std::size_t counted = round_down_to_step(bytes);
  memory_->add(Use::kCommon, counted - std::exchange(bytes_, counted));
}

bool BufferMemory::Reservation::try_resize(std::size_t bytes) {
  const std::size_t more = std::max(round_down_to_step(bytes), bytes_) - bytes_;
  if (more > 0 && memory_->total_bytes_ + more > memory_->limit_ / 2) return false;
  resize(bytes);
  return true;
}

}  // namespace ringhold
