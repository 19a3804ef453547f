#include "client/text/redis_cli_options.h"

#include "common/base/text.h"

namespace ringhold::client {

namespace {

struct AbsentOptions {
  std::string_view names;
  std::string_view replacement;
};
constexpr AbsentOptions kAbsentOptions[] = {
    {"-v", "use --version"},
    {"-t", "use --timeout, which also covers replies"},
    {"-s", "servers have no Unix socket, so use -h HOST -p PORT"},
    {"--askpass", "use --user NAME or --user default, which asks for the password"},
    {"--name", "use CLIENT SETNAME as the first command"},
    {"-4 -6", "use -h with an IP address; all addresses of a name are tried"},
    {"--cacertdir", "use --cacert FILE, which may hold several certificates"},
    {"--insecure", "servers are always verified, so use --cacert FILE, and --sni NAME for another name"},
    {"--tls-ciphers --tls-ciphersuites", "leave it out to use the ciphers that client and server agree on"},
    {"--quoted-input", "use standard input, whose lines are quoted, or -X TAG for one argument"},
    {"--quoted-json", "use --json, which gives bytes that are not UTF-8 in base64"},
    {"--quoted-pattern", "use --pattern, with ? in place of a zero byte"},
    {"--show-pushes", "use SUBSCRIBE, which shows all pushes"},
    {"--latency-history --latency-dist --intrinsic-latency", "use --latency, which shows percentiles"},
    {"--vset-recall --vset-recall-count --vset-recall-ef --vset-recall-ele",
     "Ringhold has no vector sets, so use redis-cli with Redis"},
    {"--lru-test", "use redis-cli --tls for the load, and ringhold status for the hits"},
    {"--replica --slave", "use MONITOR to see commands, or ringhold backup --follow to copy them"},
    {"--rdb", "use ringhold export"},
    {"--functions-rdb", "use -D '' FUNCTION DUMP, or ringhold export"},
    {"--keystats --keystats-samples", "use --bigkeys, --memkeys or --memkeys-samples"},
    {"--cursor", "use SCAN with that cursor, or --pattern for a part of the keys"},
    {"--ldb --ldb-sync-mode", "there is no debugger, so use --eval, and redis.log() in the script"},
    {"--cluster", "use ringhold status and ringhold cluster"},
    {"--verbose", "use --log-level debug"},
};

}  // namespace

std::string_view replacement_of(std::string_view option) {
  if (option == "-r -1") return "use -r 1000000000, the most repetitions";
  if (option.starts_with("--cluster-")) option = "--cluster";
  for (const AbsentOptions& absent : kAbsentOptions) {
    for (const std::string_view name : split_at(absent.names, ' ')) {
      if (name == option) return absent.replacement;
    }
  }
  return {};
}

}  // namespace ringhold::client
