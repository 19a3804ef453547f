// Turns the file of --encryption-key into the secrets of an archive.
//
// The file has at least 32 random bytes, or as many of text. A text's secret is its UTF-8 with '\n' as line
// end, without blanks around it. Release 0.2 did not decode the text, so the secret of its archives depends
// on how the file was saved.
#pragma once

#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/reactor/disk.h"

namespace ringhold::transfer {

// The first encrypts. The others are what release 0.2 made of this file, and of its text in other forms.
using ArchiveSecrets = std::vector<std::string>;

Result<ArchiveSecrets> read_archive_secrets(Disk& disk, const std::string& path);

}  // namespace ringhold::transfer
