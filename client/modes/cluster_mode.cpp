#include "client/modes/cluster_mode.h"

#include <fmt/core.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <iterator>
#include <string_view>
#include <utility>
#include <vector>

#include "client/modes/interrupt.h"
#include "client/modes/whole_input.h"
#include "client/text/move_view.h"
#include "client/text/status_fields.h"
#include "common/base/text.h"

namespace ringhold::client {

namespace {

constexpr std::string_view kVerbs[] = {"add", "apply", "forget", "pause", "plan", "remove", "resume"};
constexpr int kLookPauseMs = 200;

Result<std::string> read_file(const std::string& path) {
  if (path == "-") return read_whole_input(STDIN_FILENO);
  Result<std::string> text = read_whole_input(path);
  if (text && text->empty()) return Error{fmt::format("{} is empty", path)};
  return text;
}

// One line that is drawn over. Where nobody looks, only what has been waited for during some looks is told,
// once.
class StandLine {
 public:
  ~StandLine() {
    if (is_terminal_) std::fputs("\r\x1b[K", stderr);
  }
  void say(const std::string& progress, const std::string& reason) {
    const std::string text =
        is_terminal_ ? progress + (progress.empty() || reason.empty() ? "" : "; ") + reason : reason;
    looks_ = std::exchange(shown_, text) == text ? looks_ + 1 : 0;
    if (is_terminal_ && looks_ == 0) std::fputs(("\r\x1b[K" + text).c_str(), stderr);
    if (!is_terminal_ && looks_ == kLooksToTell && !text.empty())
      std::fputs(("waiting: " + text + "\n").c_str(), stderr);
  }

 private:
  static constexpr int kLooksToTell = 10;
  const bool is_terminal_ = isatty(STDERR_FILENO) == 1;
  std::string shown_;
  int looks_ = 0;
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

// Until nothing is to move, the file is in force, and the proxy has had the time to hear how many keys each
// shard has now.
int wait_for_moves(const Session& session) {
  catch_interrupts();
  StandLine line;
  double all = 0;
  int calm_looks = 0;
  for (int looks = 0; !interrupted(); ++looks) {
    // The proxy has just read the file.
    if (looks > 0) (void)::poll(nullptr, 0, kLookPauseMs);
    const auto connection = Connection::open(session.tls, session.connection);
    if (!connection) return report(connection.error());
    const auto reply = (*connection)->call(std::vector<std::string>{"CLUSTER", "STATUS"});
    if (!reply) return report(reply.error());
    const Json status = parse_document(reply->text);
    if (!status.is_object()) return report(Error{"the server's status is not a JSON object"});
    const Json& pending = field(status, "pending");
    if (const std::string error = text_of(pending, "error"); !error.empty()) return report(Error{error});
    const double left = number_of(field(status, "migration"), "slots").value_or(0);
    all = std::max(all, left);
    calm_looks = left == 0 && pending.is_null() ? calm_looks + 1 : 0;
    if (calm_looks > 1 && looks > 1) return kExitOk;
    line.say(left > 0 ? fmt::format("{} {} of {} slots have yet to move", bar(left, all), count_text(left),
                                    count_text(all))
                      : "",
             why_waiting(status));
  }
  return kExitFailed;
}

}  // namespace

bool is_about_cluster(const std::vector<std::string>& words) {
  return words.size() > 1 && equals_ignore_case(words[0], "cluster") &&
         std::any_of(std::begin(kVerbs), std::end(kVerbs),
                     [&words](std::string_view verb) { return equals_ignore_case(words[1], verb); });
}

int run_cluster(const Session& session, std::vector<std::string> words, bool waits) {
  const bool plans = equals_ignore_case(words[1], "plan");
  if ((plans || equals_ignore_case(words[1], "apply")) && words.size() == 3) {
    Result<std::string> text = read_file(words[2]);
    if (!text) return report(text.error());
    words[2] = std::move(*text);
  }
  const auto connection = Connection::open(session.tls, session.connection);
  if (!connection) return report(connection.error());
  const auto reply = (*connection)->call(words);
  if (!reply) return report(reply.error());
  if (reply->is_error()) return report(Error{reply->text});
  const bool as_json = session.output.format == OutputFormat::kJson;
  if (plans) {
    const Json plan = parse_document(reply->text);
    return print(as_json ? reply->text + "\n" : plan_text(plan)) ? kExitOk : kExitFailed;
  }
  if (waits) {
    if (const int code = wait_for_moves(session); code != kExitOk) return code;
  }
  return print(as_json ? "\"OK\"\n" : "OK\n") ? kExitOk : kExitFailed;
}

}  // namespace ringhold::client
