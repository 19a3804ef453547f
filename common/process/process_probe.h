// ProcessProbe: reads facts about this process from the operating system: memory, processor time, names. For
// INFO.
//
// An interface, because these are not deterministic: the simulator uses a FixedProcessProbe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace ringhold {

class CertificateEnds;

struct ProcessUsage {
  std::uint64_t resident_bytes = 0;
  std::uint64_t system_memory_bytes = 0;  // of the machine
  double cpu_system_seconds = 0;          // of all threads
  double cpu_user_seconds = 0;
  double cpu_system_children_seconds = 0;
  double cpu_user_children_seconds = 0;
};

struct OpenFiles {
  std::uint64_t open = 0;  // files and sockets
  std::uint64_t max = 0;
};

struct ProcessNames {
  std::int64_t process_id = 1;
  std::string os = "Ringhold simulator";  // "Linux 6.1.0 x86_64"
  std::string executable;
  std::string allocator = "libc";  // "jemalloc-5.3.0"
  std::string compiler = "0.0.0";  // "12.2.0"
};

// A file of certificates that the process uses.
struct CertificateFile {
  std::string path;
  std::int64_t expires_at_s = 0;  // Unix time of the first relevant expiry
};

struct DiskSpace {
  std::uint64_t free_bytes = 0;  // that this process may use
  std::uint64_t size_bytes = 0;
};

// May be called from any thread; does not block beyond reading /proc and asking the file system for its size.
class ProcessProbe {
 public:
  virtual ~ProcessProbe() = default;
  virtual ProcessUsage usage() const = 0;
  // The allocator's figure; 0 if unknown. It may be 100 ms old.
  virtual std::uint64_t allocated_bytes() const = 0;
  virtual OpenFiles open_files() const = 0;
  virtual ProcessNames names() const = 0;
  virtual std::vector<CertificateFile> certificates(std::int64_t /*now_s*/) const { return {}; }
  // Where the process keeps its data; nullopt: it keeps none, or the file system does not say.
  virtual std::optional<DiskSpace> disk() const { return std::nullopt; }
};

class FixedProcessProbe final : public ProcessProbe {
 public:
  ProcessUsage usage() const override { return {}; }
  std::uint64_t allocated_bytes() const override { return 0; }
  OpenFiles open_files() const override { return {}; }
  ProcessNames names() const override { return {}; }
};

// Reads /proc, getrusage, uname. `certificates`: those in use, updated when they are reloaded; null if there
// are none. `data_folder`: whose disk() is told; empty: none.
std::unique_ptr<ProcessProbe> make_system_process_probe(
    std::shared_ptr<const CertificateEnds> certificates = nullptr, std::string data_folder = {});

}  // namespace ringhold
