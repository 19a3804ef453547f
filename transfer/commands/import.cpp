// Implements `ringhold import` and `ringhold verify`.
#include <fmt/format.h>

#include <utility>

#include "transfer/commands/commands.h"
#include "transfer/commands/tenants.h"
#include "transfer/files/redis_files.h"
#include "transfer/redis/redis_commands.h"

namespace ringhold::transfer {

namespace {

Result<Report> import_files(const Context& context, LoadRequest load) {
  const Request& request = context.request;
  const std::string& path = request.places.front();
  // The error does not quote the path, because it may be a mistyped URL with a password.
  const bool is_like_address = path.find(':') < path.find('/');
  if (is_like_address && !context.tasks.world().disk.file_exists(path))
    return Error{
        "the source is no file, and no URL that begins with redis://, rediss://, redis+sentinel:// or "
        "rediss+sentinel://"};
  load.title = "import " + path;
  load.options = request.allows_cut_end ? " --allow-cut-end" : "";
  const auto open = [&](const Target& /*target*/, UnixMs /*moment*/) -> Result<OpenedSource> {
    Result<std::unique_ptr<Source>> source =
        open_redis_files(context.tasks, path, {request.work_dir, request.allows_cut_end});
    if (!source) return source.error();
    return OpenedSource{.source = std::move(*source), .is_foreign = true, .clock = ClockOffset()};
  };
  return load_source(context.cluster, context.progress, load, open);
}

}  // namespace

Result<RedisSourceOptions> redis_options(const Context& context) {
  const Request& request = context.request;
  Result<RedisUrl> url = parse_redis_url(request.places.front());
  if (!url) return url.error();
  if (url->database && request.verb == Verb::kVerify)
    context.progress.warn(fmt::format(
        "the URL ends with /{}, so other databases and all functions are left out", *url->database));
  if (!request.source_user.empty()) url->user = request.source_user;
  if (request.source_password) url->password = request.source_password;
  const Result<Network*> network = context.surroundings.redis_network(url->with_tls);
  if (!network) return network.error();
  return RedisSourceOptions{.url = std::move(*url),
                            .sentinel_password = request.sentinel_password,
                            .network = *network,
                            .work_dir = request.work_dir,
                            .follow = request.follow,
                            .scan = request.scan,
                            .is_stopping = context.is_stopping,
                            .command = request.verb == Verb::kExport ? "export" : "import"};
}

Result<Report> run_import(const Context& context) {
  const Request& request = context.request;
  if (request.abort) return abort_load(context.cluster, context.job());
  if (request.finish) return finish_import(context.cluster, context.progress, context.job(), request.force);
  LoadRequest load = request.load;
  if (const Result<void> found = select_target_tenant(context, load.selection); !found) return found.error();
  if (!load.selection.target_tenant().empty())
    context.progress.say("tenants have no functions, so any of the source are left out");
  if (!is_redis_url(request.places.front())) return import_files(context, std::move(load));
  const Result<RedisSourceOptions> source = redis_options(context);
  if (!source) return source.error();
  load.title = "import " + source->url.text;
  load.options = request.follow ? " --follow" : request.scan ? " --scan" : "";
  return import_redis(context.cluster, context.progress, load, *source);
}

Result<Report> run_verify(const Context& context) {
  const Result<RedisSourceOptions> source = redis_options(context);
  if (!source) return source.error();
  Selection selection = context.request.load.selection;
  if (const Result<void> found = select_target_tenant(context, selection); !found) return found.error();
  return verify_redis(context.cluster, context.progress, selection, *source);
}

}  // namespace ringhold::transfer
