#include "dataserver/dispatch/script_job.h"

#include "cluster/peer/messages.h"
#include "common/base/check.h"
#include "dataserver/node.h"

namespace ringhold {

void ScriptJob::run(Node& node, const Call& call, RespVersion resp, MonoTime now,
                    const std::function<void(std::string_view reply)>& done) {
  auto job = std::make_shared<ScriptJob>();
  encode_arguments(job->bytes_, call.args);
  INVARIANT(decode_arguments(job->bytes_.view(), job->args_));
  job->keys_.assign(call.keys.begin(), call.keys.end());
  Call own = call;
  own.args = job->args_;
  own.keys = job->keys_;
  const auto execute = [&node, job, own, resp, now] {
    ReplyWriter reply(job->reply_, resp);
    Executor(node).run(own, reply, {.now = now});
  };
  const auto answer = [job, done] { done(job->reply_.view()); };
  if (node.work.run(execute, answer)) answer();
}

}  // namespace ringhold
