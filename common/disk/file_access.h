// What a program that replaces a file has to keep: who may use the file, and the links that lead to
// it. Blocks.
#pragma once

#include <string>

namespace ringhold {

// The file that `path` leads to, through symbolic links; it need not exist yet. The result is `path`
// itself if that leads to anything but a regular file, or if the kernel refuses to follow it.
std::string follow_links(const std::string& path);

// Gives the file at `to` the owner, group, mode and ACL of the one at `from`, if there is one. Only root may
// give files away: if the group cannot be kept, the new one gets no more rights than everybody has.
void copy_access(const std::string& from, const std::string& to);

// Another text after each time that the file was written or replaced, even by what it had. Empty: no file.
std::string file_stamp(const std::string& path);

}  // namespace ringhold
