// ringhold-check-backup: what `ringhold-dataserver --check-backup FILE` does, for machines that keep backups
// and run no server.
#include <fmt/format.h>

#include <string>

#include "common/cli/command_line.h"
#include "common/disk/uv_disk.h"
#include "common/loop/loop.h"
#include "dataserver/backup/restore.h"

namespace ringhold {
namespace {

int run(int argc, char** argv) {
  CommandLine line("ringhold-check-backup",
                   "Reads the backup of a cache, or a snapshot, and says what is in it.\n\n"
                   "ringhold-check-backup [OPTIONS] FILE\n\n"
                   "Exit: 0 if it is sound; 1 if it is not; 2 on bad usage.");
  // The last word is the file, as long as it is no option.
  const bool given = argc > 1 && argv[argc - 1][0] != '-' && argv[argc - 1][0] != '\0';
  if (const auto code = line.parse(given ? argc - 1 : argc, argv)) return *code;
  if (!given) return line.usage_error("the FILE to check is missing");
  Loop loop;
  UvDisk disk(loop);
  const std::string path = argv[argc - 1];
  const auto summary = check_backup(disk, path, {});
  if (!summary) {
    line.complain(summary.error().message);
    return 1;
  }
  fmt::print("{}", describe_backup(path, *summary));
  return 0;
}

}  // namespace
}  // namespace ringhold

int main(int argc, char** argv) {
  return ringhold::run(argc, argv);
}
