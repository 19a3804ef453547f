#include "client/gates/password_gate.h"

#include <vector>

#include "common/base/text.h"
#include "common/resp/reply_writer.h"

namespace ringhold::client {

namespace {

// Returns the words "AUTH [user] password" within an AUTH or HELLO command, or an empty span.
RequestParser::Arguments login_within(RequestParser::Arguments words) {
  if (equals_ignore_case(words[0], "auth") && (words.size() == 2 || words.size() == 3)) return words;
  if (!equals_ignore_case(words[0], "hello")) return {};
  for (std::size_t at = 2; at + 2 < words.size(); at += 2) {  // SETNAME and its value may come first.
    if (equals_ignore_case(words[at], "auth")) return words.subspan(at, 3);
  }
  return {};
}

}  // namespace

Result<void> PasswordGate::filter(GateBuffers& buffers) {
  while (!buffers.from_program.empty() && identity_ != Identity::kLoggedOut) {
    const RequestParser::Status status = parser_.next(buffers.from_program.view());
    if (status == RequestParser::Status::kNeedMore) break;
    if (status == RequestParser::Status::kError) return refuse_malformed(buffers);
    if (const Words words = parser_.args(); !words.empty())
      has_admitted() ? forward(words, buffers) : authenticate(words, buffers);
    buffers.from_program.consume(parser_.consumed());
  }
  return {};
}

bool PasswordGate::is_secret(Words login) const {
  if (login.empty()) return false;
  const bool is_default_user = login.size() == 2 || login[1].empty() || login[1] == "default";
  return is_default_user && matches_secret(login.back(), secret_);
}

void PasswordGate::authenticate(Words words, GateBuffers& buffers) {
  const Words login = login_within(words);
  if (!is_secret(login)) {
    return ReplyWriter(buffers.to_program, RespVersion::k2)
        .error(login.empty() ? "NOAUTH Authentication required. This tunnel's password is in REDIS_URL."
                             : "WRONGPASS this tunnel takes only the user and password in REDIS_URL");
  }
  if (login.size() == words.size()) {
    greeting_ = "+OK\r\n";
  } else {
    replace_login(words, login, buffers.to_server);
  }
  admit();
  parser_.set_limits({});
}

void PasswordGate::forward(Words words, GateBuffers& buffers) {
  const Words login = login_within(words);
  // If the tunnel has no credentials, it cannot undo a login that the program has made with its own password.
  // The command is then forwarded to the server unchanged.
  if (is_secret(login) && (credentials_ || identity_ == Identity::kTunnel)) {
    replace_login(words, login, buffers.to_server);
    identity_ = Identity::kTunnel;
    return;
  }
  if (words.size() == 1 && equals_ignore_case(words[0], "reset")) {
    identity_ = credentials_ ? Identity::kLoggedOut : Identity::kTunnel;
  } else if (!login.empty()) {
    identity_ = Identity::kProgram;
  }
  buffers.to_server.append(buffers.from_program.view().substr(0, parser_.consumed()));
}

void PasswordGate::replace_login(Words words, Words login, ByteBuffer& out) const {
  std::vector<std::string_view> command(words.data(), login.data());
  if (credentials_) command.insert(command.end(), {"AUTH", credentials_->user, credentials_->password});
  command.insert(command.end(), login.data() + login.size(), words.data() + words.size());
  if (command.empty()) command = {"CLIENT", "CAPA", "tunnel"};  // This command replies OK, and has no effect.
  ReplyWriter writer(out, RespVersion::k2);
  writer.array(command.size());
  for (const std::string_view word : command) writer.bulk(word);
}

// Handles input that is not valid RESP. If the program has already logged in, the input is forwarded. The
// server then finds the same error, and reports it after its earlier replies.
Error PasswordGate::refuse_malformed(GateBuffers& buffers) const {
  if (!has_admitted()) {
    ReplyWriter(buffers.to_program, RespVersion::k2).error(parser_.error());
  } else {
    forward_all(buffers);
  }
  return Error{"closed a connection that did not send valid RESP"};
}

}  // namespace ringhold::client
