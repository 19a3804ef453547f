#include "tests/sim/everything/key_lender.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace ringhold::sim {

KeyLender::KeyLender(std::uint64_t seed, bool is_untagged)
    : rng_(seed, "lender"), is_untagged_(is_untagged), libraries_{"first", "second"} {
  for (std::int64_t i = rng_.between(2, 8); i > 0; --i) shelves_.push_back({new_group({})});
  // Edits place the databases 1 to 5.
  for (std::int64_t i = rng_.between(0, 5); i > 0; --i)
    shelves_.push_back({new_group({static_cast<std::uint8_t>(rng_.between(1, 3))})});
}

KeyGroup KeyLender::new_group(Database database) {
  const std::string name = fmt::format("{}.{}", ++names_, rng_.below(1000));
  return {database, database.is_whole() || is_untagged_ ? name + ":" : "{" + name + "}"};
}

bool KeyLender::has(const KeyGroup& group) const {
  return std::any_of(shelves_.begin(), shelves_.end(),
                     [&group](const Shelf& shelf) { return shelf.group.prefix == group.prefix; });
}

std::optional<KeyLender::Loan> KeyLender::lend(const KeyGroup* wanted, MonoTime now) {
  if (is_all_lent_ || now < reserved_until_) return std::nullopt;
  Loan loan;
  const auto take = [&loan](Shelf& shelf) {
    if (!std::exchange(shelf.is_lent, true)) loan.groups.push_back(shelf.group);
  };
  for (Shelf& shelf : shelves_) {
    if (wanted != nullptr && shelf.group.prefix == wanted->prefix) take(shelf);
  }
  if (wanted != nullptr && loan.groups.empty()) return std::nullopt;
  for (std::int64_t i = rng_.between(1, 6); i > 0; --i) take(shelves_[rng_.below(shelves_.size())]);
  if (loan.groups.empty()) return std::nullopt;
  if (!libraries_.empty()) {
    std::swap(libraries_[rng_.below(libraries_.size())], libraries_.back());
    loan.library = std::move(libraries_.back());
    libraries_.pop_back();
  }
  ++loans_;
  return loan;
}

std::optional<KeyLender::Loan> KeyLender::lend_exclusively(MonoTime now) {
  reserved_until_ = loans_ == 0 ? MonoTime{} : now + std::chrono::milliseconds(3);
  if (loans_ > 0) return std::nullopt;
  std::optional<Loan> loan = lend(nullptr, now);
  loan->is_exclusive = is_all_lent_ = true;
  return loan;
}

void KeyLender::take_back(const Loan& loan, bool is_spoiled) {
  for (Shelf& shelf : shelves_) {
    const auto is_this = [&shelf](const KeyGroup& group) { return group.prefix == shelf.group.prefix; };
    if (std::none_of(loan.groups.begin(), loan.groups.end(), is_this)) continue;
    shelf = {is_spoiled ? new_group(shelf.group.database) : shelf.group};
  }
  if (!loan.library.empty())
    libraries_.push_back(is_spoiled ? fmt::format("library{}", ++names_) : loan.library);
  is_all_lent_ = false;
  --loans_;
}

}  // namespace ringhold::sim
