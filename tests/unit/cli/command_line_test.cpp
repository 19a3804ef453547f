#include "common/cli/command_line.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/base/text_file.h"
#include "common/cli/password_file.h"
#include "common/cli/server_flags.h"

using namespace ringhold;

namespace {

std::string temporary_file(const std::string& content) {
  std::string path = (std::filesystem::temp_directory_path() / "ringhold-cli-XXXXXX").string();
  const int fd = mkstemp(path.data());
  REQUIRE(fd >= 0);
  ::close(fd);
  std::ofstream(path) << content;
  return path;
}

// Runs `body` with file descriptor `fd` going to a file, and gives what was written.
template <typename Body>
std::string captured(int fd, std::FILE* stream, Body body) {
  const std::string path = temporary_file("");
  std::fflush(stream);
  const int saved = ::dup(fd);
  const int file = ::open(path.c_str(), O_WRONLY | O_CLOEXEC);
  ::dup2(file, fd);
  body();
  std::fflush(stream);
  ::dup2(saved, fd);
  ::close(saved);
  ::close(file);
  std::ifstream in(path);
  std::string text((std::istreambuf_iterator<char>(in)), {});
  ::unlink(path.c_str());
  return text;
}

struct Outcome {
  std::optional<int> code;
  std::string out;
  std::string err;
  ServerFlags flags;
  std::uint64_t size = 512 << 20;
};

Outcome parse(std::vector<std::string> words) {
  Outcome outcome;
  words.insert(words.begin(), "prog");
  std::vector<const char*> argv;
  argv.reserve(words.size());
  for (const auto& word : words) argv.push_back(word.c_str());
  CommandLine line("prog", "Does things.");
  declare(line, outcome.flags);
  line.size("value-bytes-max", outcome.size, "the largest value");
  outcome.err = captured(2, stderr, [&] {
    outcome.out =
        captured(1, stdout, [&] { outcome.code = line.parse(static_cast<int>(argv.size()), argv.data()); });
  });
  return outcome;
}

// One line that begins with the program and leads to --help, exit code 2.
void check_refused(const Outcome& outcome, const std::string& part) {
  CHECK(outcome.code == 2);
  CHECK(outcome.out.empty());
  CHECK(outcome.err.find("prog: ") == 0);
  CHECK_MESSAGE(outcome.err.find(part) != std::string::npos, outcome.err);
  CHECK(outcome.err.find("; see prog --help\n") + 18 == outcome.err.size());
  CHECK(outcome.err.find('\n') == outcome.err.size() - 1);
}

}  // namespace

TEST_CASE("command line: defaults, and what every kind of flag takes") {
  CHECK_FALSE(parse({}).code);
  CHECK(parse({}).flags.addr.text() == "127.0.0.1:9443");
  const Outcome o =
      parse({"--addr", "[::1]:7000", "--advertise=db.example:7000", "--client-auth", "optional", "--deadline",
             "250ms", "--connections-max", "5", "--value-bytes-max", "64mb", "--key", "k"});
  CHECK_FALSE(o.code);
  CHECK(o.flags.addr.text() == "[::1]:7000");
  CHECK(o.flags.advertise->text() == "db.example:7000");
  CHECK(o.flags.tls.client_auth == ClientAuth::kOptional);
  CHECK(o.flags.tls.key_file == "k");
  CHECK(o.flags.deadline.count() == 250);
  CHECK(o.flags.connections_max == 5);
  CHECK(o.size == 64U << 20U);
  CHECK(parse({"--deadline", "1s", "--deadline", "3s"}).flags.deadline.count() == 3000);
}

TEST_CASE("command line: help and version go to stdout and end with 0") {
  const Outcome help = parse({"--help"});
  CHECK(help.code == 0);
  CHECK(help.err.empty());
  for (const char* part : {"Does things.", "--addr", "127.0.0.1:9443", "512mb", "--deadline", "2s",
                           "--config", "--log-level", "required, optional", "--version"}) {
    CHECK_MESSAGE(help.out.find(part) != std::string::npos, part);
  }
  const Outcome version = parse({"--version"});
  CHECK(version.code == 0);
  CHECK(version.out == "prog " RINGHOLD_VERSION "\n");
}

TEST_CASE("command line: what is wrong is one line and exit code 2") {
  check_refused(parse({"--nonsense", "value"}), "unknown option '--nonsense'");
  check_refused(parse({"-x"}), "unknown option '-x'");
  check_refused(parse({"word"}), "unexpected argument 'word'");
  check_refused(parse({"--addr"}), "--addr needs a value; see");
  check_refused(parse({"--addr", "9443"}), "'9443' is not an address");
  check_refused(parse({"--addr", "a:99999"}), "the port is not a number from 0 to 65535");
  check_refused(parse({"--deadline", "soon"}), "'soon' is not a duration");
  check_refused(parse({"--deadline", "0"}), "must be longer than 0");
  check_refused(parse({"--connections-max", "0"}), "'0' is not a number from 1 to 1000000");
  check_refused(parse({"--connections-max", "-3"}), "'-3' is not a number from 1 to 1000000");
  check_refused(parse({"--value-bytes-max", "64q"}), "'64q' is not a size");
  check_refused(parse({"--client-auth", "maybe"}), "'maybe' is not one of required, optional");
  check_refused(parse({"--log-level", "loud"}), "'loud' is not a log level");
  check_refused(parse({"--config", "/no/such/file"}), "/no/such/file");
}

namespace {

// Parses with this configuration file, and names it FILE in what was said.
Outcome parse_config_text(const std::string& content, std::vector<std::string> words = {}) {
  const std::string path = temporary_file(content);
  words.insert(words.begin(), {"--config", path});
  Outcome outcome = parse(words);
  if (const auto at = outcome.err.find(path); at != std::string::npos)
    outcome.err.replace(at, path.size(), "FILE");
  ::unlink(path.c_str());
  return outcome;
}

}  // namespace

TEST_CASE("command line: a configuration file has the flags' names, and flags win") {
  const Outcome o = parse_config_text(
      "addr = \"127.0.0.1:7001\"\nclient-auth = \"optional\"\ndeadline = \"1s\"\n"
      "connections-max = 12\n",
      {"--deadline", "9s"});
  CHECK_MESSAGE(!o.code, o.err);
  CHECK(o.flags.addr.port == 7001);
  CHECK(o.flags.tls.client_auth == ClientAuth::kOptional);
  CHECK(o.flags.connections_max == 12);
  CHECK(o.flags.deadline.count() == 9000);
}

TEST_CASE("command line: a configuration file means the same however it was saved and written") {
  const std::string text =
      "# M\xC3\xBCller\n \t\naddr = \"127.0.0.1:7001\" # here\n  value_bytes_max = 64mb \t\n"
      "Client-Auth = 'OPTIONAL'\n";
  for (const TextEncoding encoding : {TextEncoding::kUtf8, TextEncoding::kUtf16Le, TextEncoding::kUtf16Be}) {
    for (const char* line_end : {"\n", "\r\n", "\r"}) {
      const Outcome o = parse_config_text(write_text(text, {encoding, true, line_end}));
      CHECK_MESSAGE(!o.code, o.err);
      CHECK(o.flags.addr.port == 7001);
      CHECK(o.size == 64U << 20U);
      CHECK(o.flags.tls.client_auth == ClientAuth::kOptional);
    }
  }
  // A comment in a code page, whichever it is.
  CHECK(parse_config_text("# M\xFCller\naddr = [::1]:7").flags.addr.text() == "[::1]:7");
}

TEST_CASE("command line: values of a configuration file, with and without quotes") {
  const auto key = [](const std::string& value) {
    const Outcome o = parse_config_text("key = " + value);
    CHECK_MESSAGE(!o.code, o.err);
    return o.flags.tls.key_file;
  };
  CHECK(key("a b.key") == "a b.key");
  CHECK(key("\"a,b#c.key\"  # comment") == "a,b#c.key");
  CHECK(key(R"("a\"b\\c")") == "a\"b\\c");
  CHECK(key(R"('a\b')") == "a\\b");
  CHECK(key("'k\xC2\xA0' #\xC2\xA0") == "k\xC2\xA0");
  CHECK(parse_config_text("connections-max = 20_000").flags.connections_max == 20000);
  CHECK(parse_config_text("connections-max = 2e4").flags.connections_max == 20000);
}

TEST_CASE("command line: an error of a configuration file names file, line and cause") {
  const std::pair<const char*, const char*> bad[] = {
      {"\nadress = \"127.0.0.1:7001\"", "line 2: 'adress' is not an option; did you mean 'addr'?"},
      {"addr = \"nowhere\"", "line 1: addr: 'nowhere' is not an address"},
      {"\n\nclient-auth = maybe", "line 3: client-auth: 'maybe' is not one of required, optional"},
      {"connections-max = 1.5", "line 1: connections-max: '1.5' is not a number from 1"},
      {"key = \"a", "line 1: key: the closing \" is missing"},
      {"key = \"a\" b", "line 1: key: unexpected 'b' after the closing \"; remove it"},
      {"key = \"a\\q\"", "line 1: key: unknown escape sequence within \"...\""},
      {"key = \"\"\"a\"\"\"", "line 1: key: multi-line strings are not supported"},
      {"key = \xE2\x80\x9C"
       "a\xE2\x80\x9D",
       "line 1: key: the value begins with a typographic quotation mark"},
      {"key = [\"a\", \"b\"]", "line 1: key: an option has one value, not a list"},
      {"key = \"M\xFCller\"", "line 1: 'M\\xfcller' is not UTF-8"},
      {"key = a\nKey = b", "line 2: 'key' is set twice (first on line 1)"},
      {"[proxy]\nkey = a", "line 1: sections are not supported; remove the line [proxy]"},
      {"[default]", "line 1: sections are not supported; remove the line [default]"},
      {"; key = a", "line 1: a comment begins with '#', not with ';'"},
      {"key = a ; b", "line 1: key: a comment begins with '#', not with ';'. If the value has a semicolon"},
      {"--key = a", "line 1: '--key' is a flag; in this file, write its name without the leading dashes"},
      {"key\xC2\xA0= a", "line 1: there is a no-break space; write an ordinary one"},
      {"key = a\xC2\xA0", "line 1: key: there is a no-break space"},
      {"key = 'a'\xC2\xA0# b", "line 1: key: there is a no-break space"},
      {"key", "line 1: 'key' has no value; write key = VALUE"},
      {"key: a", "line 1: 'key: a' has no '='; write NAME = VALUE"},
      {"--key a", "line 1: '--key a' has no '='"},
      {"{\"key\": \"a\"}", "line 1: this is not TOML"},
      {"```toml\nkey = a", "line 1: ``` is a Markdown code fence"},
      {"config = other.toml", "line 1: 'config' is not an option"},
  };
  for (const auto& one : bad) {
    CAPTURE(std::string(one.first));
    check_refused(parse_config_text(one.first), std::string("prog: --config: FILE: ") + one.second);
  }
  check_refused(parse_config_text(std::string("key = a\nk\0", 10)), "FILE: line 2: there is a zero byte");
  check_refused(parse_config_text(std::string(limits::kConfigFileBytesMax + 1, '\n')), "is larger than");
  check_refused(parse({"--config", "/"}), "--config: / cannot be read: Is a directory");
}

TEST_CASE("command line: an empty value is bad usage, however it is written") {
  check_refused(parse({"--key", ""}), "--key: the value is empty");
  check_refused(parse({"--key=", "--ca=ca.crt"}), "--key: the value is empty");
  check_refused(parse({"--config", ""}), "--config: the value is empty");
  check_refused(parse({"--key", "--ca=ca.crt"}), "--key needs a value, but the option --ca follows it");
  check_refused(parse_config_text("key = \"\""), "line 1: key: the value is empty");
  check_refused(parse_config_text("key ="), "line 1: key: the value is empty");
  CHECK(parse({"--key=--ca"}).flags.tls.key_file == "--ca");
  CHECK(parse({"--key", "--no-option"}).flags.tls.key_file == "--no-option");
  CHECK(parse({"--key", "--ca.pem="}).flags.tls.key_file == "--ca.pem=");
  CHECK_FALSE(parse_config_text("key = \"\"", {"--key", "k"}).code);
  const Outcome allowed = parse({"--password-file=", "--key=k"});
  CHECK(allowed.flags.password_file.empty());
  CHECK(allowed.flags.tls.key_file == "k");
}

TEST_CASE("command line: words in capitals, and the option that was meant") {
  CHECK_FALSE(parse({"--log-level", "INFO", "--client-auth", "Optional"}).code);
  check_refused(parse({"--adress=x"}), "unknown option '--adress'; did you mean '--addr'?");
  check_refused(parse({"--qqqqqqqqqqqqqq"}), "unknown option '--qqqqqqqqqqqqqq'; see");
}

TEST_CASE("server flags: a wildcard needs an address that others can be told") {
  ServerFlags flags;
  CHECK(check(flags).ok());
  flags.addr = {"0.0.0.0", 9443};
  REQUIRE_FALSE(check(flags).ok());
  CHECK(check(flags).error().message.find("add --advertise HOST:PORT") != std::string::npos);
  flags.advertise = Address{"10.0.0.1", 9443};
  CHECK(check(flags).ok());
  flags.advertise = Address{"::", 9443};
  CHECK_FALSE(check(flags).ok());
}

TEST_CASE("server flags: a password file that others can read is refused") {
  const std::string path = temporary_file("default:client:secret\n");
  ::chmod(path.c_str(), 0644);
  REQUIRE_FALSE(load_password_file(path).ok());
  CHECK(load_password_file(path).error().message ==
        "--password-file: " + path + " is open to other users (mode 0644); run: chmod 600 " + path);
  ::chmod(path.c_str(), 0600);
  const auto loaded = load_password_file(path);
  REQUIRE(loaded.ok());
  CHECK((*loaded)->has_passwords());
  ::unlink(path.c_str());
  CHECK(load_password_file(path).error().message == "--password-file: " + path + " does not exist");
  CHECK_FALSE((*load_password_file(""))->has_passwords());
}
