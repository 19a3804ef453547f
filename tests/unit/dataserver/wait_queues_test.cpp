#include "dataserver/blocking/wait_queues.h"

#include <doctest/doctest.h>

namespace ringhold {
namespace {

struct QueuesFixture {
  using Ids = std::vector<WaitQueues::Id>;

  Ids take_woken() {
    Ids ids;
    while (const auto id = queues.next_woken()) ids.push_back(*id);
    return ids;
  }

  WaitQueues queues;
  const QueueName a{{Database{}, "a"}, QueueKind::kList, {}};
  const QueueName b{{Database{}, "b"}, QueueKind::kList, {}};
};

TEST_CASE_FIXTURE(QueuesFixture, "WaitQueues: clients wake by the start of their wait, then by id") {
  queues.add(1, 500, {a});
  queues.add(2, 500, {a});
  queues.add(3, 100, {a});  // began to wait at an earlier leader
  queues.wake_first(a, 2);
  CHECK(take_woken() == Ids{3, 1});
  queues.wake_first(a, 5);
  CHECK(take_woken() == Ids{2});
}

TEST_CASE_FIXTURE(QueuesFixture, "WaitQueues: no second client is woken for a claimed element") {
  for (WaitQueues::Id id = 1; id <= 4; ++id) queues.add(id, 0, {a});
  queues.wake_for(a, 2);
  CHECK(take_woken() == Ids{1, 2});
  queues.wake_for(a, 2);
  queues.wake_for(a, 1);
  CHECK(take_woken().empty());
  queues.wake_for(a, 3);
  CHECK(take_woken() == Ids{3});
}

TEST_CASE_FIXTURE(QueuesFixture, "WaitQueues: a chooser claims one element, of its earliest queue") {
  for (WaitQueues::Id id = 1; id <= 2; ++id) {
    queues.add_chooser(id, 0);
    CHECK((queues.join(id, a) && queues.join(id, b) && !queues.join(id, a)));
  }
  for (const bool is_in_order : {true, false}) {
    queues.wake_for(is_in_order ? a : b, 1);
    queues.wake_for(is_in_order ? b : a, 1);
    queues.wake_for(a, 1);
    REQUIRE(take_woken() == Ids{1, 2});
    CHECK(queues.chosen(1) == 0);
    CHECK(queues.chosen(2) == 1);
    queues.requeue(2);
    queues.requeue(1);
  }
  queues.remove(2);
  queues.wake_for(b, 1);
  REQUIRE(take_woken() == Ids{1});
  queues.keep_only_chosen(1);
  CHECK(!queues.has_key(a.key));
  CHECK(queues.queues_of(1) == std::vector{b});
  queues.requeue(1);
  queues.remove(1);
  CHECK(queues.empty());
}

TEST_CASE_FIXTURE(QueuesFixture, "WaitQueues: a client with several keys wakes once and claims at each") {
  queues.add(1, 0, {a, b});
  queues.add(2, 0, {b});
  CHECK(queues.waiting(b).at({0, 1}) == 1);
  queues.wake_first(a, 1);
  queues.wake_for(b, 1);
  CHECK(take_woken() == Ids{1});
  queues.requeue(1);
  queues.remove(1);
  queues.wake_for(b, 1);
  CHECK(take_woken() == Ids{2});
}

TEST_CASE_FIXTURE(QueuesFixture, "WaitQueues: a client whose wake-up found nothing keeps its place") {
  queues.add(1, 10, {a});
  queues.add(2, 20, {a});
  queues.wake(1);
  CHECK(queues.is_woken(1));
  CHECK(take_woken() == Ids{1});
  queues.requeue(1);
  CHECK_FALSE(queues.is_woken(1));
  queues.wake_for(a, 1);
  CHECK(take_woken() == Ids{1});
}

TEST_CASE_FIXTURE(QueuesFixture, "WaitQueues: a queue lasts until its last woken client is removed") {
  queues.add(1, 0, {a});
  queues.add(2, 0, {a});
  queues.wake_first(a, 1);
  queues.remove(2);
  CHECK(queues.waiting(a).empty());
  REQUIRE(queues.has_key(a.key));
  CHECK(take_woken() == Ids{1});
  queues.requeue(1);
  queues.remove(1);
  CHECK(queues.empty());
  queues.wake_first(a, 1);
  queues.wake_for(a, 1);
  CHECK(take_woken().empty());
}

TEST_CASE_FIXTURE(QueuesFixture, "WaitQueues: kinds, groups and databases have queues of their own") {
  const QueueName first_group{a.key, QueueKind::kStreamGroup, "g1"};
  const QueueName second_group{a.key, QueueKind::kStreamGroup, "g2"};
  queues.add(1, 0, {second_group});
  queues.add(2, 0, {first_group});
  queues.add(3, 0, {a});
  queues.add(4, 0, {b});
  CHECK(queues.queues_at(a.key) == std::vector{a, first_group, second_group});
  CHECK(queues.keys_of(QueueKind::kList) == std::vector{a.key, b.key});
  CHECK_FALSE(queues.has_key({Database{}, "aa"}));
  CHECK_FALSE(queues.has_key({Database{1}, "a"}));
  queues.wake_first(first_group, 4);
  CHECK(take_woken() == Ids{2});
}

}  // namespace
}  // namespace ringhold
