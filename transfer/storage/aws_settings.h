// AwsSettings: reads the AWS_* environment variables, and the profiles in AWS's credentials file and config
// file. Errors never quote a line of those files.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/result.h"
#include "common/reactor/disk.h"

namespace ringhold::transfer {

// Returns the value of an environment variable, or an empty string if it is not set.
using Variables = std::function<std::string(const char* name)>;

// A section, merged from the credentials file and the config file. The credentials file takes precedence.
struct AwsSection {
  std::string name;
  std::string path;  // The first file that contains the section, or empty if no file does.
  // The raw values, by lower-case name. A setting that is indented below "s3 =" is named "s3.NAME".
  std::map<std::string, std::string> settings;

  // Returns the value without quotes and trailing comment, or an empty string if it is not set.
  std::string get(const std::string& setting) const;
};

class AwsSettings {
 public:
  // If `file` is not empty, it is read instead of both the credentials file and the config file.
  static Result<AwsSettings> read(const std::string& file, Variables variables, Disk& disk);

  // Returns an environment variable without surrounding whitespace.
  std::string variable(const char* name) const;
  // Returns the profile that AWS_PROFILE names, or else the profile "default".
  const AwsSection& profile() const { return profile_; }
  Result<AwsSection> find_profile(const std::string& name) const { return find_section("profile", name); }
  // Returns the configured endpoint of `service`, which is "s3" or "sts". An empty result means AWS's own
  // endpoint.
  std::string endpoint(const std::string& service) const;
  // Returns the path of the first file that was read, or an empty string if there was none.
  std::string first_path() const { return files_.empty() ? "" : files_.front().path; }
  // Returns the reason why a file could not be read. This is not an error by itself, because a service may
  // have no access to its home directory.
  const std::optional<Error>& unreadable() const { return read_error_; }

 private:
  struct File {
    std::string path;
    std::string text;
  };
  explicit AwsSettings(Variables variables) : variables_(std::move(variables)) {}
  std::string path_of(const char* variable_name, const char* usual_name, Disk& disk) const;
  Result<void> add_file(const std::string& path, Disk& disk);
  Result<void> select_profile();
  Result<AwsSection> find_section(const std::string& kind, const std::string& name) const;

  Variables variables_;
  std::vector<File> files_;
  std::optional<Error> read_error_;
  AwsSection profile_;
  AwsSection services_;  // The section that the profile's `services` setting names.
};

}  // namespace ringhold::transfer
