#include "tests/sim/transfer/tool.h"

#include <fmt/format.h>

#include <array>
#include <utility>

#include "transfer/base/times.h"

namespace ringhold::sim {

namespace {

std::string title_of(const transfer::Request& request) {
  constexpr std::array kVerbs = {"backup", "backup list", "backup check", "restore",
                                 "import", "verify",      "export",       "undo-flush"};
  constexpr std::array kExisting = {"", " --replace", " --merge keep", " --merge overwrite"};
  return fmt::format("{}{}{}{}{}{}{}", kVerbs.at(static_cast<std::size_t>(request.verb)),
                     request.follow ? " --follow" : "", request.abort ? " --abort" : "",
                     request.finish ? " --finish" : "", request.to.empty() ? "" : " --to ", request.to,
                     kExisting.at(static_cast<std::size_t>(request.load.existing)));
}

}  // namespace

Tool::Tool(Site& site, Bucket& bucket)
    : site_(site), bucket_(bucket), process_(site.add_process("tool", Role::kAdmin)) {
  process_.after_turn = [this] {
    ++turns_;
    if (loading_turns_ > 0) ++loading_turns_;
  };
}

Tool::~Tool() {
  kill();
  process_.after_turn = nullptr;
}

void Tool::start(transfer::Request request) {
  kill();
  title_ = title_of(request);
  say(title_);
  has_ended_ = false;
  error_.clear();
  state_.clear();
  fields_ = nlohmann::json::object();
  turns_ = loading_turns_ = 0;
  request.cluster.address = site_.front();
  request.work_dir = "work";
  static_cast<void>(process_.files().make_directory(request.work_dir));
  SimLoop& loop = process_.add_loop("main");
  const transfer::Surroundings surroundings{
      .progress = this,
      .open_store =
          [this](transfer::Tasks& tasks, const std::string& location) {
            return Result<std::unique_ptr<transfer::ObjectStore>>(
                bucket_.open(site_.world(), tasks, location));
          },
      .redis_network = [&loop](bool /*with_tls*/) { return Result<Network*>(&loop.world().network); }};
  site_.world().run_on(loop, [&] {
    program_ = std::make_unique<transfer::Program>(
        loop.world(), std::move(request), surroundings,
        [this](const Result<transfer::Report>& report) { on_end(report); });
  });
}

void Tool::on_end(const Result<transfer::Report>& report) {
  has_ended_ = true;
  error_ = report ? report->failure : report.error().message;
  if (report) fields_ = nlohmann::json::parse(report->fields.encode());
  say(error_.empty() ? fields_.dump() : "fails: " + error_);
  program_.reset();
}

void Tool::kill() {
  if (is_running()) say("is killed");
  process_.crash(CrashMode::kReset, [this] { program_.reset(); });
}

void Tool::stop() {
  bool ends_in_order = false;
  if (is_running())
    site_.world().run_on(*process_.loops().front(), [&] { ends_in_order = program_->stop(); });
  if (!ends_in_order || !wait()) site_.fail(fmt::format("`{}` does not stop in order: {}", title_, error_));
}

bool Tool::run_until(const std::function<bool()>& moment, std::chrono::microseconds bound) {
  site_.world().run_until([&] { return !is_running() || moment(); }, bound);
  return is_running() && site_.going();
}

bool Tool::wait() {
  if (run_until([] { return false; })) site_.fail(fmt::format("`{}` does not end", title_));
  return has_succeeded() && site_.going();
}

bool Tool::run(const transfer::Request& request) {
  start(request);
  return wait();
}

bool Tool::demand(const transfer::Request& request) {
  if (!run(request)) site_.fail(fmt::format("`{}` fails without a fault: {}", title_, error_));
  return site_.going();
}

void Tool::begin(std::string_view stage) {
  if (stage == "loading") loading_turns_ = 1;
}

void Tool::say(std::string_view text) {
  site_.note(fmt::format("{}: {}", process_.name(), text));
}

transfer::Request archive_request(transfer::Verb verb) {
  transfer::Request request;
  request.verb = verb;
  request.places = {"s3://bucket/archive"};
  return request;
}

std::string time_argument(UnixMs time) {
  return fmt::format("@{}.{:03}", time / 1000, time % 1000);
}

UnixMs time_field(const nlohmann::json& fields, const std::string& name) {
  if (!fields.contains(name) || !fields[name].is_string()) return 0;
  const Result<UnixMs> time = transfer::parse_time(fields[name].get<std::string>(), 0);
  return time ? *time : 0;
}

}  // namespace ringhold::sim
