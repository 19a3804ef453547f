#include "dataserver/load/load_job.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cluster/peer/messages.h"
#include "common/base/bug.h"
#include "common/base/limits.h"

namespace ringhold {

namespace {

constexpr std::uint8_t kListOfJobs = 2;

// The databases of tenants come last.
template <typename Status, typename Visit>
void for_each_database_total(Status& status, const Visit& visit) {
  for (const DatabaseSet part : {DatabaseSet::shared(), DatabaseSet::for_tenants()}) {
    for (auto* figures : {&status.keys, &status.bytes})
      part.for_each([&](Database one) { visit((*figures)[one.number]); });
  }
}

void write_spec(WireWriter& out, const LoadSpec& spec) {
  out.u64(spec.name);
  out.u64(spec.run);
  out.varint(spec.databases.bits());
  out.u8(static_cast<std::uint8_t>(spec.mode));
  out.u8(spec.has_commands ? 1 : 0);
  out.u8(spec.has_functions ? 1 : 0);
  out.bytes(spec.title);
  out.bytes(spec.note);
}

bool read_spec(WireReader& in, LoadSpec& spec) {
  spec.name = in.u64();
  spec.run = in.u64();
  spec.databases = DatabaseSet(in.varint());
  spec.mode = static_cast<LoadMode>(in.u8());
  spec.has_commands = in.u8() != 0;
  spec.has_functions = in.u8() != 0;
  spec.title = in.bytes();
  spec.note = in.bytes();
  return in.ok() && spec.mode <= LoadMode::kOverwrite &&
         (spec.mode == LoadMode::kClose || !spec.has_commands) &&
         spec.title.size() + spec.note.size() <= limits::kLoadNoteBytesMax;
}

}  // namespace

bool LoadSpec::conflicts_with(const LoadSpec& other) const {
  return !broken("overlapping-jobs") &&
         (databases.meets(other.databases) || (has_functions && other.has_functions));
}

// A job that loads function libraries keeps all slots and databases from migrating. A shard that receives its
// first slot copies the libraries that exist at that moment, and would miss libraries that are loaded later.
SlotSet LoadSpec::pinned() const {
  return has_functions ? ~SlotSet() : units_of(databases);
}

std::string LoadSpec::id() const {
  return fmt::format("{:08x}", name >> 32U);
}

std::uint64_t LoadSpec::total_keys() const {
  WireReader in(note);
  in.raw(3 * sizeof(std::uint64_t));
  return has_commands ? 0 : in.u64();
}

SlotSet units_wanted_elsewhere(const Topology& topology) {
  return units_where(topology.units(), [&topology](std::uint32_t unit) {
    return topology.wanted_of_unit(unit) != topology.owner_of_unit(unit);
  });
}

const LoadJob* find_job(const LoadJobs& jobs, std::uint64_t name) {
  const auto found = std::ranges::find_if(jobs, [name](const LoadJob& job) { return job.spec.name == name; });
  return found != jobs.end() ? &*found : nullptr;
}

const LoadJob* job_for_old_loaders(const LoadJobs& jobs) {
  const auto open = std::ranges::find_if(jobs, &LoadJob::is_open);
  return open != jobs.end() ? &*open : jobs.empty() ? nullptr : &jobs.back();
}

void write_job(WireWriter& out, const LoadJob& job) {
  write_spec(out, job.spec);
  out.u64(job.token);
  out.u8(static_cast<std::uint8_t>(job.phase));
  for (const bool flag : {job.is_held, job.is_complete, job.finish.is_forced, job.finish.is_answered})
    out.u8(flag ? 1 : 0);
  for (const std::uint64_t number :
       {job.next_step, static_cast<std::uint64_t>(job.changed_at), job.counts.keys, job.counts.kept,
        job.counts.expired, job.counts.commands, job.finish.number})
    out.varint(number);
  out.bytes(job.position);
  out.bytes(job.error);
  out.bytes(job.finish.refusal);
  out.varint(job.open_values.size());
  for (const auto& [key, items] : job.open_values) {
    out.u8(key.database.number);
    out.bytes(key.name);
    out.varint(items);
  }
}

std::optional<LoadJob> read_job(WireReader& in) {
  LoadJob job;
  if (!read_spec(in, job.spec)) return std::nullopt;
  job.token = in.u64();
  job.phase = static_cast<LoadPhase>(in.u8());
  for (bool* flag : {&job.is_held, &job.is_complete, &job.finish.is_forced, &job.finish.is_answered})
    *flag = in.u8() != 0;
  job.next_step = in.varint();
  job.changed_at = static_cast<UnixMs>(in.varint());
  for (std::uint64_t* number :
       {&job.counts.keys, &job.counts.kept, &job.counts.expired, &job.counts.commands, &job.finish.number})
    *number = in.varint();
  job.position = in.bytes();
  job.error = in.bytes();
  job.finish.refusal = in.bytes();
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const Database database{in.u8()};
    if (database.number > kWholeDatabases) return std::nullopt;
    NamedKey key{database, std::string(in.bytes())};
    job.open_values[std::move(key)] = in.varint();
  }
  return in.ok() && job.phase <= LoadPhase::kAborted ? std::optional(std::move(job)) : std::nullopt;
}

// With no job or one job, use the format of earlier releases, so that they can read the record.
void write_jobs(WireWriter& out, const LoadJobs& jobs, LeftOutUsers left_out) {
  if (jobs.size() > 1 || left_out != LeftOutUsers::kNone) {
    out.u8(kListOfJobs);
    out.u8(static_cast<std::uint8_t>(left_out));
  }
  out.u8(static_cast<std::uint8_t>(jobs.size()));
  for (const LoadJob& job : jobs) write_job(out, job);
}

bool read_jobs(WireReader& in, LoadJobs& jobs, LeftOutUsers& left_out) {
  const std::uint8_t first = in.u8();
  left_out = first == kListOfJobs ? static_cast<LeftOutUsers>(in.u8()) : LeftOutUsers::kNone;
  const std::size_t count = first == kListOfJobs ? in.u8() : first;
  if (first > kListOfJobs || count > limits::kLoadJobsMax || left_out > LeftOutUsers::kUsers) return false;
  for (jobs.clear(); jobs.size() < count;) {
    std::optional<LoadJob> job = read_job(in);
    if (!job) return false;
    jobs.push_back(std::move(*job));
  }
  return in.ok();
}

std::string encode_load_begin(const LoadBegin& begin) {
  ByteBuffer bytes;
  WireWriter out(bytes);
  write_spec(out, begin.spec);
  out.u64(begin.expected_token);
  write_version(out, begin.version);
  return std::string(bytes.view());
}

std::optional<LoadBegin> decode_load_begin(std::string_view bytes) {
  WireReader in(bytes);
  LoadBegin begin;
  if (!read_spec(in, begin.spec)) return std::nullopt;
  begin.expected_token = in.u64();
  begin.version = read_version(in);
  return in.done() ? std::optional(std::move(begin)) : std::nullopt;
}

std::string encode_load_status(const LoadStatus& status) {
  ByteBuffer bytes;
  WireWriter out(bytes);
  const LoadJob* foremost = job_for_old_loaders(status.jobs);
  write_jobs(out, foremost != nullptr ? LoadJobs{*foremost} : LoadJobs(), LeftOutUsers::kNone);
  for_each_database_total(status, [&out](std::uint64_t figure) { out.varint(figure); });
  write_jobs(out, status.jobs, status.left_out_users);
  for (const LoadJob& job : status.jobs) job.existing.write(out);
  return std::string(bytes.view());
}

std::optional<LoadStatus> decode_load_status(std::string_view bytes) {
  WireReader in(bytes);
  LoadStatus status;
  if (!read_jobs(in, status.jobs, status.left_out_users)) return std::nullopt;
  for_each_database_total(status, [&in](std::uint64_t& figure) { figure = in.varint(); });
  // A leader of release 0.4.0 with an old log leaves this list out.
  if (in.left() > 0 && !read_jobs(in, status.jobs, status.left_out_users)) return std::nullopt;
  for (LoadJob& job : status.jobs) {
    if (in.left() > 0 && !job.existing.read(in)) return std::nullopt;
  }
  return in.ok() ? std::optional(std::move(status)) : std::nullopt;
}

}  // namespace ringhold
