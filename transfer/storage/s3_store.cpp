#include "transfer/storage/s3_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "common/base/text.h"
#include "common/tls/pem_text.h"
#include "transfer/storage/credential_keeper.h"
#include "transfer/storage/read_ahead.h"
#include "transfer/storage/s3_replies.h"
#include "transfer/storage/s3_thread.h"

namespace ringhold::transfer {

namespace {

class S3Store final : public ObjectStore {
 public:
  using FindCredentials = std::function<Result<CredentialSource>()>;

  S3Store(Tasks& tasks, S3Place place, CredentialSource source, FindCredentials find, const S3Timing& timing)
      : tasks_(tasks),
        place_(std::move(place)),
        timing_(timing),
        thread_(tasks),
        keeper_(tasks, thread_,
                {std::move(source), std::move(find), request_for(S3Method::kGet, {}), timing.pause_max,
                 place_.sts_url}),
        read_ahead_(tasks, [this](const std::string& name) { return get_small(name); }) {}

  std::string location() const override { return place_.location(); }
  Result<void> put(const std::string& name, std::string bytes) override;
  Result<std::optional<std::string>> get(const std::string& name) override;
  void expect(const std::string& name) override { read_ahead_.expect(name); }
  Result<std::vector<std::string>> list(const std::string& folder) override;
  Result<void> remove(const std::string& name) override;
  Result<void> remove_folder(const std::string& folder) override;

 private:
  S3Request request_for(S3Method method, const std::string& name) const;
  S3Reply perform_signed(S3Request& request);
  S3Reply attempt(S3Request& request);
  S3Reply send(S3Request request);
  std::optional<std::string> get_small(const std::string& name);
  Result<S3Page> list_all(const std::string& folder);
  Error failure(std::string_view verb, const std::string& name, std::string_view why) const;
  Error failure(std::string_view verb, const std::string& name, const S3Reply& reply) const;

  Tasks& tasks_;
  S3Place place_;
  S3Credentials credentials_;  // The credentials of the last request, for error messages.
  S3Timing timing_;
  std::optional<MonoTime> warned_at_;
  S3Thread thread_;
  CredentialKeeper keeper_;
  ReadAhead read_ahead_;
};

S3Request S3Store::request_for(S3Method method, const std::string& name) const {
  S3Request request;
  request.method = method;
  request.url = place_.bucket_url + '/' + encode_url_path(place_.prefix + name);
  request.region = place_.region;
  request.ca_file = place_.ca_file;
  request.ca_pem = place_.ca_pem;
  request.stall_timeout = timing_.stall_timeout;
  return request;
}

S3Reply S3Store::perform_signed(S3Request& request) {
  const Result<S3Credentials> credentials = keeper_.current();
  if (!credentials) {
    return {.failure = credentials.error().message,
            .is_failure_temporary = keeper_.is_failure_temporary(),
            .lacks_credentials = true};
  }
  request.credentials = *credentials;
  request.time = tasks_.wall_ms();
  S3Reply reply = thread_.perform(request);
  credentials_ = *credentials;
  return reply;
}

// Retries once with new credentials if they are rejected, because credentials may expire or be replaced
// during a backup.
S3Reply S3Store::attempt(S3Request& request) {
  S3Reply reply = perform_signed(request);
  if (reply.status != 400 && reply.status != 403) return reply;
  return keeper_.replace(*request.credentials) ? perform_signed(request) : reply;
}

// Sends a request with retries, and returns the last reply. All requests are idempotent.
S3Reply S3Store::send(S3Request request) {
  std::optional<MonoTime> deadline;
  for (auto pause = timing_.pause_min;; pause = std::min(2 * pause, timing_.pause_max)) {
    S3Reply reply = attempt(request);
    if (!is_worth_retrying(reply)) return reply;
    const MonoTime now = tasks_.now();
    if (!deadline) deadline = now + timing_.retry_time;
    if (now >= *deadline) return reply;
    // Warn only after repeated failures, because a single failure is normal for S3.
    if (pause == timing_.pause_max && (!warned_at_ || now - *warned_at_ >= timing_.retry_time)) {
      warned_at_ = now;
      log::warn("{}: trying again: {}", location(), describe_failure(reply, place_, credentials_));
    }
    const auto spared = tasks_.world().rng.next() % static_cast<std::uint64_t>(pause.count() / 2 + 1);
    tasks_.sleep(pause - std::chrono::milliseconds(spared));
  }
}

Error S3Store::failure(std::string_view verb, const std::string& name, std::string_view why) const {
  return Error{fmt::format("cannot {} {}: {}", verb, place_.location(name), why)};
}

Error S3Store::failure(std::string_view verb, const std::string& name, const S3Reply& reply) const {
  std::string why = describe_failure(reply, place_, credentials_);
  if (is_worth_retrying(reply)) why += fmt::format("; gave up after {} s", timing_.retry_time.count() / 1000);
  return failure(verb, name, why);
}

Result<void> S3Store::put(const std::string& name, std::string bytes) {
  if (bytes.size() > limits::kObjectBytesMax) {
    return failure("write", name,
                   fmt::format("it is larger than {} bytes, the limit", limits::kObjectBytesMax));
  }
  S3Request request = request_for(S3Method::kPut, name);
  if (!place_.kms_key.empty()) {
    request.headers["x-amz-server-side-encryption"] = "aws:kms";
    request.headers["x-amz-server-side-encryption-aws-kms-key-id"] = place_.kms_key;
  }
  request.body = std::make_shared<const std::string>(std::move(bytes));
  const S3Reply reply = send(std::move(request));
  // A web console or a login page answers everything with 200, but only S3 confirms an object with an ETag.
  if (reply.status != 200 || !reply.has_etag || !reply.body.empty()) return failure("write", name, reply);
  return {};
}

std::optional<std::string> S3Store::get_small(const std::string& name) {
  S3Request request = request_for(S3Method::kGet, name);
  request.reply_bytes_max = limits::kSmallObjectBytes;
  S3Reply reply = attempt(request);
  return reply.status == 200 ? std::optional(std::move(reply.body)) : std::nullopt;
}

Result<std::optional<std::string>> S3Store::get(const std::string& name) {
  if (std::optional<std::string> bytes = read_ahead_.take(name)) return bytes;
  S3Reply reply = send(request_for(S3Method::kGet, name));
  if (reply.status == 200) return std::optional(std::move(reply.body));
  if (is_no_such_key(reply)) return std::optional<std::string>();
  return failure("read", name, reply);
}

Result<S3Page> S3Store::list_all(const std::string& folder) {
  const std::string prefix = place_.prefix + (folder.empty() ? "" : folder + '/');
  S3Request request = request_for(S3Method::kGet, {});
  S3Page all;
  for (std::size_t pages = 0;
       pages < limits::kS3ListPagesMax && all.objects.size() + all.folders.size() <= limits::kS3ListNamesMax;
       ++pages) {
    const std::string token =
        pages == 0 ? "" : "continuation-token=" + encode_url_value(all.next_token) + '&';
    request.url = fmt::format("{}/?{}delimiter=%2F&list-type=2&prefix={}", place_.bucket_url, token,
                              encode_url_value(prefix));
    const S3Reply reply = send(request);
    if (reply.status != 200) return failure("list", folder, reply);
    Result<S3Page> page = parse_page(reply.body, prefix);
    if (!page)
      return failure("list", folder,
                     fmt::format("{}; check the endpoint {}", page.error().message, place_.server));
    all.objects.insert(all.objects.end(), page->objects.begin(), page->objects.end());
    all.folders.insert(all.folders.end(), page->folders.begin(), page->folders.end());
    if (page->next_token.empty()) return all;
    if (page->next_token == all.next_token) return failure("list", folder, "the server repeats a page");
    all.next_token = std::move(page->next_token);
  }
  return failure("list", folder,
                 fmt::format("it has more than {} names or {} pages; use a prefix that holds nothing else",
                             limits::kS3ListNamesMax, limits::kS3ListPagesMax));
}

Result<std::vector<std::string>> S3Store::list(const std::string& folder) {
  Result<S3Page> all = list_all(folder);
  if (!all) return all.error();
  std::vector<std::string> names = std::move(all->objects);
  names.insert(names.end(), all->folders.begin(), all->folders.end());
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

Result<void> S3Store::remove(const std::string& name) {
  const S3Reply reply = send(request_for(S3Method::kDelete, name));
  if (reply.status == 204 || reply.status == 200 || is_no_such_key(reply)) return {};
  return failure("remove", name, reply);
}

Result<void> S3Store::remove_folder(const std::string& folder) {
  INVARIANT(!folder.empty());
  const Result<S3Page> all = list_all(folder);
  if (!all) return all.error();
  if (!all->folders.empty()) return failure("remove", folder, "it has folders in it; move them away");
  Result<void> emptied = tasks_.run_all(all->objects.size(), limits::kS3RequestsAtOnce, [&](std::size_t i) {
    return remove(folder + '/' + all->objects[i]);
  });
  if (!emptied) return emptied;
  // Remove the folder itself, because a service with real directories would keep listing it.
  return remove(folder + '/');
}

// Converts the CA file only if it is not plain PEM. libcurl reads a plain file itself, and therefore notices
// when it is renewed.
Result<void> prepare_ca_file(Disk& disk, S3Place& place) {
  constexpr std::size_t kBundleBytesMax = 16 * limits::kMiB;  // All public CAs together take 0.2 MB.
  if (place.ca_file.empty()) return {};
  const Result<std::string> bytes = disk.read_file(place.ca_file, kBundleBytesMax);
  if (!bytes) return Error{fmt::format("cannot read the CAs for S3: {}", bytes.error().message)};
  Result<std::string> pem = as_plain_pem(*bytes, place.ca_file);
  if (!pem) return Error{fmt::format("cannot read the CAs for S3: {}", pem.error().message)};
  if (!pem->starts_with(*bytes)) place.ca_pem = std::make_shared<const std::string>(std::move(*pem));
  return {};
}

}  // namespace

Result<std::unique_ptr<ObjectStore>> make_s3_store(Tasks& tasks, std::string_view path,
                                                   const S3Options& options, const Variables& variables,
                                                   const S3Timing& timing) {
  Disk& disk = tasks.world().disk;
  const Result<AwsSettings> settings = AwsSettings::read(options.credentials_file, variables, disk);
  if (!settings) return settings.error();
  Result<S3Place> place = find_place(path, options, *settings);
  if (!place) return place.error();
  if (const Result<void> prepared = prepare_ca_file(disk, *place); !prepared) return prepared.error();
  auto find = [file = options.credentials_file, variables, &disk] {
    return find_credentials(file, variables, disk);
  };
  Result<CredentialSource> credentials = find();
  if (!credentials) return credentials.error();
  if (const auto& why = settings->unreadable())
    log::warn("a file of AWS profiles is not used: {}", why->message);
  if (!settings->variable("AWS_PROFILE").empty() && settings->profile().path.empty())
    log::warn("AWS_PROFILE is not used: no file has a section [{}]", printable(settings->profile().name));
  return std::unique_ptr<ObjectStore>(
      std::make_unique<S3Store>(tasks, std::move(*place), std::move(*credentials), std::move(find), timing));
}

}  // namespace ringhold::transfer
