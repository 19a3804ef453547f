// Reconciler: decides what a proxy does to make the cluster match servers.json. README.md follows an edit
// from the file to the shards.
//
// A pure function: step(now, event) → what to do next, and why. Links, files and timers belong to its caller,
// proxy/control.h.
//
// When the file is read at start-up:
// - If there is no topology anywhere, the cluster is created, once every listed server has said that it knows
//   no topology.
// - If a topology is known, it stays in force, unless the file has a higher revision. A difference is
//   reported, and is applied only when the file is saved again.
// - If servers come back that remember a topology, the newest topology is adopted. That happens once every
//   server of the file and of that topology has answered, or after limits::kRecallPatience.
//
// When the file changes later, that is an edit. It is sent to the authority as a compare-and-set against the
// current topology, until it is applied or refused. It is also refused if it would undo an edit that the file
// has missed (file_basis.h).
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/control/file_basis.h"
#include "cluster/control/servers.h"

namespace ringhold::control {

// --- what happens ---

// Where the content of a servers.json comes from.
enum class Origin : std::uint8_t {
  kSaved,      // somebody has saved the file
  kStart,      // the file had it when the proxy started
  kConfirmed,  // the file was saved unchanged, or by CLUSTER APPLY
  kCommand,    // CLUSTER ADD or the like has edited the file
  kGiven,      // CLUSTER APPLY has brought a revision that cannot be saved; the file is unchanged
  kRenewed,    // the proxy has saved file_with_new_epoch()
};
struct FileRead {
  ServersFile file;
  Origin origin = Origin::kSaved;
};
// servers.json has changed while the proxy was saving `file`, the result of file_with_new_epoch(). The next
// event reports the new content, which is either `file` or what an editor has saved in the meantime.
struct EpochRenewed {
  ServersFile file;
};
struct FileBroken {
  std::string why;
};
// The proxy has adopted a newer topology. Send a Tick afterwards: this event itself asks for nothing.
struct TopologyTaken {
  TopologyPtr topology;
};
// A server's link or its reports have changed. Ignored for servers that servers() does not list.
struct ServerSaid {
  Address address;
  ServerFacts facts;
};
struct EditAnswered {
  EditResultMessage result;
};
// A client has sent CLUSTER PAUSE, RESUME or FORGET. If the output has no request, it has a refusal.
struct ChangeAsked {
  EditMessage::Pace pace = EditMessage::Pace::kAsBefore;
  std::string forgotten;
};
struct Tick {};
using Event = std::variant<FileRead, EpochRenewed, FileBroken, TopologyTaken, ServerSaid, EditAnswered,
                           ChangeAsked, Tick>;

// --- what to do ---

// "If the topology is still `expected`, make it say this."
struct EditRequest {
  std::uint64_t number = 0;
  Address to;
  TopologyVersion expected;  // none: create the cluster
  bool takeover = false;     // the receiver replaces a dead authority
  std::vector<ShardSpec> specs;
  std::vector<ShardFounder> founders;
  EditAsk ask = EditAsk::kEdit;
  std::vector<std::string> caches = {};  // of kMovingEdit, as in EditMessage
  ChangeAsked change = {};               // likewise
  bool know_databases = false;           // likewise
  std::optional<std::uint64_t> revision = {};
  std::vector<std::string> absent_caches = {};  // of kMovingEdit, as in EditMessage
};

struct Output {
  bool servers_changed = false;      // servers() has changed
  bool file_status_changed = false;  // behind(), update_of_file() or stored_basis() may have changed
  std::optional<EditRequest> request;
  std::string refusal;                              // of ChangeAsked
  TopologyPtr take_up;                              // adopt this one, which servers have restored
  std::optional<MonoTime::duration> look_again_in;  // Tick then, if not before
  // A line for the log. pending() has the same text while it applies.
  struct Remark {
    std::string text;
    bool is_error = false;
  };
  std::vector<Remark> remarks;
};

// A change of servers.json that is not applied, as `ringhold status` shows it.
struct Pending {
  std::string error;  // why it was refused; empty: it is being applied
  std::string note;   // what it is waiting for, or what to do
  bool operator==(const Pending&) const = default;
};

class Reconciler {
 public:
  // `rng` draws the ids of new shards. `stored_basis`: what stored_basis() was in the proxy's last life.
  explicit Reconciler(Rng& rng, std::string stored_basis = {})
      : rng_(rng), stored_basis_(std::move(stored_basis)) {}

  Output step(MonoTime now, const Event& event);

  // All servers that the file or the topology lists, with what is known about each. The caller keeps a link
  // to every one of them.
  const Servers& servers() const { return servers_; }
  // Nullopt if the topology matches the file.
  const std::optional<Pending>& pending() const { return pending_; }
  // Whether the last content that was read has been neither applied nor refused yet.
  bool has_unsettled_edit() const { return wanted_.has_value(); }
  // Whether the request is still waiting for its answer.
  bool awaits(std::uint64_t request) const { return under_way_ && under_way_->request.number == request; }
  // The topology that an edit would produce, or why it is not possible. Precondition: there is a running
  // topology.
  Result<Topology> preview(const ServersFile& file) const;

  // The file and the running topology: reconciler_file.cpp.
  // What the file lacks of others' edits, as a sentence; empty if it is not behind.
  std::string behind() const;
  // The new content for a file that is behind and has no edit of its own; else nullopt.
  std::optional<ServersFile> update_of_file() const;
  // The file with the epoch that its own edit has produced, once that edit is applied; else nullopt. This
  // tells the file from every copy that was made before the edit.
  std::optional<ServersFile> file_with_new_epoch() const;
  // The running topology as a file. Precondition, also of the next: there is one.
  ServersFile running_file() const;
  // What CLUSTER ADD and the like change: the edit that is waiting, or else the running topology.
  ServersFile file_to_edit() const;
  // An error if saving their result would drop somebody's edit.
  Result<void> check_replacing(const ServersFile& next) const;
  // To be kept for the next start; empty if nothing is known.
  std::string stored_basis() const { return basis_.encode(); }

 private:
  struct UnderWay {
    EditRequest request;
    bool superseded = false;  // the file has changed since, or the request does not come from the file
  };

  void on(const FileRead& event);
  void on(const EpochRenewed& event);
  void on(const FileBroken& event);
  void on(const TopologyTaken& event);
  void on(const ServerSaid& event);
  void on(const EditAnswered& event);
  void on(const ChangeAsked& event);
  void on(const Tick& /*event*/) { pursue(); }

  // Updates servers_ to those that are listed.
  void list_servers();
  const ServerFacts& server(const Address& address) const { return servers_.at(address); }
  TopologyVersion version() const { return topology_ == nullptr ? TopologyVersion{} : topology_->version; }
  void on_leader();
  void on_remembered(const TopologyPtr& remembered);
  // Takes the next step towards the file's content, if that is possible now.
  void pursue();

  // How a cluster begins, or begins again: reconciler_founding.cpp. Without a running topology: adopts the
  // newest one that servers have restored. False if there is none.
  bool recall();
  // The listed server that has restored the newest topology of that cluster, or null.
  const Servers::value_type* holder_of_newest(const Id128& cluster) const;
  void pursue_founding();
  // Why the cluster cannot be created from this list of servers; empty if it can.
  std::string why_not_founded() const;
  // Names the founders of new shards if the authority does not.
  bool pursue_founders();

  // Whether the wanted content is an edit that may be applied; if not, it is settled: reconciler_file.cpp.
  bool is_wanted_an_edit();
  bool is_only_behind(const ServersFile& file) const;
  void settle_difference_at_start();
  void begin_basis();
  void tell_basis_of_wanted();
  // In the long form; nullopt if the file is broken, or no topology is known.
  std::optional<ServersFile> resolved_file() const;

  // Edits: reconciler_edits.cpp. Converts the wanted edit to the long form, with the names of the running
  // topology; refuses it if that is not possible.
  bool resolve_wanted();
  bool differs_from_topology(const ServersFile& file) const;
  void pursue_edit();
  // The server that decides the wanted edit: the authority's leader, or its cache at a new address.
  const Address& decider_of_wanted() const;
  void wait_for_authority(const Shard& authority, const Address& asked);
  // Whether to wait for a server that the edit adds to identify itself.
  bool is_newcomer_awaited();
  // What the authority needs to know about servers for an edit to `next`.
  ShardNews news(const std::vector<ShardSpec>& next) const;
  // Whether the edit was refused because durable keys cannot move to a cache.
  bool is_stopped_by_keys();
  // Whether the edit has to wait, or was refused, because nobody could serve a shard's keys after it.
  bool would_strand_keys();
  // Whether the file has databases or a revision, and some server does not support that yet.
  bool is_ahead_of_servers();
  // Has the whole databases assigned to shards once all servers support them.
  bool pursue_databases();
  void on_conflict(const std::string& message, TopologyVersion expected);
  void forget_authority(const ChangeAsked& change);

  void request(const Address& to, TopologyVersion expected, const std::vector<ShardSpec>& specs,
               bool takeover, EditAsk ask);
  void request_wanted(const Address& to, TopologyVersion expected);
  // The request's answer was lost: the edit may have been made, or may still be made.
  void lose_request();
  // Whether the running topology is the result of a request whose answer was lost.
  bool is_lost_request_made() const;
  // The same, for a request that a later change of the file had revoked.
  bool is_taken_back_request_made() const;

  void settle(std::string error);
  void wait_for(std::string note);
  void look_again_in(MonoTime::duration time) { out_.look_again_in = time; }

  Rng& rng_;
  MonoTime now_{};
  Output out_;
  Servers servers_;
  TopologyPtr topology_;                   // the running one; null: none
  std::optional<FileRead> file_;           // its content; nullopt: it is invalid or missing
  std::optional<FileRead> wanted_;         // an edit, or the first list of a cluster, that is not settled yet
  std::optional<ServersFile> first_file_;  // its content at the start, until there is a topology
  std::string stored_basis_;               // likewise
  FileBasis basis_;
  std::optional<UnderWay> under_way_;
  std::vector<EditRequest> lost_;  // recent requests for one topology whose answers were lost
  TopologyVersion agreed_;         // the last topology that matched the present file; none: there was none
  MonoTime led_since_{};           // when a server last reported a new leadership
  MonoTime authority_led_at_{};    // when the authority last had a leader, or the first topology came
  TopologyPtr recalled_;           // the newest that servers have restored; null once a topology is in use
  MonoTime recalled_at_{};         // when the first server showed it
  std::optional<MonoTime> names_founders_at_;  // nullopt: no shard needs a founder
  std::optional<MonoTime> asked_for_databases_at_;
  std::uint64_t next_request_ = 1;
  std::optional<Pending> pending_;
  std::string awaited_;  // what the wanted edit waits for, as last reported
};

}  // namespace ringhold::control
