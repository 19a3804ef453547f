#include "common/cli/command_line.h"

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <deque>
#include <span>
#include <vector>

#include "common/base/check.h"
#include "common/base/log.h"
#include "common/base/nearest_word.h"
#include "common/base/standard_streams.h"
#include "common/base/text.h"
#include "common/base/whole_number.h"
#include "common/base/wrapping.h"
#include "common/cli/config_file.h"

namespace ringhold {

namespace {

constexpr const char* kEmptyValue = "the value is empty: give one, or leave the option out";

// Returns a function that parses an option's text and stores the value in `target`.
template <typename Target, typename Parse>
auto parse_into(Target& target, Parse parse) {
  return [&target, parse](const std::string& text) -> Result<void> {
    auto value = parse(text);
    if (!value) return value.error();
    target = std::move(*value);
    return {};
  };
}

}  // namespace

struct CommandLine::Impl {
  using Take = std::function<Result<void>(const std::string&)>;
  // An option that the command line or a configuration file can set.
  struct Setting {
    Take take;
    IfEmpty if_empty = IfEmpty::kRefuse;
    const bool* is_on = nullptr;  // the target of a switch; null if the option takes a value
    CLI::Option* option = nullptr;
    bool is_in_file = false;
    bool is_empty = false;

    const std::string& name() const { return option->get_lnames().front(); }

    // A switch that is set to false asks for nothing.
    bool is_given(FileOptions file) const {
      const bool is_set = option->count() > 0 || (is_in_file && file == FileOptions::kForThisMode);
      return is_set && (is_on == nullptr || *is_on);
    }

    Result<void> set(const std::string& text) {
      is_empty = text.empty();
      if (is_empty && if_empty == IfEmpty::kRefuse) return Error{kEmptyValue};
      return take(text);
    }

    Result<void> apply(const ConfigEntry& entry) {
      if (!entry.value && is_on == nullptr)
        return Error{fmt::format("'{}' has no value; write {} = VALUE", entry.name, entry.name)};
      is_in_file = true;
      const auto taken = set(entry.value.value_or("true"));
      if (!taken) return Error{fmt::format("{}: {}", entry.name, taken.error().message)};
      return {};
    }
  };

  CLI::App app;
  std::string config_path;
  std::deque<Setting> settings;  // CLI11's callbacks refer to them, so they must not move
  std::string arguments_name;
  std::vector<std::string>* arguments = nullptr;
  std::vector<CLI::Option*> rare_options;

  void hide_rare_options() {
    if (rare_options.empty()) return;
    constexpr std::size_t kColumns = 110;
    std::string footer = "More options, which --help-all explains:";
    std::size_t line_start = 0;
    for (CLI::Option* option : rare_options) {
      const std::string name = " --" + option->group("")->get_lnames().front();
      if (footer.size() - line_start + name.size() > kColumns) {
        line_start = footer.size();
        footer += '\n';
      }
      footer += name;
    }
    app.footer(footer);
  }

  // Returns the words for CLI11, which would take the next word as the value of "--name=". It would also take
  // the next option as the value, where the shell has dropped an unset variable that was not quoted.
  Result<std::vector<std::string>> with_clear_values(std::span<const char* const> given) {
    std::vector<std::string> words;
    std::size_t at = 0;
    while (at < given.size() && given[at] != std::string_view("--")) {
      const std::string word = given[at++];
      const std::string name = word.substr(0, word.find('='));
      const CLI::Option* option = name.starts_with('-') ? app.get_option_no_throw(name) : nullptr;
      const bool takes_value = option != nullptr && option->get_items_expected_max() > 0;
      if (option != nullptr && name.starts_with("--") && word == name + "=") {
        if (!takes_value) return Error{fmt::format("{}: {}", name, kEmptyValue)};
        words.insert(words.end(), {name, ""});
        continue;
      }
      words.push_back(word);
      if (!takes_value || word != name || at == given.size()) continue;
      const std::string& value = words.emplace_back(given[at++]);
      const std::string next = value.substr(0, value.find('='));
      if (next.starts_with("--") && app.get_option_no_throw(next) != nullptr)
        return Error{fmt::format("{} needs a value, but the option {} follows it", name, next)};
    }
    words.insert(words.end(), given.begin() + static_cast<std::ptrdiff_t>(at), given.end());
    return words;
  }

  void take_arguments() const {
    bool are_options_over = false;
    for (const std::string& word : app.remaining()) {
      if (word.empty()) throw CLI::ValidationError(arguments_name + " is missing: an argument is empty");
      if (are_options_over || word.size() < 2 || word.front() != '-') {
        arguments->push_back(word);
      } else if (word == "--") {
        are_options_over = true;
      } else {
        throw CLI::ExtrasError({word});
      }
    }
  }

  std::vector<std::string> names() const {
    std::vector<std::string> names;
    for (const Setting& setting : settings) names.push_back(setting.name());
    return names;
  }
  Setting* find(const std::string& name) {
    for (Setting& setting : settings) {
      if (setting.option->check_lname(name) || setting.option->check_sname(name)) return &setting;
    }
    return nullptr;
  }
};

namespace {

constexpr std::uint64_t kMega = 1U << 20U;

std::string text_of(std::chrono::milliseconds duration) {
  const auto ms = duration.count();
  return ms % 1000 == 0 ? fmt::format("{}s", ms / 1000) : fmt::format("{}ms", ms);
}

std::string text_of_size(std::uint64_t bytes) {
  return bytes != 0 && bytes % kMega == 0 ? fmt::format("{}mb", bytes / kMega) : std::to_string(bytes);
}

// Of the terminal that stdout is; 0: it is none.
int terminal_columns() {
  winsize size{};
  return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

// CLI11 writes some of its messages over several lines.
std::string on_one_line(std::string text) {
  while (!text.empty() && text.back() == '\n') text.pop_back();
  std::replace(text.begin(), text.end(), '\n', ' ');
  return text;
}

// "; did you mean 'addr'?", or nothing.
std::string advice(std::string_view name, const std::vector<std::string>& known, std::string_view dashes) {
  const std::string nearest = nearest_word(name, known);
  return nearest.empty() ? "" : fmt::format("; did you mean '{}{}'?", dashes, nearest);
}

// What nobody has asked for: rather the unknown option than what looked like its value.
std::string describe_extra(const std::vector<std::string>& words, const std::vector<std::string>& known) {
  for (const std::string& word : words) {
    if (word.size() < 2 || word.front() != '-') continue;
    const std::string name = word.substr(std::min(word.find_first_not_of('-'), word.size()));
    // Its value may be a password.
    return fmt::format("unknown option '{}'{}", printable(word.substr(0, word.find('='))),
                       name.size() < 2 ? "" : advice(name.substr(0, name.find('=')), known, "--"));
  }
  return fmt::format("unexpected argument '{}'", words.empty() ? "" : printable(words.front()));
}

// The first row which says that the option has no effect; null if it has one.
const OptionUse* why_unused(std::span<const OptionUse> uses, const std::string& name) {
  bool is_in_table = name == "log-level";
  for (const OptionUse& use : uses) {
    if (std::ranges::count(split_at(use.names, ' '), name) == 0) continue;
    if (!use.has_effect) return &use;
    is_in_table = true;
  }
  INVARIANT(is_in_table && "every option needs a row in its program's table of OptionUse");
  return nullptr;
}

}  // namespace

CommandLine::CommandLine(std::string program, const std::string& summary)
    : program_(std::move(program)), impl_(std::make_unique<Impl>()) {
  CLI::App& app = impl_->app;
  app.description(summary);
  app.name(program_);
  app.get_formatter()->column_width(38);
  app.set_help_flag("-h,--help", "Show this and exit");
  app.set_version_flag("--version", program_ + " " + RINGHOLD_VERSION, "Show the version and exit");
  app.add_option("--config", impl_->config_path,
                 "Read options from this TOML file; their names are those of the flags")
      ->take_last()
      ->type_name("FILE");
  option(
      "log-level", "info", "What to log on stderr: debug, info, warn, error or off",
      [](const std::string& level) {
        if (log::set_level(level)) return Result<void>();
        return Result<void>(Error{"'" + level + "' is not a log level; use debug, info, warn, error or off"});
      });
}

CommandLine::~CommandLine() = default;

void CommandLine::option(const std::string& name, const std::string& current, const std::string& help,
                         std::function<Result<void>(const std::string&)> take, IfEmpty if_empty) {
  impl_->settings.push_back({.take = std::move(take), .if_empty = if_empty});
  Impl::Setting& setting = impl_->settings.back();
  const auto on_value = [&setting](const std::string& text) {
    if (const auto taken = setting.set(text); !taken)
      throw CLI::ValidationError("--" + setting.name(), taken.error().message);
  };
  setting.option = impl_->app.add_option_function<std::string>("--" + name, on_value, help);
  setting.option->take_last()->type_name("");
  if (!current.empty()) setting.option->default_str(current);
}

void CommandLine::each(const std::string& name, const std::string& help,
                       std::function<Result<void>(const std::string&)> take, IfEmpty if_empty) {
  option(name, "", help, std::move(take), if_empty);
  impl_->settings.back().option->trigger_on_parse();
}

void CommandLine::arguments(const std::string& name, std::vector<std::string>& target,
                            const std::string& help) {
  // It is declared for --help alone: CLI11 would split a word in brackets at its commas.
  impl_->app.add_option(name)->description(help)->expected(0)->type_name("");
  impl_->app.allow_extras();
  impl_->arguments_name = name;
  impl_->arguments = &target;
}

void CommandLine::text(const std::string& name, std::string& target, const std::string& help,
                       IfEmpty if_empty) {
  const auto take = [&target](const std::string& text) {
    target = text;
    return Result<void>();
  };
  option(name, target, help, take, if_empty);
}

void CommandLine::flag(const std::string& name, bool& target, const std::string& help) {
  auto* added = impl_->app.add_flag("--" + name, target, help);
  const Impl::Take take = [&target](const std::string& text) {
    if (CLI::detail::lexical_cast(text, target)) return Result<void>();
    return Result<void>(Error{"'" + printable(text) + "' is neither true nor false"});
  };
  impl_->settings.push_back({.take = take, .is_on = &target, .option = added});
}

void CommandLine::number(const std::string& name, std::uint32_t& target,
                         std::pair<std::uint32_t, std::uint32_t> range, const std::string& help) {
  const std::string current = target < range.first ? "" : std::to_string(target);
  option(name, current, help, [&target, range](const std::string& text) -> Result<void> {
    const auto value = parse_whole_number(text);
    if (!value || *value < range.first || *value > range.second) {
      return Error{
          fmt::format("'{}' is not a number from {} to {}", printable(text), range.first, range.second)};
    }
    target = static_cast<std::uint32_t>(*value);
    return {};
  });
}

void CommandLine::size(const std::string& name, std::uint64_t& target, const std::string& help) {
  option(name, text_of_size(target), help, parse_into(target, parse_size));
}

void CommandLine::size(const std::string& name, std::optional<std::uint64_t>& target,
                       const std::string& help) {
  option(name, "", help, parse_into(target, parse_size));
}

void CommandLine::duration(const std::string& name, std::chrono::milliseconds& target,
                           const std::string& help) {
  option(name, text_of(target), help, [&target](const std::string& text) -> Result<void> {
    const auto value = parse_duration(text);
    if (!value) return value.error();
    if (value->count() == 0) return Error{"must be longer than 0"};
    target = *value;
    return {};
  });
}

void CommandLine::address(const std::string& name, Address& target, const std::string& help) {
  option(name, target.text(), help, parse_into(target, parse_address));
}

void CommandLine::address(const std::string& name, std::optional<Address>& target, const std::string& help) {
  option(name, target ? target->text() : "", help, parse_into(target, parse_address));
}

void CommandLine::shorten_help(std::string_view rare_options) {
  CLI::App& app = impl_->app;
  app.set_help_all_flag("--help-all", "Show all options and exit");
  for (const std::string_view name : split_at(rare_options, ' ')) {
    if (CLI::Option* option = app.get_option_no_throw(fmt::format("--{}", name)))
      impl_->rare_options.push_back(option);
  }
  // The list of the rare options names it.
  if (!impl_->rare_options.empty()) app.get_option("--help-all")->group("");
}

int CommandLine::print_help() const {
  const std::string help = impl_->app.help();
  const int columns = terminal_columns();
  fmt::print("{}", columns > 0 ? wrapped_columns(help, columns) : help);
  return 0;
}

std::optional<int> CommandLine::parse(int argc, const char* const* argv) {
  auto words = impl_->with_clear_values({argv + std::min(argc, 1), argv + argc});
  if (!words) return usage_error(words.error().message);
  std::ranges::reverse(*words);  // CLI11 takes them from the end
  try {
    impl_->app.parse(*words);
    if (impl_->arguments != nullptr) impl_->take_arguments();
  } catch (const CLI::CallForHelp&) {
    impl_->hide_rare_options();
    return print_help();
  } catch (const CLI::CallForAllHelp&) {
    return print_help();
  } catch (const CLI::CallForVersion& version) {
    fmt::print("{}\n", version.what());
    return 0;
  } catch (const CLI::ArgumentMismatch& error) {
    const std::string_view what = error.what();  // "--name: 1 required  missing"
    return usage_error(fmt::format("{} needs a value", what.substr(0, what.find(':'))));
  } catch (const CLI::ExtrasError&) {
    return usage_error(describe_extra(impl_->app.remaining(), impl_->names()));
  } catch (const CLI::ParseError& error) {
    return usage_error(error.what());
  }
  if (const auto read = read_config(); !read)
    return usage_error(fmt::format("--config: {}", read.error().message));
  return std::nullopt;
}

Result<void> CommandLine::read_config() {
  const std::string& path = impl_->config_path;
  if (impl_->app.count("--config") == 0) return {};
  if (path.empty()) return Error{kEmptyValue};
  const auto content = read_config_file(path);
  if (!content) return content.error();
  const auto entries = parse_config(*content);
  if (!entries) return Error{fmt::format("{}: {}", path, entries.error().message)};
  for (const ConfigEntry& entry : *entries) {
    const auto fail = [&](const std::string& why) {
      return Error{fmt::format("{}: line {}: {}", path, entry.line, why)};
    };
    Impl::Setting* setting = impl_->find(entry.name);
    if (setting == nullptr) {
      return fail(fmt::format("'{}' is not an option{}", printable(entry.name),
                              advice(entry.name, impl_->names(), "")));
    }
    if (setting->option->count() > 0) continue;
    if (const auto applied = setting->apply(entry); !applied) return fail(applied.error().message);
  }
  return {};
}

Result<void> CommandLine::check_use(std::span<const OptionUse> uses, FileOptions file) const {
  std::vector<std::string> warnings;
  if (impl_->app.count("--config") > 1)
    warnings.push_back(fmt::format("--config is given more than once; only {} is read", impl_->config_path));
  for (const Impl::Setting& setting : impl_->settings) {
    const OptionUse* unused = why_unused(uses, setting.name());
    if (unused != nullptr && setting.is_given(file)) {
      std::string text = fmt::format("--{} has no effect {}", setting.name(), unused->reason);
      if (unused->if_unused == IfUnused::kRefuse) return Error{std::move(text)};
      warnings.push_back(std::move(text));
    } else if (setting.is_empty && setting.if_empty == IfEmpty::kWarn) {
      warnings.push_back(fmt::format("--{} is empty, so it is ignored", setting.name()));
    }
  }
  for (const std::string& warning : warnings) log::warn("{}", warning);
  return {};
}

void CommandLine::complain(std::string_view message) const {
  write_stderr(fmt::format("{}: {}\n", program_, on_one_line(std::string(message))));
}

int CommandLine::usage_error(std::string_view message) const {
  complain(fmt::format("{}; see {} --help", on_one_line(std::string(message)), program_));
  return kExitUsage;
}

}  // namespace ringhold
