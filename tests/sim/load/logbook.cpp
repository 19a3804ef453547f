#include "tests/sim/load/logbook.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "common/base/text.h"
#include "tests/sim/load/talker.h"

namespace ringhold::sim {

namespace {

using std::chrono::seconds;

constexpr const char* kBook = "logbook";
// With an entry now and then.
constexpr const char* kBoard = "bulletins";
constexpr const char* kClerksGroup = "clerks";
constexpr int kGroupClerks = 2;
constexpr int kBookReaders = 2;
// A waiting reader has reached its server if a write that was sent this much later has been acknowledged.
// Time alone says nothing: without a leader, the reader and later writes wait together at the proxy.
// Exempt by cluster/upstream/README.md: "counts from when its command first reaches a leader"
constexpr auto kTakenUpAfter = seconds(1);

// Of the one stream that a reply is about; none: it is nothing.
std::vector<StreamId> ids_in(const ReplyValue& reply) {
  std::vector<StreamId> ids;
  if (reply.is_null() || reply.elements.empty()) return ids;
  for (const ReplyValue& entry : reply.elements.front().elements.at(1).elements)
    ids.push_back(id_in(entry.elements.at(0)));
  return ids;
}

}  // namespace

StreamId id_in(const ReplyValue& value) {
  const std::string_view text = value.text;
  const std::size_t dash = text.find('-');
  return {parse_uint64(text.substr(0, dash)).value_or(0), parse_uint64(text.substr(dash + 1)).value_or(0)};
}

class Logbook::Writer final : public Talker {
 public:
  Writer(Logbook& book, bool is_rare, std::uint64_t seed)
      : Talker(book.loop_, book.options_.front, seed), book_(book), is_rare_(is_rare) {}

 private:
  void go_on() override {
    ask({{"XADD", is_rare_ ? kBoard : kBook, "*", "text", fmt::format("{}", rng().next())}},
        [this, began = now(), served_at = book_.served_at_](const Replies& replies) {
          if (replies.front().is_error()) return give_up();
          const StreamId id = id_in(replies.front());
          if (is_rare_) {
            book_.bulletins_[id] = served_at;
            return rest(500000, 2500000);
          }
          Entry& entry = book_.entries_[id];
          entry.id = id;
          entry.written_at = began;
          book_.served_at_ = std::max(book_.served_at_, began);
          rest();
        });
  }

  Logbook& book_;
  bool is_rare_;
};

class Logbook::Reader final : public Talker {
 public:
  Reader(Logbook& book, std::uint64_t seed) : Talker(book.loop_, book.options_.front, seed), book_(book) {}

  void check() const {
    for (const auto& [id, entry] : book_.entries_) {
      if (!entry.id.is_zero() && !read_.contains(id))
        return book_.options_.complain(
            fmt::format("entry {} of the logbook did not come to a reader", id.text()));
    }
  }

 private:
  void go_on() override {
    const std::string time = rng().percent(30) ? fmt::format("{}", rng().between(1, 900)) : "0";
    ask({{"XREAD", "BLOCK", time, "STREAMS", kBook, last_.text()}}, [this](const Replies& replies) {
      if (replies.front().is_error()) return give_up();
      for (const StreamId& id : ids_in(replies.front())) {
        if (id <= last_ && book_.options_.is_durable)
          book_.options_.complain(fmt::format("entry {} came behind entry {}", id.text(), last_.text()));
        last_ = id;
        read_.insert(id);
      }
      rest(1, 2000);
    });
  }

  Logbook& book_;
  StreamId last_;
  std::set<StreamId> read_;
};

// Begins at the end again and again.
class Logbook::LateReader final : public Talker {
 public:
  LateReader(Logbook& book, std::uint64_t seed)
      : Talker(book.loop_, book.options_.front, seed), book_(book) {}

 private:
  void go_on() override {
    ask({{"XREAD", "BLOCK", "0", "STREAMS", kBoard, "$"}}, [this, began = now()](const Replies& replies) {
      if (replies.front().is_error()) return give_up();
      const std::vector<StreamId> ids = ids_in(replies.front());
      for (const auto& [id, served_at] : book_.bulletins_) {
        if (!ids.empty() && id < ids.front() && served_at > began + kTakenUpAfter &&
            book_.options_.is_durable)
          book_.options_.complain(fmt::format("bulletin {} came while somebody waited, who got {} first",
                                              id.text(), ids.front().text()));
      }
      rest();
    });
  }

  Logbook& book_;
};

class Logbook::Clerk final : public Talker {
 public:
  Clerk(Logbook& book, std::string name, std::uint64_t seed)
      : Talker(book.loop_, book.options_.front, seed), book_(book), name_(std::move(name)) {}

 private:
  void on_open() override {
    ask({{"XGROUP", "CREATE", kBook, kClerksGroup, "0", "MKSTREAM"}}, [this](const Replies& replies) {
      const ReplyValue& reply = replies.front();
      reply.is_error() && !reply.text.starts_with("BUSYGROUP") ? give_up() : rest();
    });
  }

  void go_on() override {
    const auto what = rng().below(10);
    if (what == 0) return claim();
    // Now and then he looks at what he has got, and perhaps never heard of.
    const bool is_new = what < 7;
    const std::string time = fmt::format("{}", rng().between(1, 100));
    ask({{"XREADGROUP", "GROUP", kClerksGroup, name_, "COUNT", "3", "BLOCK", time, "STREAMS", kBook,
          is_new ? ">" : "0"}},
        [this, is_new](const Replies& replies) {
          if (replies.front().is_error()) return give_up();
          take(ids_in(replies.front()), is_new);
        });
  }

  void claim() {
    ask({{"XAUTOCLAIM", kBook, kClerksGroup, name_, "200", "-", "COUNT", "3"}},
        [this](const Replies& replies) {
          const ReplyValue& reply = replies.front();
          if (reply.is_error()) return give_up();
          std::vector<StreamId> ids;
          for (const ReplyValue& entry : reply.elements.at(1).elements)
            ids.push_back(id_in(entry.elements.at(0)));
          take(ids, /*is_new=*/false);
        });
  }

  void take(const std::vector<StreamId>& ids, bool is_new) {
    Command done = {"XACK", kBook, kClerksGroup};
    for (const StreamId& id : ids) {
      Entry& entry = book_.entries_[id];
      entry.is_seen = true;
      if (is_new && ++entry.new_to > 1 && book_.options_.is_durable)
        book_.options_.complain(fmt::format("entry {} was new to two clerks", id.text()));
      done.push_back(id.text());
    }
    if (ids.empty() || rng().percent(20)) return rest(1, 5000);
    ask({done}, [this](const Replies& replies) { replies.front().is_error() ? give_up() : rest(1, 5000); });
  }

  Logbook& book_;
  std::string name_;
};

Logbook::Logbook(SimLoop& loop, LogbookOptions options)
    : loop_(loop), options_(std::move(options)), rng_(loop.sim().seed(), "logbook") {}

Logbook::~Logbook() = default;

void Logbook::start() {
  for (const bool is_rare : {false, true})
    writers_.push_back(std::make_unique<Writer>(*this, is_rare, rng_.next()));
  if (!readers_.empty()) return;
  for (int i = 0; i < kBookReaders; ++i) readers_.push_back(std::make_unique<Reader>(*this, rng_.next()));
  for (int i = 0; i < kGroupClerks; ++i)
    clerks_.push_back(std::make_unique<Clerk>(*this, fmt::format("clerk {}", i), rng_.next()));
  late_reader_ = std::make_unique<LateReader>(*this, rng_.next());
}

void Logbook::end_entries() {
  writers_.clear();
}

void Logbook::stop() {
  writers_.clear();
  readers_.clear();
  clerks_.clear();
  late_reader_.reset();
}

void Logbook::check() {
  // Exempt by docs/caches.md: "A crash loses only the writes since the last backup"
  if (!options_.is_durable) return;
  for (const auto& reader : readers_) reader->check();
  for (const auto& [id, entry] : entries_) {
    if (!entry.is_seen)
      return options_.complain(fmt::format("entry {} of the logbook came to no clerk", id.text()));
  }
}

}  // namespace ringhold::sim
