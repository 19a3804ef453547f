#include "common/base/metrics_writer.h"

#include <fmt/format.h>

#include <array>
#include <charconv>
#include <cmath>

#include "common/base/utf8.h"

namespace ringhold {

namespace {

// Inside quotes: the three characters that the format escapes. Prometheus rejects a whole page that is not
// UTF-8, so a malformed byte becomes U+FFFD.
void append_escaped(std::string& out, std::string_view text) {
  while (!text.empty()) {
    const std::size_t size = utf8_sequence_length(text);
    if (text.front() == '\\' || text.front() == '"') out += '\\';
    if (text.front() == '\n') {
      out += "\\n";
    } else {
      out += size == 0 ? std::string_view("\xef\xbf\xbd") : text.substr(0, size);
    }
    text.remove_prefix(size == 0 ? 1 : size);
  }
}

// Without the braces.
void append_labels(std::string& out, MetricsWriter::Labels labels) {
  std::string_view separator;
  for (const auto& [name, text] : labels) {
    out.append(std::exchange(separator, ",")).append(name).append("=\"");
    append_escaped(out, text);
    out += '"';
  }
}

// Ends a line.
void append_value(std::string& out, double value) {
  // Counts are exact up to 2^53, and written without an exponent.
  const bool is_whole = value == std::floor(value) && std::abs(value) < 9e15;
  if (!is_whole) {
    out += fmt::format(" {}\n", value);
    return;
  }
  std::array<char, 24> text{' '};
  char* end = std::to_chars(&text[1], &text.back(), static_cast<std::int64_t>(value)).ptr;
  *end++ = '\n';
  out.append(text.data(), static_cast<std::size_t>(end - text.data()));
}

// The last label of each bucket: its upper bound in seconds.
std::array<std::string, LatencyBuckets{}.size()> make_bounds() {
  std::array<std::string, LatencyBuckets{}.size()> bounds;
  for (std::size_t i = 0; i < bounds.size(); ++i) {
    bounds[i] = fmt::format("le=\"{}\"}}", std::ldexp(1e-6, static_cast<int>(i)));
  }
  bounds.back() = "le=\"+Inf\"}";
  return bounds;
}

}  // namespace

MetricsWriter& MetricsWriter::family(std::string_view name, Kind kind, std::string_view help) {
  const std::string_view type = kind == Kind::kCounter ? "counter"
                                : kind == Kind::kGauge ? "gauge"
                                                       : "histogram";
  name_ = name;
  text_.append("# HELP ").append(name).append(" ").append(help);
  text_.append("\n# TYPE ").append(name).append(" ").append(type).append("\n");
  return *this;
}

MetricsWriter& MetricsWriter::sample(Labels labels, double value) {
  line("", labels, value);
  return *this;
}

MetricsWriter& MetricsWriter::histogram(Labels labels, const LatencyHistogram& latency) {
  static const auto bounds = make_bounds();
  // Buckets are most of a page, and their lines begin alike.
  std::string start = name_ + "_bucket{";
  append_labels(start, labels);
  if (labels.size() > 0) start += ',';
  std::uint64_t count = 0;
  for (std::size_t i = 0; i < latency.buckets.size(); ++i) {
    count += latency.buckets[i];
    text_.append(start).append(bounds[i]);
    append_value(text_, static_cast<double>(count));
  }
  line("_sum", labels, static_cast<double>(latency.usec) / 1e6);
  line("_count", labels, static_cast<double>(count));
  return *this;
}

void MetricsWriter::line(std::string_view suffix, Labels labels, double value) {
  text_.append(name_).append(suffix);
  if (labels.size() > 0) {
    text_ += '{';
    append_labels(text_, labels);
    text_ += '}';
  }
  append_value(text_, value);
}

}  // namespace ringhold
