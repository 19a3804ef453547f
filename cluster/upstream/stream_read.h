// An XREAD that does not block, on streams of several slots, is executed as a transaction with one XREAD for each stream.
// So it sees one instant, and no stream has to be copied. These functions are pure.
#pragma once

#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "common/command/offers.h"
#include "common/resp/reply_writer.h"

namespace ringhold {

// Returns the arguments of that transaction. `numbers` gets the texts of the counts in them.
std::vector<std::string_view> transaction_of_stream_read(const PerKeyCommands& streams,
                                                         std::deque<std::string>& numbers);
// Turns the transaction's reply into that of the XREAD.
std::string merge_stream_reads(std::string_view reply, RespVersion resp);

}  // namespace ringhold
