#include "transfer/storage/aws_settings.h"

#include <fmt/format.h>

#include <string_view>

#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/base/text_file.h"

namespace ringhold::transfer {

namespace {

// The maximum size of a credentials or config file. This is enough for hundreds of profiles with session
// tokens.
constexpr std::size_t kAwsFileBytesMax = limits::kMiB;

// Strips quotes and a trailing comment. A secret may contain '#' or ';', so these begin a comment only after
// whitespace.
std::string unquoted_setting(std::string_view value) {
  for (const char* comment : {" #", "\t#", " ;", "\t;"}) value = value.substr(0, value.find(comment));
  value = trim_blanks(value);
  const bool is_quoted =
      value.size() >= 2 && value.front() == value.back() && (value[0] == '"' || value[0] == '\'');
  return std::string(is_quoted ? value.substr(1, value.size() - 2) : value);
}

// Returns true if `heading` begins the named section. A heading has the form [KIND NAME]. The heading of a
// profile may also be [NAME].
bool is_aws_heading(std::string_view heading, const std::string& kind, const std::string& name) {
  if (heading.starts_with(kind + ' ')) return unquoted_setting(heading.substr(kind.size())) == name;
  return kind == "profile" && heading == name;
}

// Collects the lines of one section. A name without a value is the parent of the lines indented below it.
struct AwsLines {
  std::map<std::string, std::string> settings;
  bool is_listed = false;
  std::string parent;  // Includes the trailing dot.
  std::size_t parent_indent = 0;

  bool add(std::string_view line) {
    const std::size_t sign = line.find_first_of("=:");
    if (sign == std::string_view::npos) return false;
    const std::size_t indent = line.find_first_not_of(" \t");
    const std::string name = to_lower(trim_blanks(line.substr(0, sign)));
    if (indent <= parent_indent) parent.clear();
    settings[parent + name] = trim_blanks(line.substr(sign + 1));
    if (parent.empty() && unquoted_setting(line.substr(sign + 1)).empty()) {
      parent = name + '.';
      parent_indent = indent;
    }
    return true;
  }
};

Result<AwsLines> parse_aws_section(std::string_view text, const std::string& kind, const std::string& name) {
  AwsLines lines;
  bool is_inside = false;
  std::size_t number = 0;
  for (const std::string_view indented : split_at(text, '\n')) {
    ++number;
    const std::string_view line = trim_blanks(indented);
    if (line.empty() || line[0] == '#' || line[0] == ';') continue;
    if (const std::size_t close = line.find(']'); line[0] == '[' && close != std::string_view::npos) {
      is_inside = is_aws_heading(trim_blanks(line.substr(1, close - 1)), kind, name);
      lines.is_listed = lines.is_listed || is_inside;
      lines.parent.clear();
    } else if (line[0] == '[' || (is_inside && !lines.add(indented))) {
      return error_at(number, "expected [PROFILE] or NAME = VALUE");
    }
  }
  return lines;
}

}  // namespace

std::string AwsSection::get(const std::string& setting) const {
  const auto found = settings.find(setting);
  return found == settings.end() ? "" : unquoted_setting(found->second);
}

Result<AwsSettings> AwsSettings::read(const std::string& file, Variables variables, Disk& disk) {
  AwsSettings all(std::move(variables));
  Result<void> done = all.add_file(
      file.empty() ? all.path_of("AWS_SHARED_CREDENTIALS_FILE", "credentials", disk) : file, disk);
  if (done && file.empty()) done = all.add_file(all.path_of("AWS_CONFIG_FILE", "config", disk), disk);
  if (done) done = all.select_profile();
  if (!done) return done.error();
  return all;
}

std::string AwsSettings::variable(const char* name) const {
  return std::string(trim_blanks(variables_(name)));
}

std::string AwsSettings::endpoint(const std::string& service) const {
  std::string url = variable(("AWS_ENDPOINT_URL_" + to_upper(service)).c_str());
  if (url.empty()) url = variable("AWS_ENDPOINT_URL");
  std::string ignores = variable("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS");
  if (ignores.empty()) ignores = profile_.get("ignore_configured_endpoint_urls");
  if (equals_ignore_case(ignores, "true")) return url;
  if (url.empty()) url = services_.get(service + ".endpoint_url");
  if (url.empty()) url = profile_.get(service + ".endpoint_url");
  return url.empty() ? profile_.get("endpoint_url") : url;
}

// Returns the path from the variable, or else the usual file in ~/.aws. Returns an empty string if neither
// exists.
std::string AwsSettings::path_of(const char* variable_name, const char* usual_name, Disk& disk) const {
  const std::string home = variables_("HOME");
  std::string path = variables_(variable_name);
  if (path.starts_with("~/") && !home.empty()) path.replace(0, 1, home);
  const std::string usual = fmt::format("{}/.aws/{}", home, usual_name);
  return path.empty() && !home.empty() && disk.file_exists(usual) ? usual : path;
}

Result<void> AwsSettings::add_file(const std::string& path, Disk& disk) {
  if (path.empty()) return {};
  const Result<std::string> bytes = disk.read_file(path, kAwsFileBytesMax);
  if (!bytes) {
    if (!read_error_) read_error_ = bytes.error();
    return {};
  }
  Result<TextFile> file = read_text(*bytes);
  if (!file) return Error{fmt::format("{}: {}", path, file.error().message)};
  files_.push_back({path, std::move(file->text)});
  return {};
}

Result<void> AwsSettings::select_profile() {
  const std::string name = variable("AWS_PROFILE");
  Result<AwsSection> found = find_profile(name.empty() ? "default" : name);
  if (!found) return found.error();
  profile_ = std::move(*found);
  if (profile_.get("services").empty()) return {};
  Result<AwsSection> services = find_section("services", profile_.get("services"));
  if (!services) return services.error();
  services_ = std::move(*services);
  if (!services_.path.empty()) return {};
  return Error{fmt::format("the AWS profile [{}] needs a section [services {}]; add it", profile_.name,
                           printable(services_.name))};
}

Result<AwsSection> AwsSettings::find_section(const std::string& kind, const std::string& name) const {
  AwsSection section{.name = name};
  for (const File& file : files_) {
    Result<AwsLines> lines = parse_aws_section(file.text, kind, name);
    if (!lines) return Error{fmt::format("{}: {}", file.path, lines.error().message)};
    if (lines->is_listed && section.path.empty()) section.path = file.path;
    // A key, its secret and its token belong together, so they come from one file.
    if (!(section.get("aws_access_key_id") + section.get("credential_process")).empty())
      std::erase_if(lines->settings, [](const auto& one) { return one.first.starts_with("aws_"); });
    std::erase_if(lines->settings, [](const auto& one) { return one.second.empty(); });
    section.settings.merge(lines->settings);
  }
  return section;
}

}  // namespace ringhold::transfer
