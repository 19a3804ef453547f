#include "client/text/output.h"

#include <cstdio>
#include <optional>

#include "client/text/format_json.h"
#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/json/canonical.h"
#include "common/json/layout.h"

namespace ringhold::client {

namespace {

bool gets_document(std::span<const std::string> args) {
  return !args.empty() && equals_ignore_case(args[0], "json.get");
}

// Pretty-prints the reply to JSON.GET.
std::optional<std::string> indented_document(const ReplyValue& reply) {
  if (reply.kind != ReplyValue::Kind::kBulk) return std::nullopt;
  const Result<json::Canonical> document = json::Canonical::of(reply.text);
  const json::Layout layout{"  ", "\n", " "};
  constexpr std::uint64_t kBytesMax = 256 * limits::kMiB;
  if (!document || json::laid_out_size(document->text(), layout) > kBytesMax) return std::nullopt;
  std::string text;
  json::lay_out(document->text(), layout, 0, [&](std::string_view piece) {
    text += piece == layout.newline ? std::string(piece) : escape_controls(piece);
  });
  return text + "\n";
}

}  // namespace

bool write_reply(const ReplyValue& reply, std::span<const std::string> args, OutputStyle output,
                 const Sink& sink) {
  if (output.format == OutputFormat::kTerminal && !replies_with_text(args) && !gets_document(args)) {
    return write_for_terminal(reply, output.style, sink);
  }
  constexpr std::size_t kWriteBytes = 64 * limits::kKiB;
  const std::string text = render_reply(reply, args, output);
  for (std::size_t at = 0; at < text.size(); at += kWriteBytes) {
    if (!sink(std::string_view(text).substr(at, kWriteBytes))) return false;
  }
  return true;
}

std::string render_reply(const ReplyValue& reply, std::span<const std::string> args, OutputStyle output) {
  const OutputFormat format = output.format;
  if (format == OutputFormat::kJson) return format_json(reply) + "\n";
  if (format == OutputFormat::kTerminal && gets_document(args)) {
    if (std::optional<std::string> lines = indented_document(reply)) return std::move(*lines);
  }
  if (format == OutputFormat::kRaw && !replies_with_text(args)) {
    std::string bytes = format_raw(reply, output.element_delimiter);
    bytes += output.reply_delimiter;
    return bytes;
  }
  if (replies_with_text(args)) {
    std::string text = format_raw(reply);
    // Redis's texts usually end with a newline. Add one if it is missing.
    if (!text.empty() && text.back() != '\n') text += output.reply_delimiter;
    return text;
  }
  if (format == OutputFormat::kCsv) return format_csv(reply) + "\n";
  return format_for_terminal(reply, output.style);
}

bool print(const std::string& text) {
  return std::fwrite(text.data(), 1, text.size(), stdout) == text.size() && std::fflush(stdout) == 0;
}

}  // namespace ringhold::client
