#include "tests/sim/transfer/folio.h"

#include <fmt/format.h>

#include "tests/sim/transfer/site.h"

namespace ringhold::sim {

namespace {

std::vector<Words> first_step(const Folio& folio, SimRng& rng) {
  Words list = {"RPUSH", folio.key("list")};
  Words hash = {"HSET", folio.key("hash")};
  Words pool = {"SADD", folio.key("pool")};
  Words ranks = {"ZADD", folio.key("ranks")};
  for (std::int64_t i = rng.one_in(5) ? 150 : rng.between(3, 30); i > 0; --i) {
    const std::string item = fmt::format("item-{}", i);
    list.push_back(item);
    hash.insert(hash.end(), {item, std::to_string(rng.next())});
    pool.push_back(item);
    ranks.insert(ranks.end(), {fmt::format("{}.5", i), item});
  }
  const std::string stream = folio.key("stream");
  return {{"APPEND", folio.counter(), "x"},
          list,
          hash,
          pool,
          ranks,
          {"SET", folio.key("text"), std::string(rng.below(3000), 't')},
          {"XADD", stream, "1-1", "step", "1"},
          {"XGROUP", "CREATE", stream, "readers", "0"},
          {"XREADGROUP", "GROUP", "readers", "first", "STREAMS", stream, ">"}};
}

Words draw_change(const Folio& folio, SimRng& rng, const std::string& number, UnixMs now) {
  const std::string item = fmt::format("item-{}", rng.below(40));
  switch (rng.below(12)) {
    case 0:
      return {"RPUSH", folio.key("list"), number};
    case 1:
      return {"LPOP", folio.key("list")};
    case 2:
      return {"HINCRBY", folio.key("hash"), "sum", number};
    case 3:
      return {"HDEL", folio.key("hash"), item};
    case 4:
      return {"SADD", folio.key("pool"), number, item};
    case 5:
      return {"ZINCRBY", folio.key("ranks"), "0.25", item};
    case 6:
      return {"APPEND", folio.key("text"), number};
    case 7:
      return {"INCR", folio.key("guest")};
    case 8:
      return {"DEL", folio.key("guest")};
    case 9:
      return {"PEXPIREAT", folio.key(rng.one_in(2) ? "text" : "ranks"),
              std::to_string(draw_far_deadline(rng, now))};
    case 10:
      return {"SET", folio.key("brief"), number, "PXAT", std::to_string(now + rng.between(1, 500))};
    default:
      return {"PERSIST", folio.key("text")};
  }
}

}  // namespace

Words Folio::keys() const {
  Words all;
  for (const char* name : {"counter", "list", "hash", "pool", "ranks", "stream", "text", "guest", "brief"})
    all.push_back(key(name));
  return all;
}

std::vector<Words> Folio::draw_step(SimRng& rng, std::size_t number, UnixMs now) const {
  if (number == 1) return first_step(*this, rng);
  const std::string text = std::to_string(number);
  std::vector<Words> commands = {{"APPEND", counter(), "x"}};
  for (std::int64_t i = rng.between(1, 3); i > 0; --i) commands.push_back(draw_change(*this, rng, text, now));
  if (rng.one_in(8)) commands.push_back({"XADD", key("stream"), text + "-1", "step", text});
  return commands;
}

std::vector<Words> Folio::look() const {
  return {select(),
          {"MULTI"},
          {"STRLEN", counter()},
          {"LLEN", key("list")},
          {"HLEN", key("hash")},
          {"SCARD", key("pool")},
          {"ZCARD", key("ranks")},
          {"XLEN", key("stream")},
          {"STRLEN", key("text")},
          {"EXEC"}};
}

std::vector<Folio> make_folios(SimRng& rng, bool is_untagged) {
  std::vector<Folio> folios;
  for (std::int64_t i = rng.between(5, 9); i > 0; --i) {
    const Database database{static_cast<std::uint8_t>(i <= 2 ? i : 0)};
    const std::string name = fmt::format("{}.{}", i, rng.below(1000));
    folios.push_back({database, is_untagged && !database.is_whole() ? name + ":" : "{" + name + "}"});
  }
  return folios;
}

}  // namespace ringhold::sim
