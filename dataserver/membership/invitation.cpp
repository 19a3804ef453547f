#include "dataserver/membership/invitation.h"

#include <fmt/core.h>

#include <string>
#include <utility>

namespace ringhold {

Invitation::Invitation(Node& node, const Address& invitee, Done done)
    : node_(node),
      done_(std::move(done)),
      timer_(node.world.scheduler.make_timer([this] { on_timer(); })),
      link_(node.world, PeerLinkOptions{invitee, "data server"}, node.topology,
            static_cast<PeerLinkHandler&>(*this)) {
  timer_->start(node.options.deadline);
}

void Invitation::on_link_up(PeerLink& link) {
  const std::string invitee = link.address().text();
  if (link.leadership().term == 0)
    return end(Error{fmt::format("{} is a cache: start it with --data-dir and --name", invitee)});
  if (!link.leadership().leader.empty())
    return end(Error{
        fmt::format("{} already belongs to a shard, whose leader is {}", invitee, link.leadership().leader)});
  write_message(link.output(), InviteMessage{node_.self.text()});
  link.flush();
  end({});
}

void Invitation::on_link_failed(PeerLink& link) {
  end(Error{fmt::format("{} cannot be reached: {}", link.address().text(), link.down_reason())});
}

void Invitation::on_timer() {
  end(Error{fmt::format("{} does not answer", link_.address().text())});
}

void Invitation::end(const Result<void>& outcome) {
  if (!done_) return;
  timer_->stop();
  node_.world.scheduler.defer([done = std::exchange(done_, nullptr), outcome] { done(outcome); });
}

}  // namespace ringhold
