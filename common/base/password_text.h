// Recognises the text around a password that people do not mean to be a part of it.
#pragma once

#include <string_view>

namespace ringhold {

// Returns why `password`, as it stands in a file, is probably not what its author meant, or an empty string. The
// result completes "the password ...", and quotes nothing. Precondition: `password` is UTF-8, and not empty.
std::string_view why_password_is_doubtful(std::string_view password);

}  // namespace ringhold
