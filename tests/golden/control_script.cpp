#include "tests/golden/control_script.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "common/base/text.h"
#include "tests/golden/raft_text.h"

namespace ringhold::golden {

using namespace control;

namespace {

std::optional<Address> address_in(std::string_view word) {
  const Result<Address> address = parse_address(word);
  return address.ok() ? std::optional(*address) : std::nullopt;
}

std::optional<std::vector<Address>> addresses_in(std::string_view word) {
  std::vector<Address> addresses;
  while (!word.empty()) {
    const std::size_t end = std::min(word.find(','), word.size());
    const auto address = address_in(word.substr(0, end));
    if (!address) return std::nullopt;
    addresses.push_back(*address);
    word.remove_prefix(std::min(end + 1, word.size()));
  }
  return addresses;
}

// "a=a:1,a:2/2": name, replicas, weight.
std::optional<ShardSpec> spec_in(std::string_view word) {
  ShardSpec spec;
  const std::size_t equals = word.find('=');
  const std::size_t slash = std::min(word.find('/'), word.size());
  if (equals == std::string_view::npos || equals > slash) return std::nullopt;
  spec.name = word.substr(0, equals);
  const auto replicas = addresses_in(word.substr(equals + 1, slash - equals - 1));
  if (!replicas || replicas->empty()) return std::nullopt;
  spec.replicas = *replicas;
  if (slash < word.size()) {
    const auto weight = parse_uint64(word.substr(slash + 1));
    if (!weight) return std::nullopt;
    spec.weight = static_cast<std::uint32_t>(*weight);
  }
  return spec;
}

std::optional<ServersFile> file_in(const std::vector<std::string_view>& words) {
  ServersFile file;
  for (const std::string_view word : words) {
    // "r7": the revision; "e3": the epoch.
    if (const auto number = parse_uint64(word.substr(1)); number && (word[0] == 'r' || word[0] == 'e')) {
      (word[0] == 'r' ? file.revision : file.epoch) = number;
      continue;
    }
    const auto spec = spec_in(word);
    if (!spec) return std::nullopt;
    file.servers.push_back(*spec);
  }
  std::sort(file.servers.begin(), file.servers.end(),
            [](const ShardSpec& a, const ShardSpec& b) { return a.name < b.name; });
  return file.servers.empty() ? std::nullopt : std::optional(file);
}

}  // namespace

const std::vector<ControlScript::Row>& ControlScript::rows() {
  using C = ControlScript;
  static const std::vector<Row> all = {
      {"server", &C::server},     {"start", &C::start},   {"file", &C::file},
      {"broken", &C::broken},     {"up", &C::up},         {"down", &C::down},
      {"decide", &C::decide},     {"lose", &C::lose},     {"other", &C::other},
      {"wait", &C::wait},         {"proxy", &C::proxy},   {"remember", &C::remember},
      {"listed", &C::listed},     {"member", &C::member}, {"gone", &C::gone},
      {"join", &C::join},         {"plan", &C::plan},     {"keys", &C::keys},
      {"update", &C::update},     {"forget", &C::forget}, {"command", &C::command},
      {"replicas", &C::replicas}, {"prefer", &C::prefer}, {"zone", &C::zone},
      {"elect", &C::elect},       {"spread", &C::spread},
  };
  return all;
}

std::vector<std::string> ControlScript::run(const std::vector<std::string>& commands) {
  lines_.clear();
  for (std::string_view line : commands) {
    constexpr std::string_view kSilently = "silently ";
    const bool is_silent = line.starts_with(kSilently);
    if (is_silent) line.remove_prefix(kSilently.size());
    if (!run_line(line)) lines_.push_back(fmt::format("not understood: {}", line));
    for (std::string& said : world_.take_lines()) {
      if (!is_silent) lines_.push_back(std::move(said));
    }
  }
  if (lines_.empty()) lines_.emplace_back("nothing");
  return lines_;
}

bool ControlScript::run_line(std::string_view line) {
  Words rest = words(line);
  const auto row = std::find_if(rows().begin(), rows().end(), [&rest](const Row& one) {
    return !rest.empty() && one.name == rest.front();
  });
  if (row == rows().end()) return false;
  rest.erase(rest.begin());
  return (this->*row->directive)(rest);
}

// --- servers and the file ---

// server ADDRESS,… cache|log; server ADDRESS as OTHER: another name for that one.
bool ControlScript::server(const Words& words) {
  if (words.size() == 3 && words[1] == "as") {
    const auto alias = address_in(words[0]);
    const auto other = address_in(words[2]);
    if (!alias || !other || world_.find(*other) == nullptr) return false;
    const ControlWorld::Server same = *world_.find(*other);
    world_.add(*alias, same.keeps_log) = same;
    return true;
  }
  if (words.size() != 2 || (words[1] != "cache" && words[1] != "log")) return false;
  const auto addresses = addresses_in(words[0]);
  if (!addresses) return false;
  for (const Address& address : *addresses) world_.add(address, words[1] == "log");
  return true;
}

bool ControlScript::start(const Words& words) {
  const auto file = file_in(words);
  if (file) world_.take(FileRead{*file, Origin::kStart});
  return file.has_value();
}

bool ControlScript::file(const Words& words) {
  const auto file = file_in(words);
  if (file) world_.take(FileRead{*file});
  return file.has_value();
}

bool ControlScript::broken(const Words& words) {
  std::string why;
  for (const std::string_view word : words) why += (why.empty() ? "" : " ") + std::string(word);
  world_.take(FileBroken{why});
  return true;
}

bool ControlScript::up(const Words& words) {
  const auto addresses = words.size() == 1 ? addresses_in(words[0]) : std::nullopt;
  if (!addresses) return false;
  for (const Address& address : *addresses) {
    ControlWorld::Server* server = world_.find(address);
    if (server == nullptr) return false;
    server->is_up = true;
    if (world_.topology() != nullptr) server->topology = world_.topology();
    world_.hear(address);
  }
  return true;
}

bool ControlScript::down(const Words& words) {
  const auto addresses = words.size() == 1 ? addresses_in(words[0]) : std::nullopt;
  if (!addresses) return false;
  for (const Address& address : *addresses) {
    ControlWorld::Server* server = world_.find(address);
    if (server == nullptr) return false;
    server->is_up = false;
    world_.hear(address);
  }
  return true;
}

// keys ADDRESS COUNT: what it reports to have
bool ControlScript::keys(const Words& words) {
  const auto address = words.size() == 2 ? address_in(words[0]) : std::nullopt;
  const auto count = address ? parse_uint64(words[1]) : std::nullopt;
  ControlWorld::Server* server = count ? world_.find(*address) : nullptr;
  if (server == nullptr) return false;
  server->keys = *count;
  world_.hear(*address);
  return true;
}

bool ControlScript::decide(const Words& words) {
  return words.empty() && world_.decide(/*answers=*/true);
}

// It is decided, and the answer gets lost.
bool ControlScript::lose(const Words& words) {
  return words.size() == 1 && words[0] == "answer" && world_.decide(/*answers=*/false);
}

bool ControlScript::wait(const Words& words) {
  const auto time = parse_duration(words.size() == 1 ? words[0] : "");
  if (!time.ok()) return false;
  now_ += *time;
  world_.wait(*time);
  return true;
}

// remember ADDRESS,…: it was restarted, and goes by no topology until that is confirmed.
bool ControlScript::remember(const Words& words) {
  const auto addresses = words.size() == 1 ? addresses_in(words[0]) : std::nullopt;
  if (!addresses) return false;
  for (const Address& address : *addresses) {
    ControlWorld::Server* server = world_.find(address);
    if (server == nullptr || server->topology == nullptr) return false;
    server->remembered = std::exchange(server->topology, nullptr);
    server->has_decided = false;
  }
  return true;
}

// other SHARD…: by way of another proxy, somebody else has made the cluster this.
bool ControlScript::other(const Words& words) {
  const auto file = file_in(words);
  return file && world_.make_elsewhere(file->servers);
}

// proxy restarts [read-only]
bool ControlScript::proxy(const Words& words) {
  const bool is_read_only = words.size() == 2 && words[1] == "read-only";
  if (words.size() != (is_read_only ? 2U : 1U) || words[0] != "restarts") return false;
  world_.restart_proxy(/*has_stored_basis=*/!is_read_only);
  return true;
}

// The proxy brings its file up to date, if it may.
bool ControlScript::update(const Words& words) {
  world_.update_file();
  return words.empty();
}

// command: what CLUSTER ADD and the like would begin with
bool ControlScript::command(const Words& words) {
  world_.show_file_to_edit();
  return words.empty();
}

// forget SHARD
bool ControlScript::forget(const Words& words) {
  if (words.size() == 1) world_.take(ChangeAsked{.forgotten = std::string(words[0])});
  return words.size() == 1;
}

}  // namespace ringhold::golden
