#include "common/net/resolver.h"

#include <arpa/inet.h>
#include <doctest/doctest.h>

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "common/base/limits.h"

using namespace ringhold;

namespace {

sockaddr_storage address(const char* text) {
  sockaddr_storage storage{};
  auto& v4 = reinterpret_cast<sockaddr_in&>(storage);
  v4.sin_family = AF_INET;
  inet_pton(AF_INET, text, &v4.sin_addr);
  return storage;
}

std::string text(const Result<Resolver::Addresses>& found) {
  if (!found) return found.error().message;
  std::array<char, INET_ADDRSTRLEN> text{};
  inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in&>(found->at(0)).sin_addr, text.data(), text.size());
  return text.data();
}

// A name server that answers when the test says so. Shared with the threads that ask it.
class NameServer {
 public:
  Result<Resolver::Addresses> look_up() {
    std::unique_lock lock(mutex_);
    ++asked_;
    changed_.wait(lock, [this] { return answer_.has_value(); });
    return *answer_;
  }

  void says(std::optional<Result<Resolver::Addresses>> answer) {
    const std::scoped_lock lock(mutex_);
    answer_ = std::move(answer);
    changed_.notify_all();
  }

  int asked() {
    const std::scoped_lock lock(mutex_);
    return asked_;
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::optional<Result<Resolver::Addresses>> answer_;  // none: it does not answer
  int asked_ = 0;
};

struct Fixture {
  Loop loop;
  std::shared_ptr<NameServer> server = std::make_shared<NameServer>();
  std::optional<Resolver> resolver;

  Fixture() {
    resolver.emplace(loop, [server = server](const std::string&) { return server->look_up(); });
  }
  // Threads that still wait must end before the test does.
  ~Fixture() { server->says(Resolver::Addresses{}); }

  std::string ask(const std::string& host) {
    std::string answer;
    const auto question = resolver->ask(host, [&](const auto& found) { answer = text(found); });
    CHECK(answer.empty());  // never from within ask()
    run_until([&] { return !answer.empty(); });
    return answer;
  }

  template <typename Condition>
  void run_until(Condition&& condition) {
    bool late = false;
    const auto limit = loop.make_timer([&] { late = true; });
    limit->start(std::chrono::seconds(10));
    while (!condition() && !late) loop.run_once();
    CHECK_FALSE(late);
  }
};

}  // namespace

TEST_CASE("resolver: all who ask for a name at a time share one lookup, and who has let go is not called") {
  Fixture at;
  std::string answers;
  const auto first = at.resolver->ask("a", [&](const auto& found) { answers += "1:" + text(found) + " "; });
  auto second = at.resolver->ask("a", [&](const auto&) { answers += "2 "; });
  const auto third = at.resolver->ask("a", [&](const auto& found) { answers += "3:" + text(found) + " "; });
  second = nullptr;
  at.server->says(Resolver::Addresses{address("127.0.0.7")});
  at.run_until([&] { return answers.size() > 20; });
  CHECK(answers == "1:127.0.0.7 3:127.0.0.7 ");
  CHECK(at.server->asked() == 1);
}

TEST_CASE("resolver: while a name takes long, its last addresses serve, and other names do not wait") {
  Fixture at;
  at.server->says(Resolver::Addresses{address("127.0.0.7")});
  CHECK(at.ask("a") == "127.0.0.7");

  at.server->says(std::nullopt);
  const MonoTime start = at.loop.now();
  CHECK(at.ask("a") == "127.0.0.7");
  CHECK(at.loop.now() - start >= limits::kLookupPatience);
  const MonoTime again = at.loop.now();
  CHECK(at.ask("a") == "127.0.0.7");
  CHECK(at.loop.now() - again < limits::kLookupPatience);  // the one lookup is late already
  CHECK(at.server->asked() == 2);

  std::string other;
  const auto question = at.resolver->ask("b", [&](const auto& found) { other = text(found); });
  at.run_until([&] { return at.server->asked() == 3; });
  at.server->says(Resolver::Addresses{address("127.0.0.8")});
  at.run_until([&] { return !other.empty(); });
  CHECK(other == "127.0.0.8");
  // The lookup of "a" ends on a thread of its own, perhaps a moment later.
  for (int i = 0; i < 500 && at.ask("a") == "127.0.0.7"; ++i)
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  CHECK(at.ask("a") == "127.0.0.8");
}

TEST_CASE("resolver: a name that is gone is an error; one that nobody can tell about keeps its addresses") {
  Fixture at;
  at.server->says(Error{"no name server answers"});
  CHECK(at.ask("a") == "no name server answers");
  at.server->says(Resolver::Addresses{address("127.0.0.7")});
  CHECK(at.ask("a") == "127.0.0.7");
  at.server->says(Error{"no name server answers"});
  CHECK(at.ask("a") == "127.0.0.7");
  at.server->says(Resolver::Addresses{});
  CHECK(at.ask("a") == "no such host");
  at.server->says(Error{"no name server answers"});
  CHECK(at.ask("a") == "no name server answers");
}

TEST_CASE("resolver: it can go while names are looked up") {
  Fixture at;
  bool called = false;
  const auto question = at.resolver->ask("a", [&](const auto&) { called = true; });
  at.run_until([&] { return at.server->asked() == 1; });
  at.resolver.reset();
  at.server->says(Resolver::Addresses{address("127.0.0.7")});
  const MonoTime start = at.loop.now();
  const auto moment = at.loop.make_timer([] {});
  moment->start(std::chrono::milliseconds(20));
  at.run_until([&] { return at.loop.now() - start >= std::chrono::milliseconds(20); });
  CHECK_FALSE(called);
}

TEST_CASE("resolver: the system knows this machine") {
  Loop loop;
  Resolver resolver(loop);
  std::optional<Result<Resolver::Addresses>> found;
  const auto question = resolver.ask("localhost", [&](const auto& answer) { found = answer; });
  while (!found) loop.run_once();
  REQUIRE(found->ok());
  CHECK_FALSE((*found)->empty());
}
