// AwsSettings: the AWS_* variables, and the profiles in AWS's credentials file and config file. Errors never
// quote a line of a file.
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

// The value of an environment variable; empty if it is not set.
using Variables = std::function<std::string(const char* name)>;

// A section of both files. Where they differ, the credentials file counts.
struct AwsSection {
  std::string name;
  std::string path;  // of the first file that has it; empty if none has
  // By their names in lower case, as they stand in the file. One that is indented below "s3 =" is "s3.NAME".
  std::map<std::string, std::string> settings;

  // Without quotes and comment; empty if it is not set.
  std::string get(const std::string& setting) const;
};

class AwsSettings {
 public:
  // `file`, unless empty, takes the place of both files.
  static Result<AwsSettings> read(const std::string& file, Variables variables, Disk& disk);

  // Without blanks around it.
  std::string variable(const char* name) const;
  // That of AWS_PROFILE, or "default".
  const AwsSection& profile() const { return profile_; }
  Result<AwsSection> find_profile(const std::string& name) const { return find_section("profile", name); }
  // `service` is "s3" or "sts". Empty: that of AWS.
  std::string endpoint(const std::string& service) const;
  // Empty if no file was read.
  std::string first_path() const { return files_.empty() ? "" : files_.front().path; }
  // Why a file was left out. That is no error by itself: a service may have no access to its home directory.
  const std::optional<Error>& unreadable() const { return unreadable_; }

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
  std::optional<Error> unreadable_;
  AwsSection profile_;
  AwsSection services_;  // the section that the profile's `services` names
};

}  // namespace ringhold::transfer
