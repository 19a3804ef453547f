#include "common/net/resolver.h"

#include <fmt/format.h>
#include <netdb.h>

#include <cstring>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "common/base/limits.h"

namespace ringhold {

// What threads know of a resolver, which they may outlive.
struct Resolver::Link {
  std::mutex mutex;  // for others than the loop's thread, which alone writes
  Resolver* resolver = nullptr;
};

struct Resolver::Name {
  Addresses last;  // empty: none are known
  std::vector<std::weak_ptr<Done>> asking;
  std::unique_ptr<Timer> patience;
  bool looking = false;  // a thread does, or will

  // The callbacks may call ask() again, or destroy this object.
  void answer(const Result<Addresses>& found) {
    for (const auto& waiting : std::exchange(asking, {})) {
      if (const Question question = waiting.lock()) (*question)(found);
    }
  }
};

Resolver::Resolver(Loop& loop, LookUp look_up)
    : loop_(loop), look_up_(std::move(look_up)), link_(std::make_shared<Link>()) {
  link_->resolver = this;
}

Resolver::~Resolver() {
  const std::scoped_lock lock(link_->mutex);
  link_->resolver = nullptr;
}

Resolver::Question Resolver::ask(const std::string& host, Done done) {
  if (names_.size() >= limits::kHostNamesMax) {
    std::erase_if(names_, [](const auto& entry) { return !entry.second->looking; });
  }
  std::unique_ptr<Name>& name = names_[host];
  if (!name) {
    name = std::make_unique<Name>();
    name->patience = loop_.make_timer([name = name.get()] {
      if (!name->last.empty()) name->answer(Addresses(name->last));
    });
  }
  auto question = std::make_shared<Done>(std::move(done));
  name->asking.push_back(question);
  if (!name->looking) {
    name->looking = true;
    name->patience->start(limits::kLookupPatience);
    queue_.push_back(host);
    begin_lookups();
  } else if (!name->patience->active()) {
    name->patience->start(std::chrono::microseconds(0));  // others have waited for long already
  }
  return question;
}

void Resolver::begin_lookups() {
  while (running_ < limits::kLookupsMax && !queue_.empty()) {
    const std::string host = std::move(queue_.front());
    queue_.pop_front();
    ++running_;
    const auto report = [link = link_, host](const Result<Addresses>& found) {
      const std::scoped_lock lock(link->mutex);
      if (link->resolver == nullptr) return;
      link->resolver->loop_.post([link, host, found] {
        if (link->resolver != nullptr) link->resolver->on_found(host, found);
      });
    };
    try {
      // Not libuv's threads: those have the disk's work to do, and a loop cannot end before they have.
      std::thread([look_up = look_up_, host, report] { report(look_up(host)); }).detach();
    } catch (const std::system_error& error) {
      report(Error{fmt::format("cannot start a thread for the name lookup: {}", error.what())});
    }
  }
}

void Resolver::on_found(const std::string& host, const Result<Addresses>& found) {
  --running_;
  Name& name = *names_.at(host);
  name.looking = false;
  name.patience->stop();
  if (found) name.last = *found;  // none, if the name is gone
  if (!name.last.empty()) {
    name.answer(Addresses(name.last));
  } else {
    const auto unknown = names_.extract(host);
    unknown.mapped()->answer(found ? Error{"no such host"} : found);
  }
  begin_lookups();
}

Result<Resolver::Addresses> Resolver::ask_system(const std::string& host) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  const int code = ::getaddrinfo(host.c_str(), nullptr, &hints, &list);
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(list, &::freeaddrinfo);
  Addresses found;
  if (code == EAI_NONAME || code == EAI_NODATA) return found;
  if (code != 0) return Error{::gai_strerror(code)};
  for (const addrinfo* at = list; at != nullptr; at = at->ai_next) {
    std::memcpy(&found.emplace_back(), at->ai_addr, at->ai_addrlen);
  }
  return found;
}

}  // namespace ringhold
