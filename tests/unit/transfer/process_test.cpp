#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "tests/unit/net/disk_fixture.h"
#include "transfer/process/options.h"
#include "transfer/process/progress_lines.h"
#include "transfer/process/work_dir.h"

namespace ringhold::transfer {
namespace {

using namespace std::chrono_literals;

struct SetClock final : Clock {
  MonoTime turn_time() const override { return time; }
  MonoTime now() const override { return time; }
  UnixMs wall_ms() const override { return 0; }
  MonoTime time{};
};

TEST_CASE("progress: a log gets an estimate now and then, and each warning once") {
  std::string text;
  SetClock clock;
  ProgressLines progress(
      clock, [&text](std::string_view more) { text += more; }, /*is_terminal=*/false);
  progress.begin("loading");
  for (std::uint64_t second = 1; second <= 5; ++second) {
    clock.time += 1s;
    progress.advance(second, 20);
    progress.warn("odd");
  }
  CHECK(text == "loading ...\nwarning: odd\nloading: 10%, about 18 s left\nloading: 20%, about 16 s left\n");
}

TEST_CASE("work directory: what a killed process has left is removed, and nothing else") {
  const test::TempDir dir;
  const std::string root = dir.path("work");
  const std::string left = root + "/ringhold-transfer-work.abc123";
  std::filesystem::create_directories(left + "/export");
  std::ofstream(root + "/notes") << "mine";
  std::string first_path;
  {
    const auto first = WorkDir::make(root);
    const auto second = WorkDir::make(root);
    REQUIRE((first.ok() && second.ok()));
    first_path = (*first)->path();
    CHECK(std::filesystem::exists(first_path));
    CHECK_FALSE(std::filesystem::exists(left));
  }
  CHECK_FALSE(std::filesystem::exists(first_path));
  CHECK(std::filesystem::exists(root + "/notes"));
  CHECK(WorkDir::make(root + "/notes").error().message.find("--work-dir") != std::string::npos);
}

struct Parsed {
  explicit Parsed(std::vector<std::string> typed) : words(std::move(typed)) {
    words.insert(words.begin(), "ringhold-transfer");
    std::vector<char*> argv;
    argv.reserve(words.size());
    for (std::string& word : words) argv.push_back(word.data());
    outcome = parse_options(static_cast<int>(argv.size()), argv.data());
  }
  const Request& request() const {
    REQUIRE(std::holds_alternative<Options>(outcome));
    return std::get<Options>(outcome).request;
  }

  std::vector<std::string> words;
  std::variant<Options, int> outcome;
};

TEST_CASE("options: a URL's password is taken out of the command line") {
  const Parsed parsed({"import", "redis://ann:p%40ss@old:7000", "--follow"});
  CHECK(parsed.words[2] == "redis://**********@old:7000");
  CHECK(parsed.request().places == std::vector<std::string>{"redis://old:7000"});
  CHECK(parsed.request().source_user == "ann");
  CHECK(parsed.request().source_password == "p@ss");
}

TEST_CASE("options: places stand anywhere, as they were typed, and --database adds up") {
  const Parsed parsed(
      {"restore", "a.rh", "--database", "3", "[b,c].rh", "--database=4", "--replace", "[d,e]"});
  CHECK(parsed.request().places == std::vector<std::string>{"a.rh", "[b,c].rh", "[d,e]"});
  CHECK(describe(parsed.request().load.selection.sources()) == "databases 3 and 4");
  CHECK(parsed.request().load.existing == Existing::kReplace);
}

}  // namespace
}  // namespace ringhold::transfer
