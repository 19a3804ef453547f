#include "cluster/upstream/script_texts.h"

#include <doctest/doctest.h>

#include "common/base/sha1.h"
#include "tests/unit/shrunk_limit.h"

namespace ringhold {
namespace {

TEST_CASE("script texts: found by name until they are forgotten") {
  ScriptTexts texts;
  const std::string name = sha1_hex("return 1");
  CHECK(texts.find(kNoTenant, name) == nullptr);
  texts.remember(kNoTenant, "return 1");
  texts.remember(kNoTenant, "return 1");
  REQUIRE(texts.find(kNoTenant, name) != nullptr);
  CHECK(*texts.find(kNoTenant, name) == "return 1");
  // The shard has refused it. It may be sent again all the same.
  texts.forget(kNoTenant, "return 1");
  CHECK(texts.find(kNoTenant, name) == nullptr);
  texts.remember(kNoTenant, "return 1");
  CHECK(texts.find(kNoTenant, name) != nullptr);
  texts.forget_all(kNoTenant);
  CHECK(texts.find(kNoTenant, name) == nullptr);
}

TEST_CASE("script texts: other texts displace neither a loaded script nor one that is sent often") {
  const testing::ShrunkLimit recent(limits::scripts_max, 3);
  ScriptTexts texts;
  texts.remember(kNoTenant, "loaded");
  texts.keep_loaded(kNoTenant, "loaded");
  for (int i = 0; i < 10; ++i) {
    texts.remember(kNoTenant, "often");
    texts.remember(kNoTenant, std::to_string(i));
  }
  texts.forget(kNoTenant, "loaded");
  CHECK(texts.find(kNoTenant, sha1_hex("loaded")) != nullptr);
  CHECK(texts.is_loaded(kNoTenant, sha1_hex("loaded")));
  CHECK(texts.find(kNoTenant, sha1_hex("often")) != nullptr);
  CHECK(texts.find(kNoTenant, sha1_hex("0")) == nullptr);
  // The reply to SCRIPT LOAD comes after a SCRIPT FLUSH that was sent later.
  texts.forget_all(kNoTenant);
  texts.keep_loaded(kNoTenant, "loaded");
  CHECK(texts.find(kNoTenant, sha1_hex("loaded")) == nullptr);
}

}  // namespace
}  // namespace ringhold
