#include "common/process/process_probe.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <iterator>
#include <mutex>
#include <system_error>
#include <utility>

#include "common/loop/descriptor.h"
#include "common/process/allocator.h"
#include "common/tls/certificate_ends.h"

namespace ringhold {
namespace {

double seconds(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

// `statm`: /proc/self/statm, sizes in pages; the second one is the resident set.
std::uint64_t resident_bytes(const Descriptor& statm) {
  std::array<char, 128> text{};
  if (pread(statm.get(), text.data(), text.size() - 1, 0) <= 0) return 0;
  const char* const resident = std::strchr(text.data(), ' ');
  if (resident == nullptr) return 0;
  return std::strtoull(resident, nullptr, 10) * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
}

// `directory`: /proc/self/fd. Its size is the number since Linux 6.2; before, it is 0.
std::uint64_t open_file_count(const Descriptor& directory) {
  struct stat info {};
  if (fstat(directory.get(), &info) == 0 && info.st_size > 0) return static_cast<std::uint64_t>(info.st_size);
  std::error_code error;
  const std::filesystem::directory_iterator entries("/proc/self/fd", error);
  return static_cast<std::uint64_t>(std::distance(begin(entries), end(entries)));
}

std::string executable() {
  std::array<char, 4096> path{};
  const ssize_t length = readlink("/proc/self/exe", path.data(), path.size());
  return length > 0 ? std::string(path.data(), static_cast<std::size_t>(length)) : std::string();
}

ProcessNames read_process_names() {
  ProcessNames names{.process_id = getpid(),
                     .executable = executable(),
                     .allocator = allocator_name(),
                     .compiler = __VERSION__};
  utsname system{};
  if (uname(&system) == 0) {
    names.os =
        fmt::format("{} {} {}", static_cast<const char*>(system.sysname),
                    static_cast<const char*>(system.release), static_cast<const char*>(system.machine));
  }
  return names;
}

class SystemProcessProbe final : public ProcessProbe {
 public:
  SystemProcessProbe(std::shared_ptr<const CertificateEnds> certificates, std::string data_folder)
      : certificates_(std::move(certificates)), data_folder_(std::move(data_folder)) {}

  std::optional<DiskSpace> disk() const override {
    struct statvfs space {};
    if (data_folder_.empty() || statvfs(data_folder_.c_str(), &space) != 0) return std::nullopt;
    return DiskSpace{std::uint64_t{space.f_bavail} * space.f_frsize,
                     std::uint64_t{space.f_blocks} * space.f_frsize};
  }

  ProcessUsage usage() const override {
    ProcessUsage usage{.resident_bytes = resident_bytes(statm_)};
    struct sysinfo machine {};
    if (sysinfo(&machine) == 0)
      usage.system_memory_bytes = std::uint64_t{machine.totalram} * machine.mem_unit;
    rusage self{};
    if (getrusage(RUSAGE_SELF, &self) == 0) {
      usage.cpu_system_seconds = seconds(self.ru_stime);
      usage.cpu_user_seconds = seconds(self.ru_utime);
    }
    rusage children{};
    if (getrusage(RUSAGE_CHILDREN, &children) == 0) {
      usage.cpu_system_children_seconds = seconds(children.ru_stime);
      usage.cpu_user_children_seconds = seconds(children.ru_utime);
    }
    return usage;
  }

  // The allocator takes longer to add this up than all the rest of INFO, so it is asked as often as in Redis.
  std::uint64_t allocated_bytes() const override {
    constexpr std::chrono::milliseconds kAgeMax{100};
    const std::lock_guard lock(allocated_mutex_);
    if (const auto now = std::chrono::steady_clock::now(); now >= allocated_until_) {
      allocated_bytes_ = allocated_heap_bytes();
      allocated_until_ = now + kAgeMax;
    }
    return allocated_bytes_;
  }

  OpenFiles open_files() const override {
    OpenFiles files{.open = open_file_count(fds_)};
    rlimit limit{};
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) files.max = limit.rlim_cur;
    return files;
  }

  ProcessNames names() const override { return names_; }

  std::vector<CertificateFile> certificates(std::int64_t now_s) const override {
    std::vector<CertificateFile> files;
    if (certificates_ == nullptr) return files;
    for (const CertificateEnd& end : ends_that_matter(certificates_->get(), now_s)) {
      const bool is_known = std::any_of(
          files.begin(), files.end(), [&end](const CertificateFile& file) { return file.path == end.file; });
      if (!is_known) files.push_back({end.file, end.at});
    }
    return files;
  }

 private:
  std::shared_ptr<const CertificateEnds> certificates_;
  std::string data_folder_;
  ProcessNames names_ = read_process_names();
  mutable std::mutex allocated_mutex_;  // a proxy's threads share the probe
  mutable std::uint64_t allocated_bytes_ = 0;
  mutable std::chrono::steady_clock::time_point allocated_until_;
  // Kept open: looking them up and listing them was a quarter of what a scrape of the metrics cost.
  Descriptor statm_{open("/proc/self/statm", O_RDONLY | O_CLOEXEC)};
  Descriptor fds_{open("/proc/self/fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
};

}  // namespace

std::unique_ptr<ProcessProbe> make_system_process_probe(std::shared_ptr<const CertificateEnds> certificates,
                                                        std::string data_folder) {
  return std::make_unique<SystemProcessProbe>(std::move(certificates), std::move(data_folder));
}

}  // namespace ringhold
