#include "transfer/archive/upload_pace.h"

#include <doctest/doctest.h>

namespace ringhold::transfer {
namespace {

using namespace std::chrono_literals;

TEST_CASE("upload pace: an idle day has about 300 uploads, not 17,280") {
  int uploads = 0;
  for (std::chrono::microseconds idle{}; idle < 24h; ++uploads)
    idle += std::max<std::chrono::microseconds>(limits::kArchiveUploadInterval, idle_upload_pause(idle));
  CHECK(uploads > 288);
  CHECK(uploads < 330);
}

TEST_CASE("upload pace: the pause after failures doubles up to its limit") {
  StoreFailures failures;
  failures.add(MonoTime() + 1s);
  failures.add(MonoTime() + 2s);
  CHECK(failures.pause.count() == 200);
  for (int i = 0; i < 100; ++i) failures.add(MonoTime() + 3s);
  CHECK((failures.pause == limits::kStoreRetryPauseMax));
  CHECK((failures.since == MonoTime() + 1s));
}

}  // namespace
}  // namespace ringhold::transfer
