// RecordSpool: stores the records of a changing source, so that they can be read several times.
#pragma once

#include <string>

#include "common/base/byte_buffer.h"
#include "transfer/base/records.h"
#include "transfer/files/json_exactness.h"
#include "transfer/redis/spool.h"

namespace ringhold::transfer {

class RecordSpool final : public RecordSink {
 public:
  explicit RecordSpool(SpoolSpace& space);

  Result<void> take(const Record& record) override;
  Result<void> take_library(std::string_view code) override;
  Result<void> take_incompatible(SourceDatabase database, std::string_view key,
                                 const Incompatibility& cause) override;
  void warn(std::string_view text) override { warnings_.add(text); }

  // Passes all stored records to `sink`.
  Result<void> replay(RecordSink& sink);

 private:
  Result<void> append_frame();

  Spool spool_;
  ByteBuffer frame_;  // A reused buffer for the current frame.
  KeyWarnings warnings_;
};

}  // namespace ringhold::transfer
