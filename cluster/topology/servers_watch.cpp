#include "cluster/topology/servers_watch.h"

#include <fmt/format.h>

#include <utility>

#include "common/base/limits.h"
#include "common/base/text_file.h"

namespace ringhold {

namespace {

bool same(const Result<std::string>& a, const Result<std::string>& b) {
  if (a.ok() != b.ok()) return false;
  return a.ok() ? *a == *b : a.error().message == b.error().message;
}

// Errors of reading name the file, those of its content do not.
Result<ServersFile> interpret(const std::string& path, const Result<std::string>& content) {
  if (!content) return content.error();
  auto file = parse_servers_file(*content);
  if (!file) return Error{fmt::format("{}: {}", path, file.error().message)};
  return file;
}

}  // namespace

ServersWatch::ServersWatch(World world, std::string path, OnChange on_change)
    : world_(world),
      path_(std::move(path)),
      on_change_(std::move(on_change)),
      file_(
          world, [this] { read_if_new(); }, limits::kFileDebounceMax) {}

ServersWatch::~ServersWatch() = default;

Result<ServersFile> ServersWatch::start() {
  if (const Result<void> watched = file_.watch(path_); !watched) return watched.error();
  content_ = read_content();
  return interpret(path_, content_);
}

// The stamp comes first: a file that is saved in between is read again.
Result<std::string> ServersWatch::read_content() {
  stamp_ = world_.disk.file_stamp(path_);
  Result<std::string> content = world_.disk.read_file(path_, limits::kServersFileBytesMax);
  if (!content) file_.retry();
  return content;
}

void ServersWatch::read() {
  report(read_content());
}

bool ServersWatch::is_as_reported(std::uint64_t reports) const {
  return reports == reports_ && same(world_.disk.read_file(path_, limits::kServersFileBytesMax), content_);
}

std::string ServersWatch::in_form_of_file(std::string_view text) const {
  const auto before = content_ ? read_text(*content_) : Result<TextFile>(content_.error());
  return write_text(text, before ? before->form : TextForm());
}

void ServersWatch::read_if_new() {
  const std::string stamp = stamp_;
  auto content = read_content();
  if (!same(content, content_)) return report(std::move(content));
  if (content.ok() && stamp_ != stamp && on_saved_unchanged) on_saved_unchanged();
}

void ServersWatch::report(Result<std::string> content) {
  content_ = std::move(content);
  ++reports_;
  auto file = interpret(path_, content_);
  if (!file) file = Error{file.error().message + "; the running topology is unchanged"};
  on_change_(file, content_.ok() ? *content_ : "");
}

}  // namespace ringhold
