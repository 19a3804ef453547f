// Plans how to handle an HTTP request: by an answer, or by a command whose reply becomes the answer. Pure.
// docs/rest.md describes the interface.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/http/request_parser.h"

namespace ringhold {

// Probes also answer OPTIONS, whose answer lists the methods.
inline constexpr const char* kProbeMethodsField = "Allow: GET, HEAD, OPTIONS\r\n";

class SocketTickets;

// How to convert a command's reply to a response.
enum class ReplyForm : std::uint8_t {
  kRead,      // REST GET: [type, tag, milliseconds left, value]; without the value: not modified. With RANGE:
              // [..., size, offset, part], or [..., size, null]: the value has no such part
  kLook,      // REST HEAD: the same with the size in place of the value
  kWrite,     // REST PUT: [created, tag]
  kDelete,    // REST DELETE: 1, or 0: there was none
  kMetrics,   // METRICS: a text
  kJson,      // CLUSTER STATUS: a JSON document
  kReady,     // READY: a text, or an error: not ready
  kText,      // CLIENT LIST: a text
  kAnything,  // SLOWLOG GET, RANDOMKEY, ...: numbers, texts and lists of them as JSON
};

struct HttpAnswer {
  int status = 200;
  std::string_view content_type = "text/plain; charset=utf-8";
  std::string body;
  std::string more;  // further header lines, each with its CRLF
};

struct HttpPlan {
  bool is_command = false;
  HttpAnswer answer;  // used if there is no command
  // The command: `before`, then the request's body if `takes_body`, then `after`.
  std::vector<std::string> before;
  std::vector<std::string> after;
  bool takes_body = false;
  std::optional<std::uint64_t> whole_bytes;  // the body's length according to Content-Range
  ReplyForm form = ReplyForm::kRead;
  std::optional<std::uint8_t> database;  // the command's database; nullopt if it has no keys
  bool needs_role = true;                // false: also allowed without authentication
  bool issues_ticket = false;            // the answer's body is a new ticket
  std::string ticket;         // from /resp?ticket=; if it is valid, it replaces the Authorization header
  bool needs_ticket = false;  // refuse the request unless the ticket is valid
};

// The error for a PUT whose body is only a part of the value.
inline constexpr std::string_view kPartRefused =
    "Content-Range: a value is written as a whole: send all of it, or use SETRANGE or APPEND over RESP";

// The pages that a process has in itself. Their texts are in static memory.
struct HttpPages {
  // Returns a file by its name, as "keys/list.js" or "metrics.md"; empty: there is none.
  using Files = std::string_view (*)(std::string_view name);
  Files dashboard_file = nullptr;  // null: "/" is a list of the paths
  Files manual_file = nullptr;
  // For --health-addr: there is nothing but health and metrics, and anybody may ask for these.
  bool is_health_only = false;
  SocketTickets* tickets = nullptr;  // null: there is no /ticket
};

// A plan with an answer of 400 and above refuses the request. After an answer of 101, the connection carries
// RESP in a WebSocket.
HttpPlan plan_request(const HttpRequest& request, const HttpPages& pages);

// An error answer: one line of text.
HttpAnswer refusal(int status, std::string_view what);

}  // namespace ringhold
