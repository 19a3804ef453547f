// Derives an archive's secrets from the file that --encryption-key names.
//
// The file contains at least 32 bytes, either random bytes or text. The secret of a text is its UTF-8
// encoding, with '\n' line endings and without surrounding whitespace. Release 0.2 did not decode the text,
// so the secret of an archive from that release depends on how the file was saved.
#pragma once

#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/reactor/disk.h"

namespace ringhold::transfer {

// The first secret encrypts new objects. The other secrets only decrypt: they are what release 0.2 would
// derive from this file, and from the same text in other encodings.
using ArchiveSecrets = std::vector<std::string>;

Result<ArchiveSecrets> read_archive_secrets(Disk& disk, const std::string& path);

}  // namespace ringhold::transfer
