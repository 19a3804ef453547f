#include "transfer/commands/program.h"

#include <utility>

#include "transfer/commands/commands.h"
#include "transfer/redis/redis_source.h"

namespace ringhold::transfer {

namespace {

// Adjusts the request if the address is a proxy's --one-redis address, where database 0 is a different
// database than at the main address.
Result<void> adapt_to_address(Cluster& cluster, Request& request) {
  Selection& selection = request.load.selection;
  const bool ends_job = request.ends_job();
  const bool is_of_redis = (request.verb == Verb::kImport || request.verb == Verb::kVerify) &&
                           (!ends_job || !selection.named_databases().empty());
  // A Ringhold source has both database 0 and the one-redis database, so "0" is ambiguous.
  const bool is_of_ringhold = request.verb == Verb::kRestore || request.verb == Verb::kUndoFlush ||
                              (request.verb == Verb::kExport && request.from.empty());
  const bool is_ambiguous = is_of_ringhold && !ends_job && selection.names({}) && !selection.names(kOneRedis);
  if ((!is_of_redis && !is_ambiguous) || !selection.target_tenant().empty()) return {};
  const Result<bool> is_one_redis = cluster.is_one_redis();
  if (!is_one_redis) return is_one_redis.error();
  if (!*is_one_redis) return {};
  if (is_ambiguous)
    return Error{
        "this is the address of --one-redis; nothing was changed. For its database 0, write one-redis in "
        "--database; for the other database 0, use the proxy's main address"};
  if (!request.places.empty() && is_redis_url(request.places.front())) {
    if (const Result<RedisUrl> url = parse_redis_url(request.places.front()))
      selection = with_database_of(*url, selection);
  }
  return selection.redirect_to_one_redis();
}

}  // namespace

struct Program::Impl {
  Impl(const World& world, Request wanted, Surroundings around)
      : request(std::move(wanted)),
        surroundings(std::move(around)),
        tasks(world),
        cluster(tasks, request.cluster) {}

  Result<Report> run() {
    const Context context{tasks,   cluster,      *surroundings.progress,
                          request, surroundings, [this] { return is_stopping; }};
    if (const Result<void> adapted = adapt_to_address(cluster, request); !adapted) return adapted.error();
    if (surroundings.has_terminal && !request.yes)
      request.load.confirm = [context](std::string_view question) { return context.agrees(question); };
    switch (request.verb) {
      case Verb::kBackup:
        return run_backup(context);
      case Verb::kBackupList:
        return run_backup_list(context);
      case Verb::kBackupCheck:
        return run_backup_check(context);
      case Verb::kRestore:
        return run_restore(context);
      case Verb::kUndoFlush:
        return run_undo_flush(context);
      case Verb::kImport:
        return run_import(context);
      case Verb::kVerify:
        return run_verify(context);
      case Verb::kExport:
        break;
    }
    return run_export(context);
  }

  Request request;
  Surroundings surroundings;
  bool is_stopping = false;
  Tasks tasks;
  Cluster cluster;
  Guard guard;
  std::unique_ptr<Task> task;  // Declared last, because the task's stack refers to the other members.
};

Program::Program(const World& world, Request request, Surroundings surroundings,
                 std::function<void(Result<Report>)> done)
    : impl_(std::make_unique<Impl>(world, std::move(request), std::move(surroundings))) {
  impl_->task = impl_->tasks.spawn([&impl = *impl_, done = std::move(done)] {
    impl.tasks.world().scheduler.post(impl.guard.wrap([done, outcome = impl.run()] { done(outcome); }));
  });
}

Program::~Program() = default;

bool Program::stop() {
  impl_->is_stopping = true;
  impl_->tasks.wake();
  return impl_->request.follow;
}

}  // namespace ringhold::transfer
