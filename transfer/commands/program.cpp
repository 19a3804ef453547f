#include "transfer/commands/program.h"

#include <utility>

#include "transfer/commands/commands.h"

namespace ringhold::transfer {

struct Program::Impl {
  Impl(const World& world, Request wanted, Surroundings around)
      : request(std::move(wanted)),
        surroundings(std::move(around)),
        tasks(world),
        cluster(tasks, request.cluster) {}

  Result<Report> run() {
    const Context context{tasks,   cluster,      *surroundings.progress,
                          request, surroundings, [this] { return is_stopping; }};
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
  std::unique_ptr<Task> task;  // last: its stack refers to the others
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
