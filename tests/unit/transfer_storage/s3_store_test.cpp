#include "transfer/storage/s3_store.h"

#include <cstdlib>

#include <curl/curlver.h>

#include "common/base/text_file.h"
#include "tests/unit/transfer_storage/mock_s3.h"
#include "tests/unit/transfer_storage/store_fixture.h"

namespace ringhold::test {
namespace {

using namespace std::chrono_literals;
using doctest::Contains;

std::string stored_reply() {
  return http_reply(200, "", "ETag: \"1\"\r\n");
}

std::string page_reply(const std::string& entries, const std::string& token = {}) {
  return http_reply(200,
                    fmt::format("<ListBucketResult><IsTruncated>{}</IsTruncated><NextContinuationToken>{}"
                                "</NextContinuationToken>{}</ListBucketResult>",
                                !token.empty(), token, entries));
}

struct OnMockS3 : TasksOnLoop {
  OnMockS3() {
    ::setenv("no_proxy", "127.0.0.1", 1);
    write_credentials("THE-KEY");
    open(fmt::format("http://127.0.0.1:{}", mock.server().port()));
  }

  void write_credentials(const std::string& key) const {
    dir.write("credentials", "[default]\naws_access_key_id=" + key +
                                 "\naws_secret_access_key=THE-SECRET\naws_session_token=THE-TOKEN");
  }
  void open(const std::string& endpoint, const std::string& ca_file = {}) {
    const transfer::S3Options options{endpoint, "eu-west-1", dir.path("credentials"), ca_file};
    store = std::move(*transfer::make_s3_store(tasks, "b/p ä+", options, [](const char*) { return ""; },
                                               {1s, 1ms, 200ms, stall_timeout}));
  }
  doctest::String request(std::size_t number) {
    const auto all = mock.requests();
    return number < all.size() ? all[number].c_str() : "none";
  }

  std::chrono::seconds stall_timeout = 1s;
  MockS3 mock;
  std::unique_ptr<transfer::ObjectStore> store;
};

TEST_CASE_FIXTURE(OnMockS3, "S3 store: a put is signed with its digests, and connections are reused") {
  mock.will_reply({stored_reply()});
  in_task([&] {
    for (int i = 0; i < 3; ++i) CHECK(error_of(store->put("data/a", "abc")) == "ok");
  });
  CHECK(request(0) == Contains("PUT /b/p%20%C3%A4%2B/data/a HTTP/1.1"));
  CHECK(request(0) == Contains("/eu-west-1/s3/aws4_request"));
  CHECK(request(0) ==
        Contains("SignedHeaders=content-md5;host;x-amz-content-sha256;x-amz-date;x-amz-security-token,"));
  CHECK(request(0) == Contains("sha256: ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"));
  CHECK(request(0) == Contains("content-md5: kAFQmDzST7DWlj99KOF/cg=="));
  CHECK(request(0) != Contains("THE-SECRET"));
  CHECK(mock.server().connections() == 1);
}

TEST_CASE_FIXTURE(OnMockS3, "S3 store: what may be temporary is tried again") {
  const std::string hang_up(MockS3::kHangUp);
  mock.will_reply({s3_error(503, "SlowDown"), hang_up, http_reply(429), http_reply(502, "<html>"),
                   s3_error(400, "RequestTimeout"), stored_reply()});
  in_task([&] { CHECK(error_of(store->put("a", "abc")) == "ok"); });
  CHECK(mock.requests().size() == 6);
  for (const std::string& one : mock.requests()) CHECK(one.ends_with("\r\n\r\nabc"));

  mock.will_reply({MockS3::kSilence, "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nwh" + hang_up,
                   http_reply(200, "whole")});
  in_task([&] { CHECK(object_in(*store, "a") == "whole"); });

  mock.will_reply({s3_error(500, "InternalError")});
  in_task(
      [&] { CHECK(error_of(store->get("a")) == Contains("status 500, InternalError; gave up after 1 s")); });
  CHECK(mock.requests().size() < 20);
}

TEST_CASE_FIXTURE(OnMockS3,
                  "S3 store: a lasting failure is explained at once, and is never a missing object") {
  const std::vector<std::pair<std::string, const char*>> cases = {
      {s3_error(404, "NoSuchBucket"), "the bucket b does not exist"},
      {s3_error(403, "AccessDenied"), "s3:ListBucket"},
      {s3_error(403, "RequestTimeTooSkewed"), "set the clock"},
      {s3_error(403, "SignatureDoesNotMatch"), "secret key is probably wrong"},
      {s3_error(403, "InvalidAccessKeyId", "<Message>THE-KEY THE-TOKEN THE-SECRET</Message>"), "*** *** ***"},
      {s3_error(400, "ExpiredToken"), "renew [default] in"},
      {s3_error(400, "AuthorizationHeaderMalformed", "<Region>us-west-2</Region>"),
       "set AWS_REGION=us-west-2"},
      {http_reply(301, "", "x-amz-bucket-region: us-east-2\r\nLocation: /x\r\n"), "set AWS_REGION=us-east-2"},
      {http_reply(404, "<html>Not Found</html>"), "not a reply of S3"},
      {http_reply(200, std::string(limits::kObjectBytesMax + 1, 'x')), "larger than"}};
  for (const auto& one : cases) {
    mock.will_reply({one.first});
    in_task([&] {
      CHECK(error_of(store->get("a")) == Contains(one.second));
      CHECK(error_of(store->put("a", "x")) == Contains("cannot write s3://b/p ä+/a: "));
      CHECK(error_of(store->list("data")) == Contains(one.second));
      CHECK(error_of(store->remove("a")) == Contains(one.second));
    });
    CHECK(mock.requests().size() == 4);
  }
  mock.will_reply({s3_error(404, "NoSuchKey"), http_reply(200),
                   http_reply(200, "<html>Log in</html>", "ETag: \"1\"\r\n")});
  in_task([&] {
    CHECK(object_in(*store, "a") == "missing");
    for (int i = 0; i < 2; ++i) CHECK(error_of(store->put("a", "x")) == Contains("not a reply of S3"));
    CHECK(error_of(store->list("data")) == Contains("not a listing"));
  });
}

TEST_CASE_FIXTURE(OnMockS3, "S3 store: renewed credentials are read from their file") {
  write_credentials("NEW-KEY");
  mock.will_reply({s3_error(400, "ExpiredToken"), http_reply(200, "x")});
  in_task([&] { CHECK(object_in(*store, "a") == "x"); });
  CHECK(request(0) == Contains("Credential=THE-KEY/"));
  CHECK(request(1) == Contains("Credential=NEW-KEY/"));
}

TEST_CASE_FIXTURE(OnMockS3, "S3 store: a listing has all pages, or is an error") {
  const auto key = [](const std::string& name) {
    return "<Contents><Key>p ä+/" + name + "</Key></Contents>";
  };
  mock.will_reply(
      {page_reply(key("d/") + key("d/c"), "t+/="), page_reply("", "u"),
       page_reply(key("d/a") + "<CommonPrefixes><Prefix>p &#228;+/d/b/</Prefix></CommonPrefixes>")});
  in_task([&] { CHECK(names_in(*store, "d") == Names{"a", "b", "c"}); });
  CHECK(request(1) ==
        Contains(
            "GET /b/?continuation-token=t%2B%2F%3D&delimiter=%2F&list-type=2&prefix=p%20%C3%A4%2B%2Fd%2F "));
  const std::vector<std::pair<std::string, const char*>> cases = {
      {page_reply(key("d/a"), "same"), "repeats a page"},
      {page_reply(key("other/a")), "not asked for"},
      {http_reply(200, "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"), "incomplete"},
      {http_reply(200, "<ListBucketResult><IsTruncated>false</IsTruncated><Contents>"), "not a listing"}};
  for (const auto& one : cases) {
    mock.will_reply({one.first});
    in_task([&] { CHECK(error_of(store->list("d")) == Contains(one.second)); });
  }
}

TEST_CASE_FIXTURE(OnMockS3, "S3 store: eight requests run at a time, and cancelled ones end promptly") {
  store = std::move(*transfer::make_s3_store(
      tasks, "b", {fmt::format("http://127.0.0.1:{}", mock.server().port()), "", dir.path("credentials"), ""},
      [](const char*) { return ""; }));
  std::vector<std::unique_ptr<transfer::Task>> writers(12);
  for (auto& writer : writers)
    writer = tasks.spawn([&] { CHECK(error_of(store->put("a", "x")) == "never returns"); });
  REQUIRE(run_until([&] { return mock.requests().size() >= 8; }));
  run_for(100ms);
  CHECK(mock.requests().size() == 8);
  const MonoTime began = tasks.now();
  SUBCASE("the tasks are cancelled") {
    while (!writers.empty()) writers.pop_back();
  }
  SUBCASE("the store is destroyed first") {
    store.reset();
  }
  CHECK(run_until([&] { return mock.abandoned() == 8; }));
  CHECK(tasks.now() - began < 5s);
  CHECK(mock.requests().size() == 8);
}

TEST_CASE_FIXTURE(OnMockS3, "S3 store: expected objects are fetched many at a time, and once") {
  const std::string large(limits::kSmallObjectBytes + 1, 'x');
  mock.will_reply({http_reply(200, "x"), http_reply(200, large)});
  in_task([&] {
    store->expect("small");
    for (int i = 0; i < 2; ++i) CHECK(object_in(*store, "small") == "x");
    store->expect("large");
    CHECK((object_in(*store, "large") == large));
  });
  CHECK(mock.requests().size() == 3);
  mock.will_reply({MockS3::kSilence});
  in_task([&] {
    for (int i = 0; i < 40; ++i) store->expect(std::to_string(i));
  });
  CHECK(run_until([&] { return mock.requests().size() == 40; }));
  CHECK(mock.abandoned() == 0);
}

TEST_CASE_FIXTURE(OnMockS3, "S3 store: the server's certificate is verified") {
  stall_timeout = 20s;  // loading the system's CAs counts as connecting
  MockS3 secure(make_server_tls(authority.issue({})));
  secure.will_reply({http_reply(200, "x")});
  dir.write("ca.pem", authority.pem());
  const std::string endpoint = fmt::format("https://127.0.0.1:{}", secure.server().port());
  open(endpoint);
  in_task([&] { CHECK(error_of(store->get("a")) == Contains("AWS_CA_BUNDLE")); });
  CHECK(secure.server().connections() == 1);
  open(endpoint, dir.path("ca.pem"));
  in_task([&] { CHECK(object_in(*store, "a") == "x"); });
#if CURL_AT_LEAST_VERSION(7, 77, 0)
  dir.write("saved.pem", write_text(authority.pem(), {TextEncoding::kUtf16Le, true, "\r\n"}));
  open(endpoint, dir.path("saved.pem"));
  in_task([&] { CHECK(object_in(*store, "a") == "x"); });
#endif
}

// RINGHOLD_TEST_S3 names an empty prefix; tests/integration/harness/s3.py starts a server and gives the AWS_*
// variables for it.
TEST_CASE_FIXTURE(TasksOnLoop, "S3 store: the contract, on a real server" *
                                   doctest::skip(std::getenv("RINGHOLD_TEST_S3") == nullptr)) {
  const char* const location = std::getenv("RINGHOLD_TEST_S3");
  REQUIRE(std::getenv("AWS_ENDPOINT_URL") != nullptr);  // never AWS itself
  const auto opened = transfer::open_store(tasks, location == nullptr ? "" : location, {});
  REQUIRE(error_of(opened) == "ok");
  transfer::ObjectStore& store = **opened;
  in_task([&] {
    check_store_contract(store);
    Names many(1100);
    for (std::size_t i = 0; i < many.size(); ++i) many[i] = fmt::format("{:04}", i);
    CHECK(error_of(tasks.run_all(many.size(), 16,
                                 [&](std::size_t i) { return store.put("many/" + many[i], "x"); })) == "ok");
    CHECK((names_in(store, "many") == many));
    CHECK(error_of(store.remove_folder("many")) == "ok");
    CHECK(names_in(store, "") == Names{"data", "top"});
    const std::string largest = pattern(limits::kObjectBytesMax);
    CHECK(error_of(store.put("top", largest)) == "ok");
    CHECK((object_in(store, "top") == largest));
  });
}

}  // namespace
}  // namespace ringhold::test
