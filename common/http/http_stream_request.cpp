// From an HTTP request to the command that HttpStream gives its session.
#include <fmt/format.h>

#include <utility>

#include "common/base/json_text.h"
#include "common/base/text.h"
#include "common/http/http_stream.h"
#include "common/http/response.h"
#include "common/http/socket_tickets.h"
#include "common/resp/error_kinds.h"
#include "common/resp/reply_writer.h"

namespace ringhold {

namespace {

// In front of a body that comes in chunks: for the words of its command, unless the key is long.
constexpr std::size_t kRoomForCommand = 512;

void append_command(ByteBuffer& out, const std::vector<std::string>& words, std::size_t later_words = 0) {
  ReplyWriter writer(out, RespVersion::k2);
  writer.array(words.size() + later_words);
  for (const std::string& word : words) writer.bulk(word);
}

// "Basic BASE64(user:password)" as AUTH's arguments.
std::optional<std::vector<std::string>> auth_command(std::string_view authorization) {
  constexpr std::string_view kScheme = "Basic ";
  if (!equals_ignore_case(authorization.substr(0, kScheme.size()), kScheme)) return std::nullopt;
  const auto plain = base64_decoded(authorization.substr(kScheme.size()));
  const std::size_t colon = plain ? plain->find(':') : std::string::npos;
  if (colon == std::string::npos) return std::nullopt;
  if (plain->size() > limits::kUnauthenticatedBulkBytesMax) return std::nullopt;
  const std::string user = plain->substr(0, colon);
  return std::vector<std::string>{"AUTH", user.empty() ? "default" : user, plain->substr(colon + 1)};
}

}  // namespace

void HttpStream::take_head() {
  const HttpRequest& request = parser_.request();
  plan_ = plan_request(request, options_.pages);
  const bool is_refused = !plan_.is_command && plan_.answer.status >= 400;
  if (is_refused || !plan_.needs_role) return carry_out();
  if (const auto refused = authenticate()) return refuse_and_skip(*refused);
  if (state_ != State::kPreparing) carry_out();
}

// The client may do what it asks for.
void HttpStream::carry_out() {
  if (plan_.database && plan_.database != database_) return select(*plan_.database);
  if (plan_.answer.status == kSwitchingProtocols) return begin_tunnel();
  if (plan_.issues_ticket)
    plan_.answer.body = options_.pages.tickets->issue({peer().key_hash, authorization_}, world_.rng,
                                                      world_.clock.turn_time());
  if (!plan_.is_command) return refuse_and_skip(plan_.answer);
  const std::size_t bytes_max = plan_.takes_body ? options_.body_bytes_max : limits::kHttpSkippedBytesMax;
  const std::uint64_t announced = parser_.request().content_length.value_or(0);
  if (announced > bytes_max) {
    return refuse_and_skip(
        refusal(413, fmt::format("the body has {} bytes; the limit is {}", announced, bytes_max)));
  }
  parser_.set_body_bytes_max(bytes_max);
  begin_body();
}

void HttpStream::select(std::uint8_t database) {
  append_command(input(), {"SELECT", std::to_string(database)});
  selecting_ = database;
  state_ = State::kPreparing;
  give_to_session();
}

// The answer goes out first; a short body behind the request is read to its end, a long one, or one of
// unknown length, ends the connection.
void HttpStream::refuse_and_skip(const HttpAnswer& what) {
  const HttpRequest& request = parser_.request();
  const bool has_long_body = request.chunked ||
                             request.content_length.value_or(0) > limits::kHttpSkippedBytesMax ||
                             (request.has("expect") && request.content_length.value_or(0) > 0);
  write_answer(outer_->output(), what, context(has_long_body || wants_close()));
  state_ = has_long_body ? State::kEnd : State::kSkipping;
}

// The answer, if this client may not go on.
std::optional<HttpAnswer> HttpStream::authenticate() {
  std::optional<std::string> redeemed;
  if (!plan_.ticket.empty() && options_.pages.tickets != nullptr)
    redeemed = options_.pages.tickets->redeem(plan_.ticket, peer().key_hash, world_.clock.turn_time());
  if (!redeemed && plan_.needs_ticket)
    return refusal(403, "the ticket was used, has expired, or is for another proxy or certificate");
  asked_ = redeemed.value_or(parser_.request().field("authorization"));
  if (asked_ != authorization_ || is_login_stale_) {
    auto command = asked_.empty() ? std::vector<std::string>{"RESET"} : auth_command(asked_);
    if (!command)
      return refusal(401,
                     "the Authorization header must be Basic, with user:password, and at most 16 KB long");
    is_login_stale_ = false;
    append_command(input(), *command);
    state_ = State::kPreparing;
    give_to_session();
    return std::nullopt;
  }
  return refusal_if_unauthenticated();
}

std::optional<HttpAnswer> HttpStream::refusal_if_unauthenticated() const {
  if (peer().role != Role::kNone || !authorization_.empty()) return std::nullopt;
  return refusal(401, "authenticate: with a client certificate, or a user and password (Basic)");
}

bool HttpStream::translate_preparation() {
  const std::string_view reply = output().view();
  const std::size_t end = reply.find("\r\n");
  if (end == std::string_view::npos) return false;
  const bool is_refused = reply.starts_with('-');
  const std::string text(reply.substr(1, end - 1));
  output().consume(end + 2);
  const std::optional<std::uint8_t> selected = std::exchange(selecting_, std::nullopt);
  if (is_refused) {
    const ErrorKind kind = kind_of_error(text);
    const int status = code_of_error(text) == "NOPERM"                    ? 403
                       : kind == ErrorKind::kNoSuchDatabase               ? 400
                       : selected || kind == ErrorKind::kShardUnavailable ? 503
                                                                          : 401;
    if (!selected) is_login_stale_ = true;
    refuse_and_skip(refusal(status, text));
    return true;
  }
  if (selected) {
    database_ = selected;
    carry_out();
    return true;
  }
  authorization_ = asked_;
  if (database_ != 0) database_.reset();  // the user's tenant may lack it
  if (asked_.empty()) database_ = 0;      // after RESET
  const auto refused = refusal_if_unauthenticated();
  refused ? refuse_and_skip(*refused) : carry_out();
  return true;
}

void HttpStream::begin_body() {
  const HttpRequest& request = parser_.request();
  state_ = State::kBody;
  const bool has_body = request.chunked || request.content_length.value_or(0) > 0;
  if (has_body && request.minor_version > 0 && request.has("expect")) {
    outer_->output().append("HTTP/1.1 100 Continue\r\n\r\n");
  }
  if (!plan_.takes_body) return;
  if (request.chunked) {
    chunks_.prepare(kRoomForCommand);
    chunks_.commit(kRoomForCommand);
  } else {
    begin_command(input(), request.content_length.value_or(0));
  }
}

void HttpStream::take_body(std::string_view piece) {
  if (state_ != State::kBody || !plan_.takes_body) return;
  (parser_.request().chunked ? chunks_ : input()).append(piece);
}

// The command but for its last words, up to where the bytes of the body begin.
void HttpStream::begin_command(ByteBuffer& out, std::uint64_t body_bytes) const {
  append_command(out, plan_.before, 1 + plan_.after.size());
  ReplyWriter(out, RespVersion::k2).bulk_head(body_bytes);
}

// A body that has come in chunks becomes the session's input as it is: its command is written in front of it,
// into the room that was left there.
void HttpStream::take_chunks() {
  ByteBuffer head;
  begin_command(head, chunked_bytes());
  if (head.size() > kRoomForCommand || !input().empty()) {
    input().append(head.view());
    input().append(chunks_.view().substr(kRoomForCommand));
    chunks_ = ByteBuffer();
    return;
  }
  chunks_.consume(kRoomForCommand - head.size());
  head.view().copy(chunks_.data_at(0), head.size());
  input() = std::exchange(chunks_, ByteBuffer());
}

std::size_t HttpStream::chunked_bytes() const {
  return chunks_.size() - kRoomForCommand;
}

// Only now is it known that they are not the whole value, as Content-Range had said.
void HttpStream::refuse_chunks() {
  chunks_ = ByteBuffer();
  write_answer(outer_->output(), refusal(400, kPartRefused), context(wants_close()));
  finish_response();
}

void HttpStream::finish_request() {
  if (state_ == State::kSkipping) return finish_response();
  state_ = State::kReplying;
  if (!plan_.takes_body) {
    append_command(input(), plan_.before);
  } else {
    if (parser_.request().chunked) {
      if (plan_.whole_bytes.value_or(chunked_bytes()) != chunked_bytes()) return refuse_chunks();
      take_chunks();
    }
    input().append("\r\n");
    for (const std::string& word : plan_.after) ReplyWriter(input(), RespVersion::k2).bulk(word);
  }
  translator_.begin(plan_.form, context(wants_close()));
  give_to_session();
}

}  // namespace ringhold
