#include "tests/sim/check/conversation.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "common/base/text.h"

namespace ringhold::sim {

namespace {

constexpr std::size_t kScannedWordsMax = 10;
constexpr std::size_t kScannedWordBytesMax = 24;

std::optional<std::chrono::milliseconds> timeout_in(const std::string& text, double ms_per_unit) {
  constexpr double kForEverMs = 1e12;
  const double ms = std::strtod(text.c_str(), nullptr) * ms_per_unit;
  if (ms == 0 || !(ms < kForEverMs)) return std::nullopt;
  return std::chrono::milliseconds(static_cast<std::int64_t>(std::max(ms, 0.0)));
}

// How long the client has asked the command to wait.
std::optional<std::chrono::milliseconds> requested_wait(const std::string& name,
                                                        const std::vector<std::string>& words) {
  if (words.size() < 3) return std::chrono::milliseconds(0);
  if (name == "blmpop" || name == "bzmpop") return timeout_in(words[1], 1000);
  if (name == "blmove" || name.starts_with("blpop") || name.starts_with("brpop") || name.starts_with("bzpop"))
    return timeout_in(words.back(), 1000);
  if (name == "wait" || name == "waitaof") return timeout_in(words.back(), 1);
  for (std::size_t i = 1; name.starts_with("xread") && i + 1 < words.size(); ++i) {
    if (equals_ignore_case(words[i], "block")) return timeout_in(words[i + 1], 1);
  }
  return std::chrono::milliseconds(0);
}

}  // namespace

std::optional<Conversation::Scanner::Value> Conversation::Scanner::next(std::string_view& bytes) {
  while (!bytes.empty()) {
    if (bulk_left_ > 0) {
      const std::string_view piece = bytes.substr(0, bulk_left_);
      const std::string_view kept = piece.substr(0, word_left_);
      value_.words.back() += kept;
      word_left_ -= kept.size();
      bulk_left_ -= piece.size();
      bytes.remove_prefix(piece.size());
    } else {
      const std::size_t end = bytes.find('\n');
      line_ += bytes.substr(0, std::min(end, kScannedWordBytesMax));
      bytes.remove_prefix(end == std::string_view::npos ? bytes.size() : end + 1);
      if (end == std::string_view::npos) break;
      take_line();
      line_.clear();
    }
    if (missing_ > 0 || bulk_left_ > 0) continue;
    missing_ = 1;
    return std::exchange(value_, {});
  }
  return std::nullopt;
}

void Conversation::Scanner::take_line() {
  const char type = line_.empty() ? '+' : line_.front();
  const std::int64_t count = line_.empty() ? 0 : std::strtoll(line_.c_str() + 1, nullptr, 10);
  if (value_.type == 0) value_.type = type;
  --missing_;
  if (type == '*' || type == '~' || type == '>' || type == '%') {
    missing_ += std::max<std::int64_t>(count, 0) * (type == '%' ? 2 : 1);
  } else if ((type == '$' || type == '=' || type == '!') && count >= 0) {
    add_word({});
    bulk_left_ = static_cast<std::uint64_t>(count) + 2;
    word_left_ = std::min<std::uint64_t>(bulk_left_ - 2, kScannedWordBytesMax);
  } else {
    add_word(line_);
  }
}

void Conversation::Scanner::add_word(std::string_view word) {
  if (value_.words.size() == kScannedWordsMax) value_.words.pop_back();
  value_.words.emplace_back(word);
}

void Conversation::on_request_bytes(std::string_view bytes) {
  while (const auto request = requests_.next(bytes)) take_request(*request);
}

void Conversation::on_reply_bytes(std::string_view bytes) {
  while (const auto reply = replies_.next(bytes)) take_reply(*reply);
}

void Conversation::take_request(const Scanner::Value& request) {
  if (request.type != '*' || request.words.empty()) return;
  Command command{.name = to_lower(request.words.front()), .timeout = {}};
  command.timeout = requested_wait(command.name, request.words);
  if (command.name.ends_with("subscribe")) {
    has_subscribed_ = true;
    command.confirmations = std::max<std::size_t>(request.words.size() - 1, 1);
  }
  unanswered_.push_back(std::move(command));
}

// Messages and invalidations answer no command, and do not end a silence.
void Conversation::take_reply(const Scanner::Value& reply) {
  if (unanswered_.empty()) return;
  Command& oldest = unanswered_.front();
  const bool may_be_event =
      (reply.type == '>' || (reply.type == '*' && has_subscribed_)) && !reply.words.empty();
  if (may_be_event && reply.words.front().ends_with("subscribe")) {
    if (reply.words.front() != oldest.name || --oldest.confirmations > 0) return;
  } else if (may_be_event && (reply.type == '>' || reply.words.front().ends_with("message"))) {
    return;
  }
  unanswered_.pop_front();
  silence_ = {};
}

std::string Conversation::pass(std::chrono::milliseconds time) {
  if (unanswered_.empty() || !unanswered_.front().timeout) return {};
  silence_ += time;
  if (silence_ <= kSilenceMax + *unanswered_.front().timeout) return {};
  return fmt::format("the command '{}' has had no reply for {} ms", unanswered_.front().name,
                     silence_.count());
}

}  // namespace ringhold::sim
