// CommandLine: the options of one program, on CLI11.
//
// Every program gets --help, --version, --config FILE (TOML, same names as the flags: config_file.h) and
// --log-level. Errors end the program with one line on stderr that says what to do, and exit code 2. If an
// option is given twice, the last value counts; the command line overrides the file.
//
// An empty value is what a script passes when its variable is not set, so it is bad usage unless the option
// is declared with another IfEmpty. Options that have no effect in the program's mode are reported by
// check_use().
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/result.h"
#include "common/base/text.h"
#include "common/cli/option_use.h"
#include "common/reactor/address.h"

namespace ringhold {

// What happens if the value of an option is empty.
enum class IfEmpty : std::uint8_t {
  kRefuse,
  kWarn,    // it is safe to go on without the option; check_use() logs the warning
  kAccept,  // the empty value has a meaning of its own
};

class CommandLine {
 public:
  static constexpr int kExitUsage = 2;

  CommandLine(std::string program, const std::string& summary);
  ~CommandLine();
  CommandLine(const CommandLine&) = delete;
  CommandLine& operator=(const CommandLine&) = delete;

  // Each function declares --name, which sets `target`. The present value of `target` is the default, shown
  // by --help. Targets must outlive parse().
  void text(const std::string& name, std::string& target, const std::string& help,
            IfEmpty if_empty = IfEmpty::kRefuse);
  void flag(const std::string& name, bool& target, const std::string& help);
  // A `target` below the range has no default to show.
  void number(const std::string& name, std::uint32_t& target, std::pair<std::uint32_t, std::uint32_t> range,
              const std::string& help);
  void size(const std::string& name, std::uint64_t& target, const std::string& help);
  void size(const std::string& name, std::optional<std::uint64_t>& target, const std::string& help);
  // Zero is refused.
  void duration(const std::string& name, std::chrono::milliseconds& target, const std::string& help);
  void address(const std::string& name, Address& target, const std::string& help);
  void address(const std::string& name, std::optional<Address>& target, const std::string& help);

  // `take` gets each value, in their order, so the option may be given several times.
  void each(const std::string& name, const std::string& help,
            std::function<Result<void>(const std::string&)> take, IfEmpty if_empty = IfEmpty::kRefuse);
  // The words that are no options; --help calls them `name`. None of them may be empty.
  void arguments(const std::string& name, std::vector<std::string>& target, const std::string& help);

  template <typename T>
  void choice(const std::string& name, T& target,
              std::initializer_list<std::pair<std::string_view, T>> choices, const std::string& help) {
    std::string words;
    std::string current;
    for (const auto& [word, value] : choices) {
      words.append(words.empty() ? "" : ", ").append(word);
      if (value == target) current = word;
    }
    const std::vector<std::pair<std::string_view, T>> known(choices);
    option(name, current, help + " (" + words + ")", [&target, known, words](const std::string& text) {
      for (const auto& [word, value] : known) {
        if (!equals_ignore_case(text, word)) continue;
        target = value;
        return Result<void>();
      }
      return Result<void>(Error{"'" + text + "' is not one of " + words});
    });
  }

  // Adds --help-all, which explains every option. --help then only names these options, which are separated
  // by blanks. Names that are not declared are ignored. Call it after the declarations.
  void shorten_help(std::string_view rare_options);

  // The exit code if the program should end now (everything has been printed), else nullopt.
  std::optional<int> parse(int argc, const char* const* argv);

  // Logs a warning for each option that was given and has no effect, or returns a usage error. Call it after
  // all other checks of the usage. Precondition: `uses` names every declared option.
  Result<void> check_use(std::span<const OptionUse> uses, FileOptions file) const;

  // Prints "PROGRAM: MESSAGE" on stderr, as one line.
  void complain(std::string_view message) const;
  // The same for usage errors that parse() cannot detect; returns the exit code.
  int usage_error(std::string_view message) const;

 private:
  struct Impl;

  void option(const std::string& name, const std::string& current, const std::string& help,
              std::function<Result<void>(const std::string&)> take, IfEmpty if_empty = IfEmpty::kRefuse);
  int print_help() const;
  Result<void> read_config();

  std::string program_;
  std::unique_ptr<Impl> impl_;
};

}  // namespace ringhold
