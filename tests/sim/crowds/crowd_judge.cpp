#include "tests/sim/crowds/crowd_judge.h"

#include <fmt/format.h>

namespace ringhold::sim {

namespace {
constexpr std::chrono::milliseconds kPlainWaitMax{500};
}  // namespace

void CrowdJudge::answered(const CrowdRequest& request, std::chrono::microseconds wait) {
  ++requests_;
  if (promises_.short_waits && request.shape == RequestShape::kPlain && wait > kPlainWaitMax)
    complain("wait", fmt::format("a plain {} has waited for {} ms", request.steps[0].command[0],
                                 wait.count() / 1000));
}

void CrowdJudge::failed(const CrowdRequest& request, const std::string& why) {
  ++requests_;
  ++failures_;
  if (!promises_.no_errors || request.needs_stopped_shard) return;
  complain(request.shape == RequestShape::kPlain ? "plain error" : "error",
           fmt::format("call {} ({}) has failed with all its shards up: {}", request.number,
                       shape_row(request.shape).name, why));
}

std::chrono::nanoseconds CrowdJudge::work_done() {
  std::chrono::nanoseconds sum{0};
  for (const SimServer& server : site_.cluster().servers()) sum += server.process->work_done;
  return sum;
}

CrowdCost CrowdJudge::measure(const std::function<void()>& action) {
  const MonoTime start = site_.world().now();
  const std::chrono::nanoseconds before = work_done();
  action();
  return {site_.world().now() - start, work_done() - before};
}

void CrowdJudge::complain(const std::string& kind, const std::string& finding) {
  if (site_.going())
    findings_.try_emplace(kind,
                          fmt::format("{} (found at {:.6f} s)", finding, seconds_of(site_.world().now())));
}

void CrowdJudge::limit_ratio(const std::string& name, double ratio, double most) {
  describe(fmt::format("{} {:.2f}", name, ratio));
  if (ratio > most) complain(name, fmt::format("{} is {:.2f}, and may be {}", name, ratio, most));
}

void CrowdJudge::describe(const std::string& text) {
  site_.note(text);
  description_ += "; " + text;
}

RunResult CrowdJudge::verdict(bool is_strict) {
  std::string excused;
  for (const auto& [kind, finding] : findings_) {
    if (is_strict) {
      site_.world().violation(finding);
    } else {
      excused += (excused.empty() ? "" : "; ") + finding;
    }
  }
  RunResult result = site_.result();
  result.plan += description_;
  result.requests = requests_;
  result.failed_requests = failures_;
  result.errors = excused;
  return result;
}

}  // namespace ringhold::sim
