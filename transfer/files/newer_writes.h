// Executes the writes of Redis 8.2 whose effect depends on the data, so that no command of Ringhold can stand
// for them: XDELEX, XACKDEL, the options DELREF and ACKED of XADD and XTRIM, and BITOP DIFF, DIFF1, ANDOR and
// ONE.
#pragma once

#include "common/base/result.h"
#include "dataserver/store/store.h"
#include "transfer/files/aof_log.h"

namespace ringhold::transfer {

// Whether it is one of these, and well-formed.
bool is_newer_write(CommandWords words);
// In the selected database. An error is what Redis would reply. Precondition: is_newer_write(words)
Result<void> run_newer_write(CommandWords words, Store& store, UnixMs now);

}  // namespace ringhold::transfer
