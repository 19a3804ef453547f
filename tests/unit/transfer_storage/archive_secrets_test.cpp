#include "transfer/storage/archive_secrets.h"

#include "common/base/text_file.h"
#include "tests/unit/transfer_storage/store_fixture.h"
#include "transfer/storage/directory_store.h"
#include "transfer/storage/encrypted_store.h"

namespace ringhold::test {
namespace {

struct SavedKeys : TasksOnLoop {
  transfer::ArchiveSecrets secrets_of(const std::string& file) {
    dir.write("key", file);
    return *transfer::read_archive_secrets(tasks.world().disk, dir.path("key"));
  }
  std::unique_ptr<transfer::ObjectStore> open(transfer::ArchiveSecrets secrets) {
    return transfer::with_encryption(transfer::make_directory_store(tasks, dir.path("archive")),
                                     std::move(secrets));
  }
  // Whether `file` opens what was encrypted with exactly this secret.
  bool opens(const std::string& file, const std::string& secret) {
    std::string object;
    in_task([&] {
      CHECK(error_of(open({secret})->put("a", "value")) == "ok");
      object = object_in(*open(secrets_of(file)), "a");
    });
    return object == "value";
  }

  const std::string text = std::string(32, 'a') + "\nb";
  const TextForm utf16{TextEncoding::kUtf16Le, true, "\r\n"};
};

TEST_CASE_FIXTURE(SavedKeys, "archive secrets: every form of a key opens what release 0.2 wrote with any") {
  const std::string marked = "\xEF\xBB\xBF" + text + '\n';
  const Names forms = {text, marked, write_text(text, {.line_end = "\r\n"}), write_text(text + '\n', utf16)};
  for (const std::string& file : forms) {
    CHECK(secrets_of(file).front() == text);
    for (const std::string& secret : forms) CHECK(opens(file, secret));
    CHECK_FALSE(opens(file, text + 'c'));
  }
  CHECK(opens(marked + " \r\n\n", marked + " \r\n\n"));
}

TEST_CASE_FIXTURE(SavedKeys, "archive secrets: a key in UTF-16 without a mark keeps its secret") {
  for (const TextEncoding encoding : {TextEncoding::kUtf16Le, TextEncoding::kUtf16Be}) {
    const std::string ascii = write_text(text + '\n', {.encoding = encoding});
    CHECK(secrets_of(ascii).front() == text);
    CHECK(opens(ascii, ascii));
    const std::string other = write_text(text + "\xC3\xBC", {.encoding = encoding});
    CHECK(secrets_of(other) == Names{other});
  }
}

TEST_CASE_FIXTURE(SavedKeys, "archive secrets: binary keys and short texts stay as they were saved") {
  for (const std::string& file : {std::string(31, '\x90') + '\n', '\0' + std::string(31, '\x90'),
                                  write_text("sixteen letters.", utf16)})
    CHECK(secrets_of(file) == Names{file});
}

}  // namespace
}  // namespace ringhold::test
