// The jobs by which `ringhold export --finish` closes a shard. They load no keys, so a cache can record them
// in its journal without the keys, which it cannot do for a restore or import.
#pragma once

#include <string>
#include <string_view>

#include "dataserver/load/load_job.h"

namespace ringhold {

class ShardLoader;

inline bool is_export(const LoadSpec& spec) {
  return spec.title.starts_with("export ");
}

// Encodes the loader's export jobs, open or ended.
std::string encode_export_jobs(const ShardLoader& loader);
// Replaces the loader's export jobs with the encoded ones. Returns false if the bytes are malformed.
bool replace_export_jobs(ShardLoader& loader, std::string_view encoded);

}  // namespace ringhold
