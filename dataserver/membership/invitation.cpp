#include "dataserver/membership/invitation.h"

#include <fmt/format.h>

#include <string>
#include <utility>

namespace ringhold {

namespace {

Error why_not_reached(const PeerLink& link) {
  if (!link.has_failed()) return Error{fmt::format("{} does not answer", link.address().text())};
  return Error{fmt::format("{} cannot be reached: {}", link.address().text(), link.down_reason())};
}

}  // namespace

Invitation::Invitation(const World& world, Placement& placement, const Address& invitee,
                       std::chrono::milliseconds timeout, Done done)
    : scheduler_(world.scheduler),
      self_(placement.self()),
      done_(std::move(done)),
      timeout_timer_(world.scheduler.make_timer([this] { on_timer(); })),
      link_(world,
            {.address = invitee,
             .name = "data server",
             .accepts_other = [](const WelcomeMessage& /*server*/, bool is_alias) { return is_alias; }},
            placement.topology(), static_cast<PeerLinkHandler&>(*this)) {
  timeout_timer_->start(timeout);
}

void Invitation::on_link_up(PeerLink& link) {
  const std::string invitee = link.address().text();
  if (link.leadership().term == 0)
    return end(Error{fmt::format("{} is a cache: start it with --data-dir and --name", invitee)});
  if (!link.leadership().leader.empty())
    return end(Error{
        fmt::format("{} already belongs to a shard, whose leader is {}", invitee, link.leadership().leader)});
  write_message(link.output(), InviteMessage{self_.text()});
  link.flush();
  end({});
}

void Invitation::on_link_failed(PeerLink& link) {
  // If a server with a different name answered, the link may still find out that the address is an alias for
  // it.
  if (!link.answered_by()) end(why_not_reached(link));
}

void Invitation::on_timer() {
  end(why_not_reached(link_));
}

void Invitation::end(const Result<void>& outcome) {
  if (!done_) return;
  timeout_timer_->stop();
  scheduler_.defer([done = std::exchange(done_, nullptr), outcome] { done(outcome); });
}

}  // namespace ringhold
