#include "tests/sim/load/scan_watch.h"

#include <fmt/format.h>

#include <utility>

#include "common/base/check.h"
#include "tests/sim/world/sim_loop.h"

namespace ringhold::sim {

namespace {

constexpr int kKeys = 40;
constexpr const char* kPattern = "fixed:*";

std::string name_of(int i) {
  return fmt::format("fixed:{}", i);
}

std::vector<std::string> texts_in(std::string_view array) {
  std::vector<std::string> texts;
  const auto elements = split_aggregate(array);
  for (const std::string_view element : elements.ok() ? *elements : std::vector<std::string_view>()) {
    const auto value = decode_reply(element);
    if (value.ok()) texts.push_back(value->text);
  }
  return texts;
}

}  // namespace

ScanWatch::ScanWatch(SimLoop& loop, Address front, std::function<void(const std::string&)> complain)
    : loop_(loop),
      front_(std::move(front)),
      complain_(std::move(complain)),
      timer_(loop.world().scheduler.make_timer([this] { connect(); })) {}

void ScanWatch::connect() {
  parser_ = {};
  stream_ = loop_.world().network.connect(front_, Protocol::kRedis, *this);
}

void ScanWatch::stop() {
  over_ = true;
  timer_.reset();
  stream_.reset();
}

void ScanWatch::on_closed(const Error& /*why*/) {
  if (!over_) timer_->start(std::chrono::milliseconds(50));
}

void ScanWatch::on_connected() {
  begin_round();
}

void ScanWatch::begin_round() {
  if (!has_written_) {
    std::vector<std::string> mset = {"MSET"};
    for (int i = 0; i < kKeys; ++i) mset.insert(mset.end(), {name_of(i), "v"});
    return send(mset);
  }
  scans_ = !scans_;
  seen_.clear();
  scans_ ? send({"SCAN", "0", "MATCH", kPattern, "COUNT", "4"}) : send({"KEYS", kPattern});
}

void ScanWatch::send(const std::vector<std::string>& args) {
  std::string request = fmt::format("*{}\r\n", args.size());
  for (const std::string& arg : args) request += fmt::format("${}\r\n{}\r\n", arg.size(), arg);
  stream_->output().append(request);
  stream_->flush();
}

void ScanWatch::on_input() {
  while (parser_.next(stream_->input().view()) == ReplyParser::Status::kReply) {
    const std::string reply(stream_->input().view().substr(0, parser_.consumed()));
    stream_->input().consume(parser_.consumed());
    take(reply);
  }
}

void ScanWatch::take(std::string_view reply) {
  // Exempt by docs/errors.md: "The shard is down, or slower than --deadline"
  if (reply.starts_with('-')) return begin_round();
  if (!std::exchange(has_written_, true)) return begin_round();
  scans_ ? take_page(reply) : take_list(reply);
}

void ScanWatch::take_page(std::string_view reply) {
  const auto halves = split_aggregate(reply);
  INVARIANT(halves.ok() && halves->size() == 2);
  for (std::string& key : texts_in((*halves)[1])) seen_.insert(std::move(key));
  const std::string cursor = decode_reply((*halves)[0])->text;
  if (cursor != "0") return send({"SCAN", cursor, "MATCH", kPattern, "COUNT", "4"});
  for (int i = 0; i < kKeys; ++i) {
    if (!seen_.contains(name_of(i))) complain_(fmt::format("a whole SCAN did not return {}", name_of(i)));
  }
  ++rounds_;
  begin_round();
}

void ScanWatch::take_list(std::string_view reply) {
  const std::vector<std::string> keys = texts_in(reply);
  const std::size_t different = std::set(keys.begin(), keys.end()).size();
  if (keys.size() != kKeys || different != kKeys)
    complain_(fmt::format("KEYS returned {} keys, {} different ones, of {}", keys.size(), different, kKeys));
  ++rounds_;
  begin_round();
}

}  // namespace ringhold::sim
