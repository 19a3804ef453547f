// Complete replies in RESP, for code that has no ReplyWriter.
#pragma once

#include <string>

#include "common/resp/reply_writer.h"

namespace ringhold {

inline std::string encode_error(std::string_view error) {
  ByteBuffer reply;
  ReplyWriter(reply, RespVersion::k2).error(error);
  return std::string(reply.view());
}

inline std::string_view timeout_reply(RespVersion resp) {
  return resp == RespVersion::k3 ? "_\r\n" : "*-1\r\n";
}

}  // namespace ringhold
