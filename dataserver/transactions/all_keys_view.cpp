#include "dataserver/transactions/all_keys_view.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <utility>

#include "common/base/limits.h"
#include "common/base/slot.h"
#include "common/base/text.h"
#include "common/command/key_reach.h"
#include "common/resp/reply_parser.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/store/keyspace/scan_position.h"
#include "dataserver/store/types/sort.h"
#include "dataserver/transactions/locked_shards.h"

namespace ringhold {

namespace {

// Executes a read on the copies, and returns its reply in RESP2.
std::string read_copies(CommandArguments args, CommandContext& context) {
  ByteBuffer bytes;
  ReplyWriter reply(bytes, RespVersion::k2);
  CommandContext own{
      .args = args, .reply = reply, .store = context.store, .now = context.now, .seed = context.seed.split()};
  run_handler(*find_command_row(args), own);
  return std::string(bytes.view());
}

}  // namespace

AllKeysView::AllKeysView(const TransactionPlan& plan, LockedShards& shards, Store& copies)
    : plan_(plan), shards_(shards), copies_(copies) {
  for (const TransactionPlan::Share& share : plan.shares)
    known_keys_.insert(share.copied.begin(), share.copied.end());
  for (const std::string& key : known_keys_) record_if_copied(key);
}

void AllKeysView::record_if_copied(const std::string& key) {
  if (copies_.peek(copies_.hash(key)) != nullptr) copied_keys_.insert(key);
}

Result<void> AllKeysView::fetch(std::span<const std::string> keys) {
  if (is_flushed_) return {};
  std::vector<std::vector<std::string>> by_share(plan_.shares.size());
  std::vector<const std::string*> added;
  for (const std::string& key : keys) {
    const auto [known, is_new] = known_keys_.insert(key);
    if (!is_new) continue;
    by_share[plan_.share_of(key)].push_back(key);
    added.push_back(&*known);
  }
  Result<void> fetched = shards_.fetch(std::move(by_share), copies_);
  for (const std::string* key : added) record_if_copied(*key);
  return fetched;
}

Result<void> AllKeysView::fetch_keys_of(const CommandRow& row, std::span<const std::uint32_t> keys,
                                        CommandContext& context) {
  std::vector<std::string> names;
  for (const std::uint32_t at : keys) {
    if (!known_keys_.contains(context.args[at])) names.emplace_back(context.args[at]);
  }
  if (Result<void> fetched = fetch(names); !fetched) return fetched;
  const std::vector<std::string_view> patterns = key_patterns_of(row, context.args);
  if (patterns.empty()) return {};
  const std::array<std::string_view, 4> unsorted = {"sort_ro", context.args[1], "by", "nosort"};
  const Listing elements = listing_in(read_copies(unsorted, context));
  // The SORT gives the same error, unless it reads only a part of a list that is too long for this.
  if (!elements.error.empty() && !elements.error.starts_with("WRONGTYPE")) return Error{elements.error};
  if (elements.keys.size() > limits::kSortElementsMax / patterns.size())
    return Error{"ERR the BY and GET patterns of SORT read too many keys of several shards"};
  names.clear();
  for (const std::string& element : elements.keys) {
    for (const std::string_view pattern : patterns)
      names.push_back(sorting::Lookups::place_of(pattern, element).first);
  }
  return fetch(names);
}

Result<void> AllKeysView::read(const CommandRow& row, CommandContext& context) {
  if (is_flushed_) {
    run_handler(row, context);
    return {};
  }
  if (row.id == CommandId::kDbsize) return count_keys(context);
  if (row.id == CommandId::kRandomkey) return pick_key(context);
  const Result<Listing> listing = list_keys(context.args, context);
  if (!listing) return listing.error();
  if (!listing->error.empty()) {
    context.reply.error(listing->error);
    return {};
  }
  if (row.id == CommandId::kScan) {
    context.reply.array(2);
    context.reply.bulk(std::to_string(listing->cursor));
  }
  context.reply.array(listing->keys.size());
  for (const std::string& key : listing->keys) context.reply.bulk(key);
  return {};
}

Result<void> AllKeysView::count_keys(CommandContext& context) {
  const Result<std::vector<std::string>> replies = shards_.ask_all(context.args);
  if (!replies) return replies.error();
  auto count = static_cast<std::int64_t>(copies_.size() - copied_keys_.size());
  for (const std::string& reply : *replies) {
    const Result<ReplyValue> own = decode_reply(reply);
    if (!own || own->is_error()) return Error{own ? own->text : own.error().message};
    count += own->integer;
  }
  context.reply.integer(count);
  return {};
}

// If the transaction has deleted every key that the shards have picked, the choice is made among all keys.
Result<void> AllKeysView::pick_key(CommandContext& context) {
  Result<std::vector<std::string>> replies = shards_.ask_all(context.args);
  if (!replies) return replies.error();
  replies->push_back(read_copies(context.args, context));
  std::vector<std::string> keys;
  for (const std::string& reply : *replies) {
    Result<ReplyValue> key = decode_reply(reply);
    if (!key || key->kind != ReplyValue::Kind::kBulk) continue;
    if (!known_keys_.contains(key->text) || copies_.peek(copies_.hash(key->text)) != nullptr)
      keys.push_back(std::move(key->text));
  }
  if (keys.empty()) {
    Result<Listing> all = list_keys(std::array<std::string_view, 2>{"keys", "*"}, context);
    if (!all || !all->error.empty()) return all ? Error{all->error} : all.error();
    keys = std::move(all->keys);
  }
  keys.empty() ? context.reply.null() : context.reply.bulk(keys[context.seed.value() % keys.size()]);
  return {};
}

AllKeysView::Listing AllKeysView::listing_in(std::string_view reply) {
  Result<ReplyValue> decoded = decode_reply(reply);
  if (!decoded || decoded->is_error())
    return {.error = decoded ? decoded->text : "ERR " + decoded.error().message};
  Listing listing;
  std::vector<ReplyValue>* keys = &decoded->elements;
  if (keys->size() == 2 && keys->back().kind == ReplyValue::Kind::kArray) {
    listing.cursor = parse_uint64(keys->front().text).value_or(0);
    keys = &keys->back().elements;
  }
  listing.keys.reserve(keys->size());
  for (ReplyValue& key : *keys) listing.keys.push_back(std::move(key.text));
  return listing;
}

// A page of SCAN ends where the slowest shard has ended. The copies are ordered by another seed. So a copy
// keeps the place of its original, and a new key comes with the page that finishes its slot.
Result<AllKeysView::Listing> AllKeysView::list_keys(CommandArguments args, CommandContext& context) {
  const Result<std::vector<std::string>> replies = shards_.ask_all(args);
  if (!replies) return replies.error();
  std::vector<Listing> pages;
  Listing whole;
  for (const std::string& reply : *replies) {
    const Listing& page = pages.emplace_back(listing_in(reply));
    if (!page.error.empty()) return page;
    if (page.cursor != 0)
      whole.cursor = whole.cursor == 0 ? page.cursor : std::min(whole.cursor, page.cursor);
  }
  std::vector<std::string_view> on_copies(args.begin(), args.end());
  std::string first_cursor;
  if (find_command_row(args)->id == CommandId::kScan) {
    first_cursor = std::to_string(
        ScanPosition{ScanPosition::from_cursor(parse_uint64(args[1]).value_or(0)).slot, 0}.cursor());
    on_copies[1] = first_cursor;
    on_copies.insert(on_copies.end(), {"count", "2147483647"});
  }
  Listing own = listing_in(read_copies(on_copies, context));
  if (!own.error.empty()) return own;
  const std::uint32_t last_slot =
      whole.cursor == 0 ? kSlotCount : ScanPosition::from_cursor(whole.cursor).slot;
  // With TYPE, a shard does not list an original that had another type.
  const bool asks_for_type = std::ranges::any_of(
      args.subspan(2), [](std::string_view word) { return equals_ignore_case(word, "type"); });
  std::set<std::string, std::less<>> in_place;
  for (std::string& key : own.keys) {
    if (copied_keys_.contains(key) && !asks_for_type) {
      in_place.insert(std::move(key));
    } else if (slot_of(key).value < last_slot) {
      whole.keys.push_back(std::move(key));
    }
  }
  for (Listing& page : pages) {
    for (std::string& key : page.keys) {
      if (slot_of(key).value <= last_slot && (!known_keys_.contains(key) || in_place.contains(key)))
        whole.keys.push_back(std::move(key));
    }
  }
  return whole;
}

}  // namespace ringhold
