// RDB files, put together byte by byte, with every form of value.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "common/formats/crc64.h"
#include "common/formats/rdb_writer.h"

namespace ringhold::testing {

// Pairs of hexadecimal digits; blanks are ignored.
inline std::string hex(std::string_view digits) {
  std::string bytes;
  for (std::size_t i = 0; i < digits.size(); ++i) {
    if (digits[i] != ' ')
      bytes += static_cast<char>(std::stoi(std::string(digits.substr(i++, 2)), nullptr, 16));
  }
  return bytes;
}

inline std::string rdb_string(std::string_view text) {
  rdb::Writer out;
  out.length(text.size());
  out.raw(text);
  return out.take();
}

// As a string. Precondition: the items have less than 64 bytes each.
inline std::string rdb_listpack(std::initializer_list<std::string_view> items) {
  rdb::Writer body;
  for (const std::string_view item : items) {
    body.little(0x80U | item.size(), 1);
    body.raw(item);
    body.little(1 + item.size(), 1);
  }
  rdb::Writer out;
  out.little(body.bytes().size() + 7, 4);
  out.little(items.size(), 2);
  out.raw(body.bytes());
  out.little(0xFF, 1);
  return rdb_string(out.bytes());
}

inline std::string rdb_key(int type, std::string_view name, const std::string& value) {
  return static_cast<char>(type) + rdb_string(name) + value;
}

inline std::string rdb_file(const std::string& body, std::string_view header = "REDIS0014") {
  rdb::Writer out;
  out.raw(std::string(header) + body + '\xFF');
  out.little(rdb::crc64(out.bytes()), 8);
  return out.take();
}

inline std::string raw_id(std::uint64_t ms, std::uint64_t number) {
  rdb::Writer out;
  out.big(ms, 8);
  out.big(number, 8);
  return out.take();
}

// One node: 5-1 with a=x, 6-1 deleted, 7-0 with b=z.
inline std::string stream_nodes() {
  return hex("01") + rdb_string(raw_id(5, 1)) + rdb_listpack({"2", "1", "1",  "a", "0",  //
                                                              "2", "0", "0",  "x", "4",  //
                                                              "3", "1", "0",  "y", "4",  //
                                                              "0", "2", "-1", "1", "b", "z", "6"});
}

// The group g has given out 5-1 and 7-0 to the consumer c. In type 27, c has released 7-0.
inline std::string stream_value(int type) {
  std::string value = stream_nodes() + hex("02 07 00");
  if (type >= 19) value += hex("05 01  06 01  03");
  value += hex("01") + rdb_string("g") + hex(type >= 19 ? "07 00 03" : "07 00");
  value += hex("02") + raw_id(5, 1) + hex("0a00000000000000 01") + raw_id(7, 0) + hex("0b00000000000000 02");
  value += hex("01") + rdb_string("c") + hex("0c00000000000000");
  if (type >= 21) value += hex("0d00000000000000");
  value += type >= 27 ? hex("01") + raw_id(5, 1) + hex("01") + raw_id(7, 0)
                      : hex("02") + raw_id(5, 1) + raw_id(7, 0);
  if (type >= 26) value += hex("4064 4064  01 0170  01 0169 07 00  01 00");
  return value;
}

// The ID of the module type "vectorset", and a part of each kind.
inline std::string module_value() {
  return hex("81 bde72da2bb1eb400  01 05  02 07  03 00000000  04 0000000000000000  05 0178  00");
}

inline std::string file_with_all_forms() {
  const std::string ziplist = rdb_string(hex("10000000 0d000000 0200  00 0161  03 f8  ff"));  // a, 7
  const std::string early = hex("1122334455660000");
  std::string body = hex("fa") + rdb_string("repl-stream-db") + hex("c003");
  body += hex("f7") + module_value() + hex("f5") + rdb_string("code") + hex("f6 016c 034c5541 01 0164 0162");
  body += hex("fe00 fb0100 f4010203");
  body += hex("fc e803000000000000 f805") + rdb_key(0, "string", rdb_string("text"));
  body += hex("fd 02000000 f909") + rdb_key(0, "integer", hex("c1 18fc"));
  body += hex("f3 01 11223344 0207 00") + rdb_key(0, "lzf", hex("c3 06 0e  01 6162  e0 03 01"));
  body += rdb_key(1, "list", hex("02 0161 c007")) + rdb_key(2, "set", hex("01 0161")) +
          rdb_key(2, "empty", hex("00"));
  body += rdb_key(3, "zset1", hex("02 0161 03312e35 0162 ff")) + rdb_key(4, "hash", hex("01 0161 0162"));
  body += rdb_key(5, "zset2", hex("01 0161 000000000000f83f")) + rdb_key(7, "module", module_value());
  body += hex("fe14") + rdb_key(9, "zipmap", rdb_string(hex("01 0161 01 02 62 0000 ff")));
  body += rdb_key(10, "zl", ziplist) + rdb_key(11, "intset", rdb_string(hex("02000000 02000000 ffff 0200")));
  body += rdb_key(12, "zset-zl", ziplist) + rdb_key(13, "hash-zl", ziplist);
  body += rdb_key(14, "quick1", hex("02") + ziplist + ziplist);
  body +=
      rdb_key(16, "hash-lp", rdb_listpack({"a", "b"})) + rdb_key(17, "zset-lp", rdb_listpack({"a", "inf"}));
  body += rdb_key(18, "quick2", hex("02 02") + rdb_listpack({"a"}) + hex("01 0162"));
  body += rdb_key(20, "set-lp", rdb_listpack({"a", "b"}));
  body += rdb_key(22, "h22", hex("01 00 0161 0162")) + rdb_key(23, "h23", rdb_listpack({"a", "b", "9"}));
  body += rdb_key(24, "h24", early + hex("02 00 0161 0162 01 0163 0164"));
  body += rdb_key(25, "h25", early + rdb_listpack({"a", "b", "0"}));
  body += rdb_key(28, "array", hex("02 01 00  00 03 0178  05 01 4d00000000000000"));
  for (const int type : {15, 19, 21, 26, 27})
    body += rdb_key(type, "s" + std::to_string(type), stream_value(type));
  return rdb_file(body);
}

}  // namespace ringhold::testing
