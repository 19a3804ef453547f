#include "client/modes/cluster_mode.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <iterator>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "client/modes/interrupt.h"
#include "client/modes/whole_input.h"
#include "client/text/move_view.h"
#include "client/text/status_fields.h"
#include "client/text/subcommand_help.h"
#include "common/base/shell_word.h"
#include "common/base/text.h"
#include "common/resp/error_kinds.h"

namespace ringhold::client {

namespace {

constexpr int kPollPauseMs = 200;
// The beginning of the reply to an edit that the cluster has not decided on yet.
constexpr std::string_view kPendingReply = "PENDING ";

Result<std::string> read_file(const std::string& path) {
  if (path == "-") return read_whole_input(STDIN_FILENO);
  Result<std::string> text = read_whole_input(path);
  if (text && text->empty()) return Error{fmt::format("{} is empty", path)};
  return text;
}

// A status line on stderr that is redrawn in place. If stderr is not a terminal, a reason for waiting is
// printed once, after it has lasted for several polls.
class StatusLine {
 public:
  ~StatusLine() {
    if (is_terminal_) std::fputs("\r\x1b[K", stderr);
  }
  void say(const std::string& progress, const std::string& reason) {
    const std::string text =
        is_terminal_ ? progress + (progress.empty() || reason.empty() ? "" : "; ") + reason : reason;
    polls_ = std::exchange(shown_, text) == text ? polls_ + 1 : 0;
    if (is_terminal_ && polls_ == 0) std::fputs(("\r\x1b[K" + text).c_str(), stderr);
    if (!is_terminal_ && polls_ == kPollsBeforePrinting && !text.empty())
      std::fputs(("waiting: " + text + "\n").c_str(), stderr);
  }

 private:
  static constexpr int kPollsBeforePrinting = 10;
  const bool is_terminal_ = isatty(STDERR_FILENO) == 1;
  std::string shown_;
  int polls_ = 0;
};

std::string bar(double left, double all) {
  constexpr int kColumns = 24;
  const int done = all <= 0 ? kColumns : static_cast<int>((all - left) / all * kColumns);
  return fmt::format("[{:#<{}}{:.<{}}]", "", done, "", kColumns - done);
}

std::string why_waiting(const Json& status) {
  if (std::string note = text_of(field(status, "pending"), "note"); !note.empty()) return note;
  const Json& migration = field(status, "migration");
  const Json& paused = field(migration, "paused");
  if (paused.is_boolean() && paused.get<bool>()) return "no slot moves until `ringhold cluster resume`";
  const std::vector<Json>& waits = list_of(migration, "waits");
  return waits.empty() || !waits[0].is_string() ? ""
                                                : printable(waits[0].get<std::string>(), kSentenceBytesMax);
}

// Describes the first shard or replicas that were removed from servers.json but that the cluster still needs,
// or returns an empty string. With `is_strict`, a shard that cannot report its replicas is assumed to have
// such replicas.
std::string removed_but_needed(const Json& status, bool is_strict) {
  for (const Json& shard : list_of(status, "shards")) {
    const std::optional<double> unlisted = number_of(shard, "unlisted_replicas");
    const std::string name = text_of(shard, "name");
    if (field(shard, "leaves") == true) return fmt::format("shard {} has not left yet", name);
    if (unlisted > 0.0) return fmt::format("shard {} still has replicas that are no longer listed", name);
    if (is_strict && !unlisted && number_of(shard, "slots") > 0.0)
      return fmt::format("shard {} has no leader", name);
  }
  return {};
}

// Returns an address that is in the topology but not in `file`, or an empty string. There is such an address
// if a concurrent edit has won. `file` is in the long form of servers.json.
std::string address_kept_by_other_edit(const Json& file, const Json& status) {
  std::set<std::string> listed;
  for (const Json& shard : list_of(file, "servers")) {
    for (const Json& replica : list_of(shard, "replicas")) {
      const Result<Address> address = parse_address(replica.is_string() ? replica.get<std::string>() : "");
      if (address) listed.insert(address->text());
    }
  }
  for (const Json& shard : list_of(status, "shards")) {
    for (const Json& replica : list_of(shard, "replicas")) {
      if (!listed.empty() && !listed.contains(text_of(replica, "addr"))) return text_of(replica, "addr");
    }
  }
  return {};
}

// Returns the cluster's status. It reuses the connection to the proxy that accepted the change for as long as
// that connection works, because a new connection may reach another proxy at the same address.
Result<Json> fetch_status(const Session& session, std::unique_ptr<Connection>& connection) {
  const std::vector<std::string> command = {"CLUSTER", "STATUS"};
  auto reply = connection->call(command);
  if (!reply) {
    auto opened = session.connect();
    if (!opened) return opened.error();
    connection = std::move(*opened);
    reply = connection->call(command);
  }
  if (!reply) return reply.error();
  Json status = parse_document(reply->text);
  if (!status.is_object()) return Error{"the server's status is not a JSON object"};
  return status;
}

// Waits until the file is in effect, the condition `wait` is met, and the proxy has had time to learn each
// shard's new key count. `file` is the file that was applied, or null for other commands.
int wait_for_change(const Session& session, std::unique_ptr<Connection> connection, ClusterWait wait,
                    const Json& file) {
  const double revision = number_of(file, "revision").value_or(0);
  catch_interrupts();
  StatusLine line;
  double all = 0;
  int settled_polls = 0;
  for (int polls = 0; !interrupted(); ++polls) {
    // The first poll needs no pause, because the proxy has just read the file.
    if (polls > 0) (void)::poll(nullptr, 0, kPollPauseMs);
    const Result<Json> asked = fetch_status(session, connection);
    if (!asked) return report(asked.error());
    const Json& status = *asked;
    const Json& pending = field(status, "pending");
    const bool has_revision = revision > 0 && number_of(status, "revision") >= revision;
    if (const std::string error = text_of(pending, "error"); !error.empty() && !has_revision)
      return report(Error{error});
    if (revision > 0 && !has_revision && pending.is_null())
      return report(Error{"the revision was not applied: see the proxy's log, and try again"});
    const double left = number_of(field(status, "migration"), "slots").value_or(0);
    all = std::max(all, left);
    const std::string needed = removed_but_needed(status, wait == ClusterWait::kRemoved);
    const bool is_over = needed.empty() && (left == 0 || wait == ClusterWait::kRemoved);
    settled_polls = is_over && (has_revision || pending.is_null()) ? settled_polls + 1 : 0;
    if (settled_polls > 1 && polls > 1) {
      for (const Json& shard : list_of(status, "left")) std::fputs(kept_flush_text(shard).c_str(), stderr);
      const std::string kept = wait == ClusterWait::kRemoved ? address_kept_by_other_edit(file, status) : "";
      return kept.empty() ? kExitOk
                          : report(Error{fmt::format("another edit has kept {}: do not stop it", kept)});
    }
    const std::string why = why_waiting(status);
    line.say(left > 0 ? fmt::format("{} {} of {} slots have yet to move", bar(left, all), count_text(left),
                                    count_text(all))
                      : "",
             why.empty() && left == 0 ? needed : why);
  }
  return kExitFailed;
}

// Implements `cluster drain`. It repeats the command while the reply is TRYAGAIN.
int drain(const Session& session, Connection& connection, const std::vector<std::string>& words) {
  constexpr int kPollsMax = 5 * 60 * 1000 / kPollPauseMs;
  catch_interrupts();
  std::string why;
  {
    StatusLine line;
    for (int polls = 0; polls < kPollsMax && !interrupted(); ++polls) {
      const auto reply = connection.call(words);
      if (!reply) return report(session, reply.error());
      if (reply->is_error() && !has_code(*reply, "TRYAGAIN")) return report(session, Error{reply->text});
      why = reply->is_error() ? printable(without_code(reply->text), kSentenceBytesMax) : "";
      if (why.empty()) break;
      line.say("", why);
      (void)::poll(nullptr, 0, kPollPauseMs);
    }
  }
  const std::string host = printable(words.back());
  if (!why.empty() || interrupted())
    return report(
        Error{fmt::format("{} must not be stopped yet: {}. `ringhold cluster undrain {}` ends the drain",
                          host, why, shell_word(host))});
  const bool as_json = session.output.format == OutputFormat::kJson;
  return print(as_json ? "\"OK\"\n" : fmt::format("{} has no leaders, and may be stopped\n", host))
             ? kExitOk
             : kExitFailed;
}

// Sends a command that changes the cluster, and waits as asked. Prints nothing if it succeeds.
int change_cluster(const Session& session, std::unique_ptr<Connection> connection,
                   const std::vector<std::string>& words, ClusterWait wait) {
  const auto reply = connection->call(words);
  if (!reply) return report(session, reply.error());
  if (reply->is_error()) return report(session, Error{reply->text});
  if (wait != ClusterWait::kNone) {
    const bool has_file = equals_ignore_case(words[1], "apply") && words.size() > 2;
    return wait_for_change(session, std::move(connection), wait,
                           has_file ? parse_document(words[2]) : Json());
  }
  if (reply->text.starts_with(kPendingReply)) {
    return report(Error{fmt::format(
        "the edit is saved, but not in effect yet: {}. The proxy applies it when it can, unless another edit "
        "comes first; `ringhold status` shows it",
        printable(reply->text.substr(kPendingReply.size()), kSentenceBytesMax))});
  }
  return kExitOk;
}

// Finishes `cluster balance`, given the reply to CLUSTER BALANCE. The new file is printed to stdout, and the
// plan to stderr.
int finish_balance(const Session& session, std::unique_ptr<Connection> connection, const std::string& reply,
                   ClusterWait wait, bool applies) {
  const Json balance = parse_document(reply);
  if (!field(balance, "file").is_string()) return report(Error{"the server's reply has no servers.json"});
  const auto file = field(balance, "file").get<std::string>();
  const bool as_json = session.output.format == OutputFormat::kJson;
  if (!as_json) std::fputs((plan_text(balance) + text_of(balance, "summary") + "\n").c_str(), stderr);
  if (!print(as_json ? reply + "\n" : file)) return kExitFailed;
  if (field(balance, "fits") != true)
    return report(Error{"a shard would get more keys than fit; nothing was changed"});
  if (!applies || field(balance, "changes") != true) return kExitOk;
  return change_cluster(session, std::move(connection),
                        {"CLUSTER", "APPLY", file, field(balance, "epoch").dump()}, wait);
}

bool lacks_arguments(const std::string& verb, std::size_t count) {
  if (verb == "add") return count < 2;
  return count == 0 && (verb == "plan" || verb == "remove" || verb == "forget" || verb.ends_with("drain"));
}

}  // namespace

int run_cluster(const Session& session, std::vector<std::string> words, ClusterWait wait, bool applies) {
  const std::string verb = to_lower(words[1]);
  const bool forecasts = verb == "plan" || verb == "balance";
  if (lacks_arguments(verb, words.size() - 2)) {
    std::fputs(subcommand_help("cluster", verb).c_str(), stderr);
    return kExitUsage;
  }
  if ((forecasts || verb == "apply") && words.size() >= 3) {
    Result<std::string> text = read_file(words[2]);
    if (!text) return report(text.error());
    // Reject an empty file, because the proxy would balance the running configuration instead.
    if (verb == "balance" && text->empty()) return report(Error{fmt::format("'{}' is empty", words[2])});
    words[2] = std::move(*text);
  }
  auto connection = session.connect();
  if (!connection) return report(connection.error());
  if (verb == "drain") return drain(session, **connection, words);
  const bool as_json = session.output.format == OutputFormat::kJson;
  if (!forecasts && verb != "show") {
    if (const int code = change_cluster(session, std::move(*connection), words, wait); code != kExitOk)
      return code;
    if (verb == "forget" && words.size() > 3)
      std::fputs(
          fmt::format(
              "to bring its keys back from a backup: ringhold restore ARCHIVE --shard {} --merge keep\n",
              printable(words[2]))
              .c_str(),
          stderr);
    return print(as_json ? "\"OK\"\n" : "OK\n") ? kExitOk : kExitFailed;
  }
  const auto reply = (*connection)->call(words);
  if (!reply) return report(session, reply.error());
  if (reply->is_error()) return report(session, Error{reply->text});
  if (verb == "balance") return finish_balance(session, std::move(*connection), reply->text, wait, applies);
  if (verb == "show") return print(reply->text) ? kExitOk : kExitFailed;
  return print(as_json ? reply->text + "\n" : plan_text(parse_document(reply->text))) ? kExitOk : kExitFailed;
}

}  // namespace ringhold::client
