#include "cluster/upstream/may_publish.h"

#include <algorithm>

#include "cluster/upstream/script_texts.h"
#include "common/base/text.h"
#include "common/command/envelopes.h"

namespace ringhold {

namespace {

bool mentions_publish(std::string_view text) {
  constexpr std::string_view kWord = "publish";
  constexpr char kLowerCaseBit = 0x20;
  return std::search(text.begin(), text.end(), kWord.begin(), kWord.end(),
                     [](char one, char wanted) { return (one | kLowerCaseBit) == wanted; }) != text.end();
}

}  // namespace

bool may_publish(const UpstreamRequest& request, ScriptTexts* scripts) {
  if (!is_transaction(*request.row) && !runs_scripts(*request.row) && !is_atomic(*request.row)) return false;
  const auto judge = [&](const CommandRow& row, std::span<const std::string_view> args) {
    if (!is_script(row)) return row.has(kPubSub);
    if (row.id == CommandId::kFcall || row.id == CommandId::kFcallRo) return true;
    if (std::any_of(args.begin(), args.end(), mentions_publish)) return true;
    if (row.id == CommandId::kEval || row.id == CommandId::kEvalRo) return false;
    const auto text = scripts == nullptr ? nullptr : scripts->find(request.origin.tenant, to_lower(args[1]));
    return text == nullptr || mentions_publish(*text);
  };
  bool may = false;
  for_each_command(
      *request.row, sink_arguments(request.arguments.view()),
      [&](const CommandRow& row, std::span<const std::string_view> args) { may = may || judge(row, args); });
  return may;
}

}  // namespace ringhold
