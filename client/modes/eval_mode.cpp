#include "client/modes/eval_mode.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "client/modes/batch_mode.h"
#include "client/modes/whole_input.h"
#include "common/base/text.h"
#include "common/base/text_file.h"
#include "common/resp/error_kinds.h"

namespace ringhold::client {

namespace {

// Points out a typographic quote or a no-break space, for which Lua only says "user_script:3: unexpected
// symbol".
void explain_lookalike(const std::string& path, std::string_view script, std::string_view error) {
  if (kind_of_error(error) != ErrorKind::kScriptInvalid) return;
  for (std::size_t number = 1; !script.empty(); ++number) {
    const std::string_view line = ringhold::take_line(script);
    if (error.find(fmt::format("user_script:{}:", number)) == std::string_view::npos) continue;
    for (std::size_t at = 0; at < line.size(); ++at) {
      if (const std::string_view what = describe_lookalike(line.substr(at)); !what.empty()) {
        report(Error{fmt::format("{}: line {} has {}", path, number, what)});
        return;
      }
    }
  }
}

}  // namespace

int run_eval(const Session& session, const std::string& path, std::vector<std::string> words,
             const Repetition& repetition) {
  const auto bytes = path == "-" ? read_whole_input(STDIN_FILENO) : read_whole_input(path);
  if (!bytes) return report(bytes.error());
  const auto script = read_text(*bytes);
  if (!script) return report(Error{fmt::format("{}: {}", path, script.error().message)});
  if (script->text.empty()) return report(Error{fmt::format("{}: the script is empty", path)});
  const auto comma = std::find(words.begin(), words.end(), ",");
  const std::string keys = std::to_string(comma - words.begin());
  if (comma != words.end()) words.erase(comma);
  words.insert(words.begin(), {"EVAL", script->text, keys});
  return run_one_shot(session, words, repetition,
                      [&](std::string_view error) { explain_lookalike(path, script->text, error); });
}

}  // namespace ringhold::client
