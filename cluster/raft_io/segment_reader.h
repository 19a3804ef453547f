// SegmentReader: reads a segment sector by sector, and verifies each one on its own; log_recovery.h checks
// how they fit together. Blocks; keeps one piece of the file in memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/raft_io/record.h"
#include "cluster/raft_io/sector.h"
#include "common/base/result.h"
#include "common/reactor/disk.h"

namespace ringhold::raft_io {

class SegmentReader {
 public:
  enum class Kind : std::uint8_t {
    kValid,
    kBlank,    // all zeros: never written
    kGarbage,  // neither valid nor blank
    kEnd,
  };
  struct Sector {
    Kind kind = Kind::kEnd;
    std::uint32_t number = 0;
    SectorHead head;             // only of valid sectors, like the next one
    std::string_view used_part;  // until the next call
  };

  SegmentReader(std::unique_ptr<ReadableFile> file, std::uint32_t segment)
      : file_(std::move(file)), segment_(segment) {}
  static Result<SegmentReader> open(Disk& disk, const std::string& path, std::uint32_t segment);
  // Fails only on disk errors. An incomplete sector at the end of the file counts as one.
  Result<Sector> next();
  std::uint64_t file_bytes() const { return file_->size(); }

 private:
  std::unique_ptr<ReadableFile> file_;
  std::uint32_t segment_;
  std::string piece_;
  std::size_t at_ = 0;
  std::uint32_t number_ = 0;
};

// The segment's header; nullopt if it is incomplete, because the segment was never started or is damaged.
Result<std::optional<SegmentHeader>> read_header(SegmentReader reader);
Result<std::optional<SegmentHeader>> read_header(Disk& disk, const std::string& path, std::uint32_t segment);

}  // namespace ringhold::raft_io
