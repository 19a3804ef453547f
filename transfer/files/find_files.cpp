#include "transfer/files/find_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>

#include "common/base/shell_word.h"
#include "common/base/text.h"
#include "common/formats/aof_manifest.h"
#include "transfer/files/file_kinds.h"
#include "transfer/files/input_file.h"

namespace ringhold::transfer {

namespace {

// The number of files is limited, because each file in the directory is opened. A Redis directory has only a
// handful.
constexpr std::size_t kDirectoryFilesMax = 1000;
constexpr std::string_view kAofDirectory = "appendonlydir";

struct Sample {
  std::string path;
  std::string beginning;  // The file's first bytes, decompressed if the file is gzipped.
  std::uint64_t size = 0;
  bool is_gzipped = false;
  FileKind kind = FileKind::kOther;
};

std::string path_in(const std::string& directory, std::string_view name) {
  return fmt::format("{}{}{}", directory, directory.empty() || directory.ends_with('/') ? "" : "/", name);
}

std::string_view name_in(std::string_view path) {
  return path.substr(path.rfind('/') + 1);
}

bool is_named_as_part(std::string_view path) {
  const std::string_view name = name_in(path);
  return name.find(".incr.aof") != std::string_view::npos || name.find(".base.") != std::string_view::npos;
}

// Returns the kind of file that the name suggests. The name takes precedence over the content, so that a
// damaged file is rejected instead of being skipped in favour of an older file.
std::optional<FileKind> kind_by_name(std::string_view name) {
  if (name.ends_with(".gz")) name.remove_suffix(3);
  if (name.ends_with(".manifest")) return FileKind::kManifest;
  if (name.ends_with(".aof")) return FileKind::kAof;
  return name.ends_with(".rdb") ? std::optional(FileKind::kRdb) : std::nullopt;
}

// Splits a name such as "appendonly.aof.N.incr.aof" or "appendonly.aof.N.base.rdb" into its prefix and the
// number N.
std::optional<std::pair<std::string_view, std::uint64_t>> number_of_part(std::string_view name) {
  const std::size_t end = std::min(name.rfind(".incr.aof"), name.rfind(".base."));
  const std::size_t point = end == std::string_view::npos || end == 0 ? end : name.rfind('.', end - 1);
  if (point >= end) return std::nullopt;
  const std::optional<std::uint64_t> number = parse_uint64(name.substr(point + 1, end - point - 1));
  if (!number) return std::nullopt;
  return std::pair(name.substr(0, point), *number);
}

Error ringhold_file_error(const std::string& path, std::string_view what) {
  return {fmt::format("{} is {} of Ringhold, not of Redis: use `ringhold restore {}`", path, what,
                      shell_word(path))};
}

class FileFinder {
 public:
  explicit FileFinder(Tasks& tasks) : tasks_(tasks), disk_(tasks.world().disk) {}

  Result<FoundFiles> find(const std::string& path) {
    const Result<void> added = add_path(path);
    if (!added) return added.error();
    return std::move(found_);
  }

 private:
  using Samples = std::map<FileKind, std::vector<Sample>>;

  Result<void> add_path(const std::string& path) {
    const Result<PathInfo> info = disk_.inspect_path(path);
    if (!info) return info.error();
    if (info->kind == PathInfo::Kind::kDirectory) return add_directory(path);
    const Result<Sample> sample = take_sample(path);
    return sample ? add_file(*sample) : sample.error();
  }

  Result<Sample> take_sample(const std::string& path) {
    const auto file = InputFile::open(disk_, path);
    if (!file) return file.error();
    Result<std::string> bytes = (*file)->read();
    if (!bytes) return bytes.error();
    const FileKind kind = kind_of_file(*bytes);
    if (kind != FileKind::kManifest) *bytes = bytes->substr(0, kFileSampleBytes);
    return Sample{path, std::move(*bytes), (*file)->size(), (*file)->is_gzipped(), kind};
  }

  Result<void> add_file(const Sample& sample) {
    if (sample.kind == FileKind::kManifest) return add_manifest(sample);
    if (sample.kind == FileKind::kRinghold) return ringhold_file_error(sample.path, "a backup");
    if (sample.kind != FileKind::kRdb && sample.kind != FileKind::kAof)
      return Error{fmt::format("{} is no RDB or append-only file: it is {}", sample.path,
                               describe_other_file(sample.beginning))};
    const std::string_view name = name_in(sample.path);
    if (is_named_as_part(sample.path))
      found_.warnings.push_back(fmt::format(
          "{} is named like one part of an append-only file; to import all parts, name its directory",
          sample.path));
    return add_data(sample, name.find(".aof") != std::string_view::npos);
  }

  Result<void> add_data(const Sample& sample, bool is_listed_or_named_aof) {
    RedisFile file{
        .path = sample.path, .size = sample.size, .begins_with_rdb = sample.kind == FileKind::kRdb};
    file.is_append_only =
        is_listed_or_named_aof || !file.begins_with_rdb || is_aof_preamble(sample.beginning);
    if (file.begins_with_rdb && sample.is_gzipped) {
      file.is_only_rdb = !file.is_append_only;
    } else if (file.begins_with_rdb && (!file.is_append_only || sample.path.ends_with(".rdb"))) {
      const Result<std::string> end = tasks_.await<Result<std::string>>([&](auto done) {
        disk_.read_range(file.path, file.size - std::min<std::uint64_t>(file.size, kRdbEndBytes),
                         kRdbEndBytes, done);
      });
      if (!end) return end.error();
      file.is_only_rdb = !may_end_with_commands(*end);
    }
    found_.files.push_back(std::move(file));
    return {};
  }

  Result<void> add_manifest(const Sample& manifest) {
    if (manifest.beginning.size() >= kInputPieceBytes)
      return Error{fmt::format("{}: a manifest may have {} bytes at most", manifest.path, kInputPieceBytes)};
    const auto names = aof::read_manifest(manifest.beginning);
    if (!names)
      return Error{fmt::format("{}: the manifest is damaged: {}", manifest.path, names.error().message)};
    const std::string directory = manifest.path.substr(0, manifest.path.rfind('/') + 1);
    for (const std::string& name : *names) {
      std::string path = path_in(directory, name);
      if (!disk_.file_exists(path) && disk_.file_exists(path + ".gz")) path += ".gz";
      if (!disk_.file_exists(path))
        return Error{
            fmt::format("{} is missing, which {} names: copy the whole directory, while Redis does not "
                        "rewrite its append-only file",
                        path, manifest.path)};
      const Result<Sample> sample = take_sample(path);
      if (!sample) return sample.error();
      // Redis skips an empty base file, but never writes one, so the file must be damaged.
      if (sample->kind == FileKind::kEmpty && name.ends_with(".rdb"))
        return Error{
            fmt::format("{} is empty, though {} names it as an RDB: get another copy", path, manifest.path)};
      const bool is_last_chance = found_.files.empty() && &name == &names->back();
      if (sample->kind == FileKind::kEmpty && !is_last_chance) continue;
      if (Result<void> added = add_data(*sample, /*is_listed_or_named_aof=*/true); !added) return added;
    }
    return check_no_later_part(manifest, directory, *names);
  }

  // Checks for append-only files that the manifest does not list. A manifest looks valid even if it was
  // truncated at the end of a line, or copied before a rewrite began.
  Result<void> check_no_later_part(const Sample& manifest, const std::string& directory,
                                   const std::vector<std::string>& listed) {
    const auto last = number_of_part(listed.back());
    const auto names = disk_.list_directory(directory.empty() ? "." : directory);
    if (!last || !names) return {};
    const bool ends_with_base = listed.back().find(".incr.aof") == std::string::npos;
    for (const std::string& name : *names) {
      const auto part = name.find(".incr.aof") == std::string::npos ? std::nullopt : number_of_part(name);
      if (!part || part->first != last->first || (part->second <= last->second && !ends_with_base)) continue;
      const Result<Sample> sample = take_sample(path_in(directory, name));
      if (sample && sample->kind == FileKind::kEmpty) continue;
      return Error{fmt::format(
          "{} does not name {}, which seems to have later writes: copy the whole directory again, "
          "or move that file away to import without it",
          manifest.path, path_in(directory, name))};
    }
    return {};
  }

  // Reads the beginning of each file in the directory. It skips the temporary files that Redis is still
  // writing, and the files in which macOS stores attributes.
  Result<Samples> sample_directory(const std::string& directory) {
    const auto names = disk_.list_directory(directory);
    if (!names) return names.error();
    if (names->size() > kDirectoryFilesMax)
      return Error{fmt::format("{} has more than {} files: name the one to be imported", directory,
                               kDirectoryFilesMax)};
    Samples samples;
    for (const std::string& name : *names) {
      if (name.starts_with("temp-") || name.starts_with("._")) continue;
      Result<Sample> sample = take_sample(path_in(directory, name));
      // An unreadable data file is an error, because skipping it could import older data.
      const bool is_named_as_data =
          name.find(".aof") != std::string::npos || name.find(".rdb") != std::string::npos;
      if (!sample && is_named_as_data) return sample.error();
      if (!sample) continue;
      samples[kind_by_name(name).value_or(sample->kind)].push_back(std::move(*sample));
      tasks_.yield_if_due();
    }
    return samples;
  }

  // Chooses the directory's files in Redis's order of preference: a manifest, then a single append-only file,
  // then an RDB.
  Result<void> add_directory(const std::string& directory) {
    if (disk_.file_exists(path_in(directory, "raft/identity")))
      return ringhold_file_error(directory, "a data directory");
    Result<Samples> samples = sample_directory(directory);
    if (!samples) return samples.error();
    if (const std::string inner = path_in(directory, kAofDirectory); disk_.file_exists(inner)) {
      Result<Samples> more = sample_directory(inner);
      if (!more) return more.error();
      if (!more->empty() && !more->contains(FileKind::kManifest)) return no_manifest_error(inner);
      for (Sample& one : (*more)[FileKind::kManifest])
        (*samples)[FileKind::kManifest].push_back(std::move(one));
    } else if (const std::string other = other_aof_directory(directory); !other.empty()) {
      return Error{
          fmt::format("{} has an append-only file, but only Redis's appenddirname says whether it is in use: "
                      "name that directory, or the file to be imported",
                      other)};
    }
    for (const FileKind kind : {FileKind::kManifest, FileKind::kAof, FileKind::kRdb}) {
      if (samples->contains(kind)) return add_choice(directory, *samples, kind);
    }
    if (samples->contains(FileKind::kRinghold))
      return ringhold_file_error(directory, "a directory with backups");
    return Error{
        fmt::format("{} has no RDB file, no append-only file and no {}: name the file or its directory. For "
                    "backups of Ringhold, use `ringhold restore`",
                    directory, kAofDirectory)};
  }

  // Returns a subdirectory that contains a manifest, or an empty string if there is none.
  std::string other_aof_directory(const std::string& directory) {
    const auto inner = disk_.list_subdirectories(directory);
    for (std::size_t i = 0; inner && i < std::min(inner->size(), kDirectoryFilesMax); ++i) {
      const auto names = disk_.list_directory(path_in(directory, (*inner)[i]));
      const auto is_manifest = [](const std::string& name) { return name.ends_with(".manifest"); };
      if (names && std::any_of(names->begin(), names->end(), is_manifest))
        return path_in(directory, (*inner)[i]);
    }
    return {};
  }

  static Error no_manifest_error(const std::string& directory) {
    return {fmt::format("{} has parts of an append-only file, but not their manifest: copy that, too",
                        directory)};
  }

  Result<void> add_choice(const std::string& directory, const Samples& samples, FileKind kind) {
    const std::vector<Sample>& choices = samples.at(kind);
    const std::string& path = choices.front().path;
    if (kind != FileKind::kManifest && is_named_as_part(path)) return no_manifest_error(directory);
    if (choices.size() > 1)
      return Error{fmt::format("{} has both {} and {}: name the one to be imported", directory, path,
                               choices[1].path)};
    const auto rdbs = samples.find(FileKind::kRdb);
    if (kind != FileKind::kRdb && rdbs != samples.end()) {
      const auto is_dump = [](const Sample& rdb) { return !is_named_as_part(rdb.path); };
      if (const auto rdb = std::find_if(rdbs->second.begin(), rdbs->second.end(), is_dump);
          rdb != rdbs->second.end())
        found_.warnings.push_back(
            fmt::format("{} is taken, as by a Redis with `appendonly yes`; if that was switched "
                        "off, import {} instead",
                        path, rdb->path));
    }
    return kind == FileKind::kManifest ? add_manifest(choices.front()) : add_file(choices.front());
  }

  Tasks& tasks_;
  Disk& disk_;
  FoundFiles found_;
};

}  // namespace

Result<FoundFiles> find_redis_files(Tasks& tasks, const std::string& path) {
  return FileFinder(tasks).find(path);
}

}  // namespace ringhold::transfer
