#include <zlib.h>

#include "tests/unit/transfer_files/files_fixture.h"

namespace ringhold::transfer {
namespace {

std::string gzipped(std::string bytes) {
  z_stream stream{};
  REQUIRE(deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY) == Z_OK);
  std::string out(deflateBound(&stream, bytes.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(bytes.data());
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  REQUIRE(deflate(&stream, Z_FINISH) == Z_STREAM_END);
  out.resize(stream.total_out);
  deflateEnd(&stream);
  return out;
}

TEST_CASE_FIXTURE(FilesFixture, "files: the content says what a file is") {
  const std::string rdb = rdb_of({{"a", "1"}});
  CHECK(read(write("x", rdb)) == "0:a=1");
  const std::uint64_t of_rdb = fingerprint;
  CHECK(read(write("x", rdb + aof_of("INCR a"))) == "0:a=2");
  CHECK(fingerprint != of_rdb);
  CHECK(read(write("x", "#TS:1\r\n" + aof_of("INCR a"))) == "0:a=1");
  CHECK(read(write("x", gzipped(rdb))) == "0:a=1");
  CHECK(read(write("x.aof.gz", gzipped(rdb) + gzipped(aof_of("INCR a")) + std::string(9, '\0'))) == "0:a=2");
  const std::string large(700 * limits::kKiB, 'v');
  CHECK((read(write("x", gzipped(aof_of("SET a " + large)))) == "0:a=" + large));
}

TEST_CASE_FIXTURE(FilesFixture, "files: others are named for what they are") {
  CHECK_MENTIONS(read(write("x", "")), "it is empty");
  CHECK_MENTIONS(read(write("x", "PK\x03\x04...")), "a zip archive");
  CHECK_MENTIONS(read(write("x", "\x28\xB5\x2F\xFD...")), "zstd");
  CHECK_MENTIONS(read(write("x", gzipped(std::string(257, '\0') + "ustar"))), "a tar archive");
  CHECK_MENTIONS(read(write("x", "<html>\n")), "text, which begins with \"<html>\"");
  CHECK_MENTIONS(read(write("x", "RINGHOLD....")), "use `ringhold restore");
  write("node/raft/identity", "");
  CHECK_MENTIONS(read(dir.path("node")), "is a data directory of Ringhold");
  CHECK_MENTIONS(read(options.work_dir), "has no RDB file");
  CHECK_MENTIONS(read(dir.path("absent")), dir.path("absent"));
}

TEST_CASE_FIXTURE(FilesFixture, "files: damage is named with file and offset") {
  const std::string rdb = rdb_of({{"a", "1"}});
  const std::string end = std::to_string(rdb.size());
  CHECK_MENTIONS(read(write("cut.rdb", rdb.substr(0, rdb.size() - 10))), "cut.rdb: at byte ");
  CHECK_MENTIONS(read(write("x.gz", gzipped(rdb).substr(0, 30))),
                 "x.gz: at byte 30: the gzip stream is cut off");
  CHECK_MENTIONS(read(write("x.aof", rdb + "garbage")),
                 "x.aof: at byte " + end + ": a command must begin with '*'");
  CHECK_MENTIONS(read(write("x.gz", gzipped(rdb + aof_of("INCR a")))), "more follows the RDB");
  CHECK(read(write("x.rdb", rdb + "garbage")) == "0:a=1");
  CHECK_MENTIONS(seen.warnings, "the RDB ends at byte " + end);
}

TEST_CASE_FIXTURE(FilesFixture, "files: a data directory is read as by Redis") {
  write("data/redis.conf", "port 6379\n");
  write("data/temp-17.rdb", "REDIS0009");
  write("data/dump.rdb", rdb_of({{"old", "1"}}));
  CHECK(read(dir.path("data")) == "0:old=1");
  write("data/appendonly.aof", aof_of("SET single 1"));
  CHECK(read(dir.path("data")) == "0:single=1");
  write("data/appendonlydir/a.1.base.rdb", rdb_of({{"a", "1"}}));
  write("data/appendonlydir/a.1.incr.aof", aof_of("INCR a; SELECT 1"));
  write("data/appendonlydir/a.2.incr.aof", aof_of("INCR a"));
  CHECK_MENTIONS(read(dir.path("data/appendonlydir")), "but not their manifest");
  const std::string manifest = write("data/appendonlydir/a.manifest",
                                     "file a.1.base.rdb seq 1 type b\r\nfile a.1.incr.aof seq 1 type "
                                     "i\r\nfile a.2.incr.aof seq 2 type i\r\n");
  CHECK(read(manifest) == "0:a=3");
  CHECK(read(dir.path("data/appendonlydir/")) == "0:a=3");
  CHECK(read(dir.path("data")) == "0:a=3");
  CHECK_MENTIONS(seen.warnings, "a.manifest is taken");
  write("custom/mine/a.manifest", "");
  CHECK_MENTIONS(read(dir.path("custom")), "appenddirname");

  options.allows_cut_end = true;
  write("data/appendonlydir/a.1.incr.aof", "*2\r\n");
  CHECK_MENTIONS(read(manifest), "though other files follow it");
  std::filesystem::remove(dir.path("data/appendonlydir/a.1.incr.aof"));
  CHECK_MENTIONS(read(manifest), "a.1.incr.aof is missing");
}

TEST_CASE_FIXTURE(FilesFixture, "files: a manifest that lacks its last lines is refused") {
  write("parts/a.2.base.rdb", rdb_of({{"a", "1"}}));
  write("parts/a.2.incr.aof", aof_of("INCR a"));
  write("parts/a.3.incr.aof", aof_of("INCR a"));
  const std::string base = "file a.2.base.rdb seq 2 type b\n";
  CHECK_MENTIONS(read(write("parts/a.manifest", base)), "which seems to have later writes");
  const std::string manifest = write("parts/a.manifest", base + "file a.2.incr.aof seq 2 type i\n");
  CHECK_MENTIONS(read(manifest), "a.3.incr.aof, which seems to have later writes");
  // Redis creates the next file before it names it, and removes an old one after it has ceased to.
  write("parts/a.3.incr.aof", "");
  write("parts/a.1.incr.aof", aof_of("INCR a"));
  CHECK(read(manifest) == "0:a=2");
}

TEST_CASE_FIXTURE(FilesFixture, "files: an RDB whose copy has failed is not passed over") {
  write("data/dump.rdb", "");
  CHECK_MENTIONS(read(dir.path("data")), "dump.rdb is no RDB or append-only file: it is empty");
  write("data/older.rdb", rdb_of({{"old", "1"}}));
  CHECK_MENTIONS(read(dir.path("data")), "has both");
  write("parts/a.1.base.rdb", "");
  write("parts/a.1.incr.aof", aof_of("INCR a"));
  write("parts/a.manifest", "file a.1.base.rdb seq 1 type b\nfile a.1.incr.aof seq 1 type i\n");
  CHECK_MENTIONS(read(dir.path("parts")), "a.1.base.rdb is empty");
  write("parts/a.1.base.rdb", rdb_of({{"a", "1"}}));
  write("parts/._a.manifest", "attributes");
  CHECK(read(dir.path("parts")) == "0:a=2");
}

TEST_CASE_FIXTURE(FilesFixture, "files: an RDB that Redis replaces after the check is loaded as it was") {
  CHECK(read(write("dump.rdb", rdb_of({{"a", "1"}})), [this] {
          write("dump.rdb", rdb_of({{"b", "22"}}));
        }) == "0:a=1");
}

}  // namespace
}  // namespace ringhold::transfer
