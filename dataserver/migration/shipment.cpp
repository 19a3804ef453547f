#include "dataserver/migration/shipment.h"

#include <xxhash.h>

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "dataserver/migration/limits.h"

namespace ringhold {

namespace {

std::uint64_t hash_of_script(const ScriptText& script) {
  const std::uint64_t seed = std::uint64_t{script.tenant} * 2 + (script.is_loaded ? 1 : 0);
  return XXH3_64bits_withSeed(script.text.data(), script.text.size(), seed);
}

std::size_t bytes_of_piece(const SlotCopy::Piece& piece) {
  return piece.keys.entries.size() + piece.keys.part.size() + piece.edits.size();
}

}  // namespace

void Shipment::Step::put_into(Arrival& arrival) const {
  arrival.step = is_last ? Arrival::Step::kEnd : Arrival::Step::kKeys;
  arrival.earlier.assign(earlier.begin(), earlier.end());
  arrival.replies = replies;
  arrival.functions = functions;
  arrival.has_functions_ahead = has_functions_ahead;
  keys.put_into(arrival);
}

Shipment::Shipment(LocalShard& shard, const SlotSet& slots, ReleaseLevel target)
    : shard_(shard),
      slots_(slots),
      key_copy_(shard.store(), slots),
      reply_copy_(shard.state().records(), slots, target) {}

// The recorded replies are not sent until every key has been sent once. Most of them expire or are dropped
// within a short time, so sending them earlier would be wasted.
Shipment::Step Shipment::next(bool is_fenced) {
  Step step;
  last_step_bytes_ = 0;
  std::size_t pieces = step_size_.pieces();
  if (is_fenced) {
    reply_copy_.on_fence();
    // A single message must carry everything that was left when the slots were frozen, even if its pieces are
    // not full.
    const std::size_t little =
        bytes_allowed_after_fence(std::max(limits::move_changed_bytes_max, limits::move_replies_bytes_max));
    pieces = std::max(pieces, little / limits::move_piece_bytes + 2);
  }
  take_keys(step, pieces);
  if (!key_copy_.has_scanned_all()) {
    rounds_ = 0;
    return step;
  }
  if (is_fenced || !broken("replies-behind-fence"))
    step.replies = reply_copy_.next(pieces * limits::move_piece_bytes);
  last_step_bytes_ += step.replies.size();
  const bool takes_all = key_copy_.is_done() && reply_copy_.is_done();
  rounds_ = takes_all ? rounds_ + 1 : 0;
  step.is_last = is_fenced && takes_all;
  take_functions(step);
  if (step.is_last || has_large_scripts()) take_scripts(step);
  return step;
}

void Shipment::on_accepted(std::chrono::microseconds took) {
  step_size_.record(last_step_bytes_, took,
                    key_copy_.has_scanned_all() ? rounds_ == 0 : key_copy_.is_behind_edits());
}

void Shipment::take_keys(Step& step, std::size_t pieces) {
  const std::size_t bytes_max = pieces * limits::move_piece_bytes;
  for (std::size_t taken = 0; taken < pieces && last_step_bytes_ < bytes_max && !key_copy_.is_done();
       ++taken) {
    if (taken > 0) {
      Arrival before;
      before.step = Arrival::Step::kKeys;
      step.keys.put_into(before);
      step.earlier.push_back(encode_payload(before));
    }
    step.keys = key_copy_.next(shard_.log_time());
    last_step_bytes_ += bytes_of_piece(step.keys);
  }
}

bool Shipment::has_large_functions() const {
  const FunctionLibraries& functions = shard_.state().functions();
  return functions.bytes() > bytes_allowed_after_fence(limits::move_changed_bytes_max) &&
         sent_functions_version_ != functions.version();
}

void Shipment::take_functions(Step& step) {
  const FunctionLibraries& functions = shard_.state().functions();
  step.has_functions_ahead = step.is_last && sent_functions_version_ == functions.version();
  if (step.has_functions_ahead || functions.all().empty() || (!step.is_last && !has_large_functions()))
    return;
  ByteBuffer out;
  WireWriter writer(out);
  functions.write(writer);
  step.functions = out.view();
  last_step_bytes_ += step.functions.size();
  sent_functions_version_ = functions.version();
}

// Returns the unsent scripts that clients of the moving slots and databases may call.
std::vector<ScriptText> Shipment::unsent_scripts() const {
  std::vector<ScriptText> all = shard_.scripts().texts(limits::kMoveScriptBytesMax);
  for (const Tenant& tenant : shard_.store().tenants().all()) {
    if ((units_of(tenant.all_databases()) & slots_).none()) continue;
    for (ScriptText& text : shard_.scripts().of(tenant.id).texts(limits::kMoveScriptBytesMax))
      all.push_back(std::move(text));
  }
  std::erase_if(all,
                [this](const ScriptText& one) { return sent_script_hashes_.contains(hash_of_script(one)); });
  return all;
}

// Only the target's leader receives scripts, so they are sent as late as their size allows. They are sent at
// most once before the slots are frozen, because clients may keep adding new scripts.
bool Shipment::has_large_scripts() const {
  if (has_sent_scripts_) return false;
  std::size_t bytes = 0;
  for (const ScriptText& script : unsent_scripts()) bytes += script.text.size();
  return bytes > bytes_allowed_after_fence(limits::kMoveScriptBytesMax / 8);
}

void Shipment::take_scripts(Step& step) {
  has_sent_scripts_ = true;
  step.scripts = unsent_scripts();
  for (const ScriptText& script : step.scripts) {
    sent_script_hashes_.insert(hash_of_script(script));
    last_step_bytes_ += script.text.size();
  }
}

bool Shipment::is_nearly_done() const {
  return key_copy_.is_nearly_done() && key_copy_.changed_bytes() <= step_size_.fast_step_bytes() &&
         !has_large_functions() &&
         (broken("replies-behind-fence") ||
          reply_copy_.bytes_left() <= bytes_allowed_after_fence(limits::move_replies_bytes_max)) &&
         !has_large_scripts();
}

std::size_t Shipment::bytes_left() const {
  return key_copy_.changed_bytes() + reply_copy_.bytes_left();
}

}  // namespace ringhold
