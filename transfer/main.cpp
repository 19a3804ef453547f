// ringhold-transfer: carries out `ringhold backup`, `restore`, `undo-flush`, `import`, `verify` and `export`.
#include <fmt/format.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <unistd.h>

#include <cctype>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "common/base/standard_streams.h"
#include "common/disk/file_lock.h"
#include "common/loop/process.h"
#include "common/loop/signals.h"
#include "common/net/reactor.h"
#include "common/tls/certificate.h"
#include "common/tls/certificate_files.h"
#include "common/tls/certificate_reloader.h"
#include "transfer/commands/program.h"
#include "transfer/process/options.h"
#include "transfer/process/progress_lines.h"
#include "transfer/process/work_dir.h"
#include "transfer/storage/encrypted_store.h"

namespace ringhold::transfer {
namespace {

Result<std::unique_ptr<ObjectStore>> open_archive_store(Tasks& tasks, const std::string& place,
                                                        const Options& options) {
  ArchiveSecrets secrets;
  if (!options.encryption_key_file.empty()) {
    Result<ArchiveSecrets> read = read_archive_secrets(tasks.world().disk, options.encryption_key_file);
    if (!read) return read.error();
    secrets = std::move(*read);
  }
  Result<std::unique_ptr<ObjectStore>> store = open_store(tasks, place, options.s3);
  if (!store) return store;
  return with_encryption(std::move(*store), std::move(secrets));
}

// Prints `question` and reads one line. It waits with poll(), because a signal interrupts poll() but not
// read().
std::optional<std::string> ask_user(std::string_view question) {
  constexpr std::size_t kAnswerBytesMax = 100;
  write_stderr(question);
  std::string line;
  pollfd input{STDIN_FILENO, POLLIN, 0};
  char byte = 0;
  while (line.size() < kAnswerBytesMax && poll(&input, 1, -1) > 0 && read(STDIN_FILENO, &byte, 1) == 1 &&
         byte != '\n') {
    if (std::isspace(static_cast<unsigned char>(byte)) == 0) line += byte;
  }
  const bool has_line = byte == '\n';
  if (!has_line || isatty(STDIN_FILENO) != 1) write_stderr("\n");
  return has_line || (!line.empty() && isatty(STDIN_FILENO) != 1) ? std::optional(line) : std::nullopt;
}

// Returns true if the user can be asked a question. A background process does not count, because reading the
// answer would stop it.
bool is_at_terminal() {
  const pid_t foreground = tcgetpgrp(STDIN_FILENO);
  return isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1 &&
         (foreground <= 0 || foreground == getpgrp());
}

Error interruption(const Request& request) {
  if (request.verb != Verb::kExport || !request.finish)
    return Error{"interrupted; repeat the command to go on"};
  return Error{
      "interrupted, and the cluster may be closed: repeat the command, or open the cluster with `ringhold "
      "export --abort`"};
}

Result<Report> run_on(Reactor& reactor, const Options& options) {
  ProgressLines progress(reactor.loop(), write_stderr, isatty(STDERR_FILENO) == 1);
  std::unique_ptr<Network> redis;
  const Surroundings surroundings{
      .progress = &progress,
      .open_store = [&](Tasks& tasks,
                        const std::string& place) { return open_archive_store(tasks, place, options); },
      .is_locked = is_file_locked,
      .redis_network = [&](bool with_tls) -> Result<Network*> {
        auto made =
            make_redis_network(reactor.loop(), with_tls ? std::optional(options.source_tls) : std::nullopt);
        if (!made) return made.error();
        redis = std::move(*made);
        return redis.get();
      },
      .ask =
          [&progress](std::string_view question) {
            progress.clear();
            return ask_user(question);
          },
      .has_terminal = !options.json && is_at_terminal()};
  Result<Report> outcome = interruption(options.request);
  Program program(reactor.world(), options.request, surroundings, [&](Result<Report> report) {
    outcome = std::move(report);
    reactor.loop().stop();
  });
  // The first signal lets a command with --follow finish cleanly. A second signal stops it immediately.
  bool was_signalled = false;
  const SignalWatch signals(reactor.loop(), SignalWatch::Kind::kStop, [&](int /*signal*/) {
    if (std::exchange(was_signalled, true) || !program.stop()) reactor.loop().stop();
  });
  reactor.loop().run();
  progress.clear();
  if (outcome) outcome->fields.texts("warnings", progress.warnings());
  return outcome;
}

Result<Report> carry_out(Options options) {
  prepare_process();
  if (options.request.follow) queue_standard_streams();
  CertificateFiles::Options files{.files = options.tls, .needs = {.role = Role::kAdmin}};
  // A short-lived command needs no certificate warnings. If its certificate is refused, it reports the
  // cluster's error.
  if (!options.request.follow) files.warn = [](const std::string& /*text*/) {};
  CertificateFiles tls(std::move(files));
  if (const Result<void> loaded = options.needs_cluster() ? tls.load() : Result<void>(); !loaded)
    return loaded.error();
  queue_stop_signals();  // A signal must not end the process before the work directory is removed.
  const auto work_dir =
      options.needs_work_dir() ? WorkDir::make(options.work_root) : std::unique_ptr<WorkDir>();
  if (!work_dir) return work_dir.error();
  if (*work_dir != nullptr) options.request.work_dir = (*work_dir)->path();
  options.request.load.records_total_keys = true;
  if (const X509* own =
          tls.context() != nullptr ? SSL_CTX_get0_certificate(tls.context()->client()) : nullptr)
    options.request.certificate_name = certificate_exact_name(own);
  Reactor reactor(std::make_shared<ProcessResources>(), tls.context());
  // A command with --follow may outlive its certificate, so it reloads the certificate files.
  std::optional<CertificateReloader> certificates;
  if (options.request.follow) {
    certificates.emplace(reactor.world(), std::move(tls),
                         [&reactor](TlsContextPtr context) { reactor.network().use(std::move(context)); });
  }
  return run_on(reactor, options);
}

int print_outcome(const Options& options, Result<Report> outcome) {
  Report report = outcome ? std::move(*outcome) : Report{.failure = outcome.error().message};
  const bool is_ok = report.failure.empty();
  if (options.json) {
    report.fields.flag("ok", is_ok);
    if (!is_ok) report.fields.text("error", report.failure);
    report.lines = {report.fields.encode()};
  }
  bool is_printed = true;
  for (const std::string& line : report.lines) is_printed = write_stdout(line + "\n") && is_printed;
  if (!is_ok) write_stderr(fmt::format("{}: {}\n", options.program, report.failure));
  return is_ok && is_printed ? 0 : 1;
}

}  // namespace
}  // namespace ringhold::transfer

int main(int argc, char** argv) {
  using namespace ringhold;
  using namespace ringhold::transfer;
  open_standard_streams();
  catch_stop_signals(has_any_option(argc, argv, {"--follow"}) ? StopMeans::kSuccess : StopMeans::kFailure);
  const std::variant<Options, int> parsed = parse_options(argc, argv);
  const Options* options = std::get_if<Options>(&parsed);
  return options != nullptr ? print_outcome(*options, carry_out(*options)) : *std::get_if<int>(&parsed);
}
