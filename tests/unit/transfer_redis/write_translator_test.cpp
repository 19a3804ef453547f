#include "transfer/redis/write_translator.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "common/resp/split_arguments.h"

namespace ringhold::transfer {

namespace {

struct TranslatorFixture : Progress {
  TranslatorFixture() { target.shards.push_back({.info = {.level = kOwnLevel, .value_bytes_max = 20}}); }
  void begin(std::string_view /*stage*/) override {}
  void advance(std::uint64_t /*done*/, std::uint64_t /*total*/) override {}
  void show(std::string_view /*state*/) override {}
  void say(std::string_view /*text*/) override {}
  void warn(std::string_view text) override { warnings += text; }

  // Commands are separated by semicolons. Returns the operations with their databases, or the error.
  std::string translate(std::string_view commands, const SlotSet* slots = nullptr) {
    WriteTranslator translator({&selection, &target, this, selection.targets(false), slots, false}, 0, {});
    for (std::size_t at = 0; at < commands.size();) {
      const std::size_t end = std::min(commands.find(';', at), commands.size());
      std::string storage;
      std::vector<std::string_view> words;
      REQUIRE(split_arguments(commands.substr(at, end - at), storage, words));
      if (const Result<void> taken = translator.take(words, 1000); !taken) return taken.error().message;
      at = end + 1;
    }
    has_written = translator.has_written();
    StepWriter writer;
    for (const auto& operation : translator.batch().operations()) translator.batch().write(operation, writer);
    const std::string step = writer.take({});
    StepReader reader(step);
    std::string text;
    for (StepOperation operation; reader.next(operation); operation = {}) {
      text += fmt::format("{}{}:", text.empty() ? "" : "; ", operation.about.database.number);
      if (operation.kind == StepOperation::Kind::kClear) text += " clear";
      for (const std::string_view word : operation.items) text.append(" ").append(word);
    }
    return text;
  }
  bool stops(std::string_view commands, std::string_view words, const SlotSet* slots = nullptr) {
    return translate(commands, slots).find(words) != std::string::npos;
  }

  Selection selection;
  Target target;
  std::string warnings;
  bool has_written = false;
};

}  // namespace

TEST_CASE_FIXTURE(TranslatorFixture, "what is only for replicas or subscribers is dropped") {
  CHECK(translate("PING; REPLCONF GETACK *; PUBLISH __sentinel__:hello x; SCRIPT FLUSH").empty());
  CHECK(translate("DEL a b; UNLINK c") == "0: DEL a; 0: DEL b; 0: UNLINK c");
  CHECK(!has_written);
}

TEST_CASE_FIXTURE(TranslatorFixture, "SELECT counts inside MULTI, and deadlines from the receipt") {
  CHECK(translate("MULTI; MSET a 1 b 2; SELECT 3; EXPIRE a 5; EXEC; FLUSHDB") ==
        "0: MSET a 1; 0: MSET b 2; 3: PEXPIREAT a 6000; 3: clear");
  CHECK(has_written);
}

TEST_CASE_FIXTURE(TranslatorFixture, "commands that cannot be followed stop the import") {
  CHECK(stops("MOVE a 1", "MOVE a, which takes keys from one database to another"));
  CHECK(stops("COPY a b DB 1", "COPY a, which takes"));
  CHECK(stops("SWAPDB 0 1", "SWAPDB 0, which takes"));
  CHECK(stops("EVAL x 0", "is a script"));
  CHECK(stops("XNACK s g", "does not have"));
  CHECK(stops("BF.ADD a 1", "--skip module"));
  CHECK(stops("SET a 123456789012345678901", "--skip too-large"));
  CHECK(stops("SELECT 20; SET a 1", "--database 20=5"));
  SlotSet slots;
  slots.set(slot_of("a").value);
  CHECK(translate("SET a 1", &slots) == "0: SET a 1");
  CHECK(stops("RESTORE-ASKING b 0 x", "resharding", &slots));
}

TEST_CASE_FIXTURE(TranslatorFixture, "COPY may name the database that it is in") {
  CHECK(translate("SELECT 3; COPY a b DB 3 REPLACE") == "3: COPY a b REPLACE");
}

TEST_CASE_FIXTURE(TranslatorFixture, "the keys of modules are left out, and no others") {
  CHECK(stops("VADD v VALUES 1 1 a", "--skip module"));
  REQUIRE(selection.add_skipped("module").ok());
  CHECK(translate("VADD v VALUES 1 1 a; VREM v a; ARSET r 0 x") == "0: DEL v; 0: DEL r");
  CHECK(translate("TS.MADD a 1 1 b 1 2; EXPIRE b 5; DEL a; INCR a") ==
        "0: DEL a; 0: DEL b; 0: DEL a; 0: INCR a");
  CHECK(translate("FT.CREATE users SCHEMA n TEXT; SADD users 1") == "0: SADD users 1");
  CHECK(warnings.find("search indexes") != std::string::npos);
}

TEST_CASE_FIXTURE(TranslatorFixture, "the writes of Redis 8.8 are followed") {
  CHECK(translate("JSON.MSET a $ 1 b $.x 2; JSON.DEL a $") ==
        "0: JSON.SET a $ 1; 0: JSON.SET b $.x 2; 0: DEL a");
  CHECK(translate("XADD s MAXLEN ~ 5 LIMIT 9 IDMP p i 1-0 f v") ==
        "0: XADD s MAXLEN ~ 5 LIMIT 9 1-0 f v; 0: XIDMPRECORD s p i 1-0");
}

TEST_CASE_FIXTURE(TranslatorFixture, "a command above the level of its shard stops the import") {
  target.shards.front().info.level = kFirstLevel;
  CHECK(stops("JSON.SET a $ 1", "upgrade all its servers"));
}

TEST_CASE_FIXTURE(TranslatorFixture, "commands on a stale key are dropped until it is replaced") {
  CHECK(translate("JSON.NUMPOWBY a $ 2; PERSIST a; COPY a b; JSON.TOGGLE b $.x").empty());
  CHECK(has_written);
  CHECK(translate("JSON.NUMPOWBY a $ 2; DEL a; INCR a") == "0: DEL a; 0: INCR a");
  CHECK(translate("JSON.NUMPOWBY a $ 2; FLUSHDB; INCR a") == "0: clear; 0: INCR a");
}

TEST_CASE_FIXTURE(TranslatorFixture, "only selected keys are followed") {
  REQUIRE(selection.add_databases("0,20=4").ok());
  REQUIRE(selection.set_match("a*").ok());
  CHECK(translate(
            "MSET a 1 b 2; SUNIONSTORE b a1 a2; SELECT 1; SET a 2; MOVE a 2; SELECT 20; INCR a; FLUSHALL") ==
        "0: MSET a 1; 4: INCR a; 0: clear; 4: clear");
  CHECK(stops("SUNIONSTORE a b", "leaves out"));
  CHECK(stops("RENAME a b", "leaves out"));
  CHECK(stops("SORT a BY w* STORE a2", "leaves out"));
}

TEST_CASE_FIXTURE(TranslatorFixture, "deadlines of fields are followed, and their expiry is no write") {
  CHECK(translate("HPEXPIREAT h 5 FIELDS 1 f") == "0: HPEXPIREAT h 5 FIELDS 1 f");
  CHECK(translate("HDEL h f") == "0: HDEL h f");
  CHECK(!has_written);
}

TEST_CASE_FIXTURE(TranslatorFixture, "a key that ceases to fit is left out until it is deleted") {
  REQUIRE(selection.add_skipped("too-large").ok());
  for (TargetShard& shard : target.shards) shard.info.value_bytes_max = 8;
  CHECK(translate("HSET h f 123456789; HSET h g 1; DEL h; HSET h g 2") ==
        "0: DEL h; 0: DEL h; 0: HSET h g 2");
  CHECK(warnings.find("key 'h'") != std::string::npos);
  CHECK(stops("HSET h f 123456789; COPY h i", "leaves out"));
}

}  // namespace ringhold::transfer
