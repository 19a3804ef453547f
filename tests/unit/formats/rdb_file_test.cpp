#include "common/formats/rdb_file.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <random>
#include <string>

#include "tests/unit/formats/rdb_samples.h"
#include "tests/unit/shrunk_limit.h"

namespace ringhold::testing {
namespace {

std::string id_text(const rdb::EntryId& id) {
  return fmt::format("{}-{}", id.ms, id.number);
}

// A line for each key, and the error in the end.
struct Listing final : rdb::FileVisitor {
  bool add(const std::string& more) {
    text += more;
    return true;
  }
  void begin_key(const rdb::Key& key) override {
    add(fmt::format("{} {}", key.database, key.name));
    if (key.deadline) add(fmt::format(" until {} idle {}", *key.deadline, key.idle_s));
    add(":");
    type = key.type;
  }
  bool end_key() override { return add("\n"); }
  bool string_piece(std::string_view piece, bool is_last) override {
    longest_piece = std::max(longest_piece, piece.size());
    return add(fmt::format("{}{}", piece, is_last ? "." : ""));
  }
  bool item(const rdb::Item& item) override {
    if (item.deadline >= 0) return add(fmt::format(" {}={} until {}", item.name, item.value, item.deadline));
    if (type == rdb::Type::kZset) return add(fmt::format(" {}@{}", item.name, item.score));
    return add(fmt::format(" {}{}{}", item.name, type == rdb::Type::kHash ? "=" : "", item.value));
  }
  bool stream(const rdb::Stream& stream) override {
    add(fmt::format(" {} {} {}", id_text(stream.last), id_text(stream.max_deleted), stream.added));
    stream.visit_entries([this](const rdb::EntryId& id, std::span<const std::string_view> fields) {
      return add(fmt::format(" {}:{}={}", id_text(id), fields[0], fields[1]));
    });
    for (const rdb::Group& group : stream.groups) {
      add(fmt::format(" {}:{}/{}", group.name, id_text(group.last), group.entries_read));
      for (const rdb::Pending& one : group.pending) {
        const rdb::Consumer owner =
            one.is_released() ? rdb::Consumer{"released"} : group.consumers[one.consumer];
        add(fmt::format(" {}>{}@{},{},{}", id_text(one.id), owner.name, owner.seen_at, one.delivered_at,
                        one.deliveries));
      }
    }
    const rdb::Producers producers = stream.producers.value_or(rdb::Producers());
    for (const rdb::Produced& one : producers.entries)
      add(fmt::format(" {}/{}={}", one.producer, one.name, id_text(one.id)));
    return true;
  }
  bool document(std::string_view canonical) override { return add(std::string(canonical)); }
  bool unsupported_value(rdb::UnsupportedReason /*reason*/, std::string_view detail) override {
    return add(fmt::format(" ({})", detail));
  }
  bool library(std::string_view code) override { return add(fmt::format("library {}\n", code)); }
  void field(std::string_view name, std::string_view value) override {
    add(fmt::format("{}={}\n", name, value));
  }
  void skipped(std::string_view what) override { add(fmt::format("skipped {}\n", what)); }

  std::string text;
  rdb::Type type = rdb::Type::kString;
  std::size_t longest_piece = 0;
};

// The file arrives in chunks of up to `chunk_max` bytes.
Listing listing_of(std::string_view file, std::size_t chunk_max = 1000, std::size_t piece_bytes = 1000) {
  std::minstd_rand random(static_cast<unsigned>(chunk_max));
  const auto more = [&]() -> Result<std::string> {
    std::string chunk(file.substr(0, 1 + random() % chunk_max));
    file.remove_prefix(chunk.size());
    return chunk;
  };
  rdb::Input in(more, {.piece_bytes = piece_bytes});
  Listing listing;
  if (const auto read = rdb::read_file(in, listing); !read) listing.add("!" + read.error().message);
  return listing;
}

std::string error_of(std::string_view file) {
  const std::string text = listing_of(file).text;
  const std::size_t at = text.find("!at byte ");
  return at == std::string::npos ? "no error" : text.substr(at + 1);
}

bool fails_with(const std::string& body, std::string_view cause) {
  return error_of(rdb_file(body)).find(cause) != std::string::npos;
}

TEST_CASE("crc64: the check value, in any two parts") {
  const std::string_view digits = "123456789";
  for (std::size_t at = 0; at <= digits.size(); ++at)
    CHECK(rdb::crc64(digits.substr(at), rdb::crc64(digits.substr(0, at))) == 0xE9C6D914C4B8D9CAU);
}

TEST_CASE("rdb file: every form and opcode, however the bytes are split") {
  const std::string expected = R"(repl-stream-db=3
skipped the global data of the module type vectorset
library code
library #!LUA name=l
b
0 string until 1000 idle 5:text.
0 integer until 2000 idle 0:-1000.
skipped the metadata that modules attach to keys
0 lzf:ababababababab.
0 list: a 7
0 set: a
0 empty:
0 zset1: a@1.5 b@-inf
0 hash: a=b
0 zset2: a@1.5
0 module: (it is a vector set, a type that Ringhold does not have)
20 zipmap: a=b
20 zl: a 7
20 intset: -1 2
20 zset-zl: a@7
20 hash-zl: a=7
20 quick1: a 7 a 7
20 hash-lp: a=b
20 zset-lp: a@inf
20 quick2: a b
20 set-lp: a b
20 h22: a=b
20 h23: a=b until 9
20 h24: a=b c=d until 70368744177663
20 h25: a=b
20 array: (it is an array, a type that Ringhold does not have)
20 s15: 7-0 0-0 2 5-1:a=x 7-0:b=z g:7-0/2 5-1>c@12,10,1 7-0>c@12,11,2
20 s19: 7-0 6-1 3 5-1:a=x 7-0:b=z g:7-0/3 5-1>c@12,10,1 7-0>c@12,11,2
20 s21: 7-0 6-1 3 5-1:a=x 7-0:b=z g:7-0/3 5-1>c@12,10,1 7-0>c@12,11,2
20 s26: 7-0 6-1 3 5-1:a=x 7-0:b=z g:7-0/3 5-1>c@12,10,1 7-0>c@12,11,2 p/i=7-0
20 s27: 7-0 6-1 3 5-1:a=x 7-0:b=z g:7-0/3 5-1>c@12,10,1 7-0>released@0,0,2 p/i=7-0
)";
  const std::string file = file_with_all_forms();
  for (std::size_t chunk_max = 1; chunk_max < 100; ++chunk_max)
    REQUIRE(listing_of(file, chunk_max, chunk_max % 20).text == expected);
}

TEST_CASE("rdb file: documents in each encoding of their module") {
  const auto document = [](int encoding, const std::string& stored, const std::string& more = "") {
    const std::string type = hex("81 45e25238df912c") + static_cast<char>(encoding);
    return listing_of(rdb_file(rdb_key(7, "d", type + hex("05") + rdb_string(stored) + more + hex("00"))))
        .text;
  };
  CHECK(document(3, R"({"a": [1.50, "\u00e9"]})") == "0 d:{\"a\":[1.5,\"\u00e9\"]}\n");
  CHECK(document(2, "[1]", hex("02 01  05 0169")) == "0 d:[1]\n");
  // {"a": [1, -2, 1.5], "b": two int16, "c": a bfloat16, "d": a float32}
  CHECK(document(4, hex("a4 6161 83 01 21 f93e00  6162 d84d 44 0100ffff  6163 da00010000 42 c03f  6164 d855 "
                        "44 cdcccc3d")) ==
        "0 d:{\"a\":[1,-2,1.5],\"b\":[1,-1],\"c\":[1.5],\"d\":[0.10000000149011612]}\n");
  CHECK(document(5, "1").find("encoding 5 of its module") != std::string::npos);
  CHECK(document(3, std::string(129, '[') + std::string(129, ']')).find("(a document may have") !=
        std::string::npos);
  CHECK(document(3, "[1,").find("a JSON document is damaged") != std::string::npos);
  CHECK(document(4, hex("82 01")).find("a JSON document is damaged") != std::string::npos);
}

TEST_CASE("rdb file: the search indexes of Redis are counted") {
  const auto with_indexes = [](const char* count) {
    return listing_of(rdb_file(hex("f7 81 7edfe29dd7b1d015  02 01  02") + hex(count) + hex("00"))).text;
  };
  CHECK(with_indexes("00").empty());
  CHECK(with_indexes("03") == "skipped the definition of 3 search indexes\n");
}

TEST_CASE("rdb file: the header's dialect decides what a type byte means, and the version does not") {
  const std::string never = rdb_key(22, "h", hex("01 0161 0162 ffffffffffffffff"));
  CHECK(listing_of(rdb_file(never, "VALKEY080")).text == "0 h: a=b\n");
  CHECK(listing_of(rdb_file(rdb_key(22, "h", hex("01 0161 0162 0100000000000000")), "VALKEY099")).text ==
        "0 h: a=b until 1\n");
  CHECK(error_of(rdb_file(never, "REDIS0080")) != "no error");
  CHECK(error_of(rdb_file(hex("17"), "VALKEY080")) ==
        "at byte 10: the type 23 is unknown: the data is damaged, or from a newer Valkey (RDB version 80)");
  CHECK(error_of(rdb_file(hex("f3"), "VALKEY080")).find("importing slots") != std::string::npos);
  CHECK(listing_of(rdb_file(rdb_key(20, "s", rdb_listpack({"a"})), "REDIS0099")).text == "0 s: a\n");
}

TEST_CASE("rdb file: cut off at any byte, it is an error with that offset") {
  const std::string file = file_with_all_forms();
  for (std::size_t size = 0; size < file.size(); ++size) {
    CAPTURE(size);
    REQUIRE(
        error_of(file.substr(0, size)).starts_with(fmt::format("at byte {}: the data ends too early", size)));
  }
}

TEST_CASE("rdb file: a change of any byte is an error, unless there is no checksum") {
  const std::string file = file_with_all_forms();
  for (std::size_t at = 0; at < file.size(); ++at) {
    for (const int bits : {0x01, 0x80, 0xFF}) {
      std::string damaged = file;
      damaged[at] = static_cast<char>(damaged[at] ^ bits);
      CAPTURE(at);
      // Version 4 has no checksum.
      if (!damaged.starts_with("REDIS0004")) REQUIRE(error_of(damaged) != "no error");
    }
  }
  CHECK(error_of(file.substr(0, file.size() - 8) + std::string(8, '\0')) == "no error");
  CHECK(error_of("REDIS0004\xFF") == "no error");
}

TEST_CASE("rdb file: other files are named") {
  CHECK(error_of("\x1F\x8B\x08 and so on") == "at byte 0: this is a gzip file; unpack it first");
  for (const char* start : {"*2\r\n", "REDISabcd", "REDIS0000", "VALKEX080"})
    CHECK(error_of(start).starts_with("at byte 0: this is not an RDB file"));
}

TEST_CASE("rdb file: lengths that a file only claims take neither memory nor time") {
  const std::string huge = hex("81 7fffffffffffffff");
  for (int type = 0; type <= 28; ++type) {
    CAPTURE(type);
    CHECK(error_of(rdb_file(rdb_key(type, "k", huge))) != "no error");
    CHECK(error_of(rdb_file(rdb_key(type, "k", hex("c3").append(huge).append(huge)))) != "no error");
  }
  CHECK(fails_with(hex("00") + huge, "a string claims 9223372036854775807 bytes"));
  CHECK(fails_with(rdb_key(1, "k", hex("01 c3 02 8010000000 0061")),
                   "a compressed string is damaged (in the key \"k\")"));
  CHECK(fails_with(hex("fe") + huge, "no Redis has a database"));
  CHECK(fails_with(rdb_key(6, "k", module_value()), "only the module can skip"));
}

TEST_CASE("rdb file: a large compressed string comes in pieces, with references across them") {
  std::string packed;
  std::string plain;
  std::minstd_rand random(1);
  while (plain.size() < 40000) {
    if (plain.size() % 32 == 0) packed += '\x1F';
    plain += static_cast<char>('a' + random() % 26);
    packed += plain.back();
  }
  for (int references = 0; references < 200; ++references) {
    packed += hex("ff ff ff");  // 264 bytes, from as far back as a reference can reach
    for (int i = 0; i < 264; ++i) plain += plain[plain.size() - 8192];
  }
  const auto file_claiming = [&packed](std::size_t size) {
    rdb::Writer lengths;
    lengths.length(packed.size());
    lengths.length(size);
    return rdb_file(rdb_key(0, "k", hex("c3") + lengths.take() + packed));
  };
  for (const std::size_t piece_bytes : {100U, 5000U, 30000U}) {
    const Listing listing = listing_of(file_claiming(plain.size()), 700, piece_bytes);
    CHECK(listing.text == "0 k:" + plain + ".\n");
    CHECK(listing.longest_piece <= piece_bytes + 264);
  }
  for (const std::size_t size : {plain.size() - 1, plain.size() + 1})
    CHECK(error_of(file_claiming(size)).find("a compressed string is damaged") != std::string::npos);
}

TEST_CASE("rdb file: a listpack item of 16,383 bytes is followed by its size in two bytes or in three") {
  const std::string text(16378, 'x');
  for (const char* size : {"00 ff ff", "7f ff"}) {
    const std::string items = hex("f0 fa3f0000") + text + hex(size) + hex("01 01 ff");
    rdb::Writer head;
    head.little(6 + items.size(), 4);
    head.little(2, 2);
    CHECK(listing_of(rdb_file(rdb_key(18, "k", hex("01 02") + rdb_string(head.take() + items)))).text ==
          "0 k: " + text + " 1\n");
  }
}

TEST_CASE("rdb file: a stream with a wrong length has its entries, as in Redis") {
  CHECK(listing_of(rdb_file(rdb_key(15, "s", stream_nodes() + hex("04 07 00 00")))).text ==
        "0 s: 7-0 0-0 4 5-1:a=x 7-0:b=z\n");
}

TEST_CASE("rdb file: a stream that contradicts itself is an error") {
  const auto stream = [](const std::string& value) { return rdb_key(15, "s", value); };
  const std::string head = stream_nodes() + hex("02 07 00");
  const std::string group = rdb_string("g") + hex("07 00");
  const std::string pending = raw_id(5, 1) + hex("0000000000000000 01");
  const std::string consumer = rdb_string("c") + hex("0000000000000000");
  const std::string node = stream_nodes().substr(1);
  CHECK(fails_with(stream(hex("02") + node + node + hex("04 07 00 00")), "a node of a stream is damaged"));
  CHECK(fails_with(stream(stream_nodes() + hex("02 06 00 00")), "behind its last ID"));
  CHECK(
      fails_with(stream(head + hex("02") + group + hex("00 00") + group + hex("00 00")), "same group twice"));
  const std::string one_group = head + hex("01") + group;
  CHECK(fails_with(stream(one_group + hex("02") + pending + pending), "same pending entry twice"));
  CHECK(fails_with(stream(one_group + hex("01") + pending + hex("00")), "has no consumer"));
  CHECK(fails_with(stream(one_group + hex("00 01") + consumer + hex("01") + raw_id(5, 1)), "not pending"));
  CHECK(fails_with(stream(one_group + hex("00 02") + consumer + hex("00") + consumer + hex("00")),
                   "same consumer twice"));
}

TEST_CASE("rdb file: what has to be held is held up to a limit, and the next key is read") {
  const std::string next = rdb_key(0, "next", rdb_string("v"));
  const ShrunkLimit stream_bytes(rdb::stream_bytes_max, 50);
  CHECK(listing_of(rdb_file(rdb_key(15, "s", stream_nodes() + hex("02 07 00 00")) + next)).text ==
        "0 s: (the stream has more than 50 bytes)\n0 next:v.\n");
}

}  // namespace
}  // namespace ringhold::testing
