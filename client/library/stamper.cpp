#include "client/library/stamper.h"

#include <algorithm>

#include "common/base/text.h"

namespace ringhold::client {

namespace {

using std::chrono::milliseconds;

// A stamp without a deadline would have to be remembered for ever.
constexpr milliseconds kLongest{60'000};

milliseconds steady_now() {
  return std::chrono::duration_cast<milliseconds>(std::chrono::steady_clock::now().time_since_epoch());
}

// Of a reply to TIME: seconds, and microseconds.
std::optional<milliseconds> time_in(const ReplyValue& reply) {
  if (reply.elements.size() != 2) return {};
  const auto seconds = parse_int64(reply.elements[0].text);
  const auto micros = parse_int64(reply.elements[1].text);
  if (!seconds || !micros) return {};
  return std::chrono::seconds(*seconds) + milliseconds(*micros / 1000);
}

}  // namespace

Result<void> Stamper::introduce(Connection& connection) {
  static const std::vector<std::string> ask_for_time = {"TIME"};
  const auto time = connection.call(ask_for_time);
  if (!time) return time.error();
  const std::optional<milliseconds> now = time_in(*time);
  if (!now) return Error{"exactly_once: the server does not say what time it is"};
  ahead_ = *now - steady_now();
  const auto known = connection.call(command({next_, 0}, next_));
  if (!known) return known.error();
  if (known->is_error()) return Error{"exactly_once: the server does not support stamps: " + known->text};
  return {};
}

Stamper::Stamp Stamper::next(milliseconds left) {
  const milliseconds patience = left.count() == 0 ? kLongest : std::min(left, kLongest);
  return {next_++, (steady_now() + ahead_ + patience).count()};
}

std::vector<std::string> Stamper::command(const Stamp& stamp, std::uint64_t finished_below) const {
  return {"CLIENT",
          "STAMP",
          std::to_string(session_),
          std::to_string(stamp.sequence),
          std::to_string(finished_below),
          std::to_string(stamp.deadline_ms)};
}

}  // namespace ringhold::client
