#include "client/text/status_view.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "client/text/characters.h"
#include "client/text/move_view.h"
#include "client/text/status_fields.h"
#include "client/text/status_table.h"
#include "client/text/text_table.h"
#include "common/base/wrapping.h"
#include "common/status/job_status.h"

namespace ringhold::client {

namespace {

std::string fitted(std::string_view text, int columns) {
  return wrapped(text, {.columns = columns, .columns_of = &columns_of});
}

// Reports the hit rate, expirations and evictions of all shards that provide them.
std::string hit_rate_text(const std::vector<Json>& shards, int columns) {
  double hits = 0;
  double misses = 0;
  double expired = 0;
  double evicted = 0;
  for (const Json& shard : shards) {
    hits += number_of(shard, "hits").value_or(0);
    misses += number_of(shard, "misses").value_or(0);
    expired += number_of(shard, "expired").value_or(0);
    evicted += number_of(shard, "evicted").value_or(0);
  }
  if (hits + misses + expired + evicted <= 0) return "";
  const std::string rate = hits + misses > 0 ? fmt::format("{:.1f}%", hits * 100 / (hits + misses)) : "-";
  const std::string text =
      fmt::format("hit rate {}, {} keys expired, {} evicted", rate, count_text(expired), count_text(evicted));
  return "\n" + fitted(text, columns) + "\n";
}

// Reports the fullest shard, because the keys of one database or one hash tag are not spread over shards.
std::string fullest_text(const std::vector<Json>& shards, int columns) {
  const Json* fullest = nullptr;
  double part = 0;
  double total = 0;
  bool have_all_bounds = true;
  for (const Json& shard : shards) {
    const double bound = number_of(shard, "max_bytes").value_or(0);
    total += bound;
    have_all_bounds = have_all_bounds && bound > 0;
    const double used = number_of(shard, "bytes").value_or(0);
    if (bound <= 0 || (fullest != nullptr && used / bound <= part)) continue;
    fullest = &shard;
    part = used / bound;
  }
  if (fullest == nullptr) return "";
  const std::string which = shards.size() > 1 ? fmt::format("shard {} is the fullest, with ",
                                                            dash_if_empty(text_of(*fullest, "name")))
                                              : "";
  std::string text =
      fmt::format("memory: {}{:.0f}% of {}", which, part * 100, bytes_text(number_of(*fullest, "max_bytes")));
  // CONFIG SET maxmemory takes this total.
  if (shards.size() > 1 && have_all_bounds)
    text += fmt::format("; maxmemory is {} in all", bytes_text(total));
  return "\n" + fitted(text, columns) + "\n";
}

// Lists the unsharded databases in numerical order.
std::string databases_text(const std::vector<Json>& shards) {
  std::map<std::pair<std::size_t, std::string>, std::vector<Cell>> rows;
  for (const Json& shard : shards) {
    for (const Json& one : list_of(shard, "databases")) {
      const std::string name = dash_if_empty(text_of(one, "database"));
      rows[{name.size(), name}] = {{name},
                                   {dash_if_empty(text_of(shard, "name"))},
                                   {count_text(number_of(one, "keys"))},
                                   {bytes_text(number_of(one, "bytes"))}};
    }
  }
  if (rows.empty()) return "";
  TextTable table({{"database"}, {"shard"}, {"keys", true}, {"memory", true}});
  for (auto& [name, row] : rows) table.add(std::move(row));
  return "\n" + table.render(/*colours=*/false);
}

// Lists each database of each tenant.
std::string tenants_text(const std::vector<Json>& tenants) {
  if (tenants.empty()) return "";
  TextTable table({{"tenant"},
                   {"db"},
                   {"shard"},
                   {"keys", true},
                   {"memory", true},
                   {"ops/s here", true},
                   {"clients here", true}});
  for (const Json& tenant : tenants) {
    const auto of_limit = [&tenant](const Json& stats, const std::string& name, auto text) {
      const std::optional<double> limit = number_of(tenant, ("max_" + name).c_str());
      return text(number_of(stats, name.c_str())) + (limit > 0.0 ? " of " + text(limit) : "");
    };
    const std::string name = text_of(tenant, "name") + (field(tenant, "removed") == true ? " (removed)" : "");
    for (const Json& one : list_of(tenant, "databases")) {
      const bool is_first = number_of(one, "database") == 0.0;
      table.add({{is_first ? name : ""},
                 {count_text(number_of(one, "database"))},
                 {text_of(one, "shard")},
                 {count_text(number_of(one, "keys"))},
                 {of_limit(one, "bytes", bytes_text)},
                 {is_first ? of_limit(tenant, "ops", count_text) : ""},
                 {is_first ? of_limit(tenant, "clients", count_text) : ""}});
    }
  }
  return "\n" + table.render(/*colours=*/false);
}

// Names the shards that are missing from the totals.
std::string missing_totals_text(const std::vector<Json>& shards, int columns) {
  constexpr std::size_t kNamed = 5;
  std::vector<std::string> names;
  for (const Json& shard : shards) {
    if (!number_of(shard, "keys")) names.push_back(dash_if_empty(text_of(shard, "name")));
  }
  if (names.empty() || names.size() == shards.size()) return "";
  const std::size_t more = names.size() > kNamed + 1 ? names.size() - kNamed : 0;
  names.resize(names.size() - more);
  const std::string text =
      fmt::format("total: without {}{}, whose figures are not known", fmt::join(names, ", "),
                  more > 0 ? fmt::format(" and {} more", more) : "");
  return "\n" + fitted(text, columns) + "\n";
}

struct ReplicaCount {
  std::size_t up = 0;
  std::size_t all = 0;
};
ReplicaCount count_replicas(const std::vector<Json>& shards) {
  ReplicaCount count;
  for (const Json& shard : shards) {
    const std::vector<Json> replicas = servers_of(shard);
    count.all += replicas.size();
    for (const Json& replica : replicas) count.up += state_of(replica).word == "up" ? 1 : 0;
  }
  return count;
}

// Returns the summary line, wrapped between its parts if it is too wide.
std::string headline(const Json& status, const std::vector<Json>& shards, const ReplicaCount& count,
                     const StatusStyle& style) {
  std::string id = text_of(status, "cluster");
  constexpr int kWholeIdColumns = 100;
  constexpr std::size_t kShortId = 8;
  if (style.columns > 0 && style.columns < kWholeIdColumns && id.size() > kShortId) id.resize(kShortId);
  std::vector<std::string> parts = {
      id.empty() ? (field(status, "pending").is_null() ? "no cluster" : "no topology yet") : "cluster " + id};
  parts.push_back(fmt::format("{} {}", shards.size(), shards.size() == 1 ? "shard" : "shards"));
  parts.push_back(fmt::format("{} of {} servers up", count.up, count.all));
  std::string text;
  int width = 0;
  for (const std::string& part : parts) {
    const bool last = &part == &parts.back();
    const int more = static_cast<int>(part.size()) + (last ? 0 : 1);
    const bool breaks = style.columns > 0 && width > 0 && width + 1 + more > style.columns;
    if (!text.empty()) text += breaks ? ",\n" : ", ";
    width = breaks || width == 0 ? more : width + 1 + more;
    text +=
        last && style.colours ? coloured(part, count.up == count.all ? Colour::kGreen : Colour::kRed) : part;
  }
  return text + "\n";
}

// Reports the last failover of each shard that has had one.
std::string failovers_text(const std::vector<Json>& shards, const StatusStyle& style) {
  std::string text;
  for (const Json& shard : shards) {
    const Json& last = field(shard, "last_failover");
    const auto ago = number_of(last, "ago_ms");
    const auto took = number_of(last, "took_ms");
    if (!ago || !took) continue;
    text +=
        fitted(fmt::format("shard {} failed over {} ago; the failover took {:.2f} s",
                           dash_if_empty(text_of(shard, "name")), duration_text(*ago / 1000), *took / 1000),
               style.columns) +
        "\n";
  }
  return text.empty() ? "" : "\n" + text;
}

// Reports the shards whose clock for expiry is ahead of the real time.
std::string clock_ahead_text(const std::vector<Json>& shards, const StatusStyle& style) {
  std::string text;
  for (const Json& shard : shards) {
    const auto ahead = number_of(shard, "time_ahead_ms");
    if (!ahead || *ahead <= 0) continue;
    text += fitted(fmt::format("the expiry time of shard {} is {} ahead of the clock, because a clock was "
                               "wrong: keys with an expiry date expire too early",
                               dash_if_empty(text_of(shard, "name")), duration_text(*ahead / 1000)),
                   style.columns) +
            "\n";
  }
  return text.empty() ? "" : "\n" + text;
}

// Reports the replicas whose keys differ, or once differed, from those of other replicas.
std::string differences_text(const std::vector<Json>& shards, const StatusStyle& style) {
  std::string text;
  for (const Json& shard : shards) {
    for (const Json& replica : servers_of(shard)) {
      if (number_of(replica, "differences").value_or(0) <= 0) continue;
      const bool differs = field(replica, "differs") == true;
      const std::string line = fitted(
          fmt::format("the keys of {} {} those of other replicas of shard {}: see its log",
                      dash_if_empty(text_of(replica, "addr")), differs ? "differ from" : "once differed from",
                      dash_if_empty(text_of(shard, "name"))),
          style.columns);
      text += (style.colours ? coloured(line, differs ? Colour::kRed : Colour::kYellow) : line) + "\n";
    }
  }
  return text.empty() ? "" : "\n" + text;
}

// Reports the known reasons why servers are not up, one on each line.
std::string reasons_text(const std::vector<Json>& shards, const StatusStyle& style) {
  std::string text;
  for (const Json& shard : shards) {
    for (const Json& replica : servers_of(shard)) {
      const ReplicaState state = state_of(replica);
      if (state.reason.empty()) continue;
      text += fitted(fmt::format("{} is {}: {}", dash_if_empty(text_of(replica, "addr")), state.word,
                                 state.reason),
                     style.columns) +
              "\n";
    }
  }
  return text.empty() ? "" : "\n" + text;
}

// Reports the newest backup. It says that there is none only if all shards have answered.
std::string backup_text(const Json& backup, const std::vector<Json>& shards, const StatusStyle& style) {
  constexpr double kStaleMs = 60'000;  // A continuous backup is normally only a few seconds behind.
  const auto age_ms = number_of(backup, "age_ms");
  const bool follows = field(backup, "follows") == true;
  const auto is_known = [](const Json& shard) { return number_of(shard, "keys").has_value(); };
  const bool are_known = std::all_of(shards.begin(), shards.end(), is_known);
  if (!backup.is_object() || shards.empty()) return "";
  const bool is_stale = follows && age_ms.value_or(0) > kStaleMs;
  std::string text;
  if (!age_ms && !are_known) {
    text = "not known while a shard does not answer";
  } else if (!age_ms) {
    text = follows ? "a continuous backup was started, and cannot restore anything yet"
                   : "none yet; `ringhold backup DIR` makes one";
  } else if (is_stale) {
    text =
        fmt::format("the continuous backup is {} behind; see whether `ringhold backup --follow` still runs",
                    duration_text(*age_ms / 1000));
  } else {
    text = follows ? fmt::format("the continuous backup is {} behind", duration_text(*age_ms / 1000))
                   : fmt::format("the newest is {} old", duration_text(*age_ms / 1000));
  }
  text = fitted("backup: " + text, style.columns);
  return "\n" + (style.colours && is_stale ? coloured(text, Colour::kRed) : text) + "\n";
}

std::string flushes_text(const Json& flushes, const StatusStyle& style) {
  std::string text;
  const auto newest = number_of(flushes, "newest_ms");
  if (const auto until = number_of(flushes, "kept_until_ms"); newest && until) {
    text = fitted(fmt::format("flush: `ringhold undo-flush` can undo the flush of {} until {}",
                              time_text(*newest), time_text(*until)),
                  style.columns) +
           "\n";
  }
  if (const auto given_up = number_of(flushes, "given_up_ms")) {
    const std::string line =
        fitted(fmt::format("flush: a replica could not keep the keys of the flush at {}: see its log",
                           time_text(*given_up)),
               style.columns);
    text += (style.colours ? coloured(line, Colour::kYellow) : line) + "\n";
  }
  return text.empty() ? "" : "\n" + text;
}

// Describes an unfinished restore or import.
std::string job_text(const Json& job, const StatusStyle& style) {
  if (!job.is_object()) return "";
  const std::string error = text_of(job, "error");
  const bool is_stalled = field(job, "stalled") == true;
  const std::string id = text_of(job, "id");
  const std::string_view subcommand = subcommand_of_job(text_of(job, "title"));
  const std::string state =
      subcommand == "export" ? "has closed the cluster to clients. `ringhold export --abort` opens it again"
      : !error.empty()       ? "has failed: " + error + ". `--abort` gives it up"
      : is_stalled           ? "has stopped sending. The same command resumes it, and `--abort` gives it up"
      : text_of(job, "phase") == "readable"
          ? "follows its source until `ringhold import --finish`. If it was "
            "interrupted, the same command resumes it, and `--abort` gives it up"
          : "has not ended. If it was interrupted, the same command resumes it, "
            "and `--abort` gives it up";
  const std::string text =
      fitted(fmt::format("{}: `{}`{} {}", subcommand, dash_if_empty(text_of(job, "title")),
                         id.empty() ? "" : " (--job " + id + ")", state),
             style.columns);
  return "\n" +
         (style.colours ? coloured(text, error.empty() && !is_stalled ? Colour::kYellow : Colour::kRed)
                        : text) +
         "\n";
}

// Lists the warnings that no other part of the output shows.
std::string warnings_text(const Json& status, const StatusStyle& style) {
  constexpr std::string_view kKinds[] = {"directory",   "disk",       "draining", "zone",    "replicas",
                                         "behind",      "users",      "quota",    "copies",  "wait",
                                         "leader-zone", "shard-down", "quorum",   "leaving", "locks"};
  std::string text;
  for (const Json& warning : list_of(status, "warnings")) {
    if (std::find(std::begin(kKinds), std::end(kKinds), text_of(warning, "kind")) == std::end(kKinds))
      continue;
    const std::string line = fitted(text_of(warning, "text"), style.columns);
    const Colour colour = text_of(warning, "kind") == "shard-down" ? Colour::kRed : Colour::kYellow;
    text += (style.colours ? coloured(line, colour) : line) + "\n";
  }
  return text.empty() ? "" : "\n" + text;
}

std::string settings_text(const std::vector<Json>& settings, const StatusStyle& style) {
  std::string text;
  for (const Json& one : settings) {
    const std::string shard = text_of(one, "shard");
    text += fmt::format("{}{} '{}'{}", text.empty() ? "" : ", ", text_of(one, "name"), text_of(one, "value"),
                        shard.empty() ? "" : " at shard " + shard);
  }
  return text.empty() ? "" : "\n" + fitted("set by CONFIG SET: " + text, style.columns) + "\n";
}

// Describes an edit of servers.json that the cluster has not applied.
std::string pending_text(const Json& pending, const StatusStyle& style) {
  if (!pending.is_object()) return "";
  const std::string file = text_of(pending, "file");
  const std::string error = text_of(pending, "error");
  std::string text = dash_if_empty(error.empty() ? text_of(pending, "note") : error);
  // Most errors about a file already name the file and the line.
  if (!text.starts_with(file)) {
    const auto line = number_of(pending, "line");
    text = (line && *line > 0 ? fmt::format("{}, line {:.0f}: ", file, *line) : file + ": ") + text;
  }
  text = fitted(text, style.columns);
  return "\n" + (style.colours ? coloured(text, error.empty() ? Colour::kYellow : Colour::kRed) : text) +
         "\n";
}

}  // namespace

Result<std::string> render_status(std::string_view document, const StatusStyle& style) {
  const Json status = parse_document(document);
  if (!status.is_object()) return Error{"the server's status is no JSON object"};
  const std::vector<Json>& shards = list_of(status, "shards");
  std::string out = headline(status, shards, count_replicas(shards), style);
  if (!shards.empty()) out += "\n" + render_shards(shards, style);
  out += missing_totals_text(shards, style.columns);
  out += fullest_text(shards.empty() ? std::vector<Json>(1, field(status, "lone_cache")) : shards,
                      style.columns);
  out += hit_rate_text(shards, style.columns);
  out += databases_text(shards);
  out += tenants_text(list_of(status, "tenants"));
  out += backup_text(field(status, "backup"), shards, style);
  out += flushes_text(field(status, "flushes"), style);
  for (const Json& job : list_of(status, "jobs")) out += job_text(job, style);
  if (const auto revision = number_of(status, "revision"))
    out += fmt::format("\nservers.json: revision {:.0f}\n", *revision);
  out += settings_text(list_of(status, "settings"), style);
  out += failovers_text(shards, style);
  out += clock_ahead_text(shards, style);
  out += differences_text(shards, style);
  out += reasons_text(shards, style);
  out += warnings_text(status, style);
  for (const std::string& text : {moves_text(field(status, "migration")),
                                  departed_shards_text(field(status, "left"), field(status, "given_up"))}) {
    if (!text.empty()) out += "\n" + text;
  }
  return out + pending_text(field(status, "pending"), style);
}

}  // namespace ringhold::client
