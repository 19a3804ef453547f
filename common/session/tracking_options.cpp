#include "common/session/tracking_options.h"

#include <fmt/format.h>

#include "common/base/text.h"
#include "common/tracking/limits.h"

namespace ringhold {

namespace {

Result<TrackingOptions> parse_tracking(Args args, std::vector<std::string_view>& prefixes) {
  TrackingOptions options{.is_on = equals_ignore_case(args[2], "on")};
  for (std::size_t i = 3; i < args.size(); ++i) {
    const auto is = [word = args[i]](std::string_view name) { return equals_ignore_case(word, name); };
    if (is("redirect") && i + 1 < args.size()) {
      if (options.redirect != 0) return Error{"ERR A client can only redirect to a single other client"};
      const auto id = parse_int64(args[++i]);
      if (!id) return Error{"ERR value is not an integer or out of range"};
      if (*id < 1) return Error{kNoRedirectTarget};
      options.redirect = static_cast<std::uint64_t>(*id);
    } else if (is("prefix") && i + 1 < args.size()) {
      prefixes.push_back(args[++i]);
    } else if (is("optin") || is("optout")) {
      (is("optin") ? options.opts_in : options.opts_out) = true;
    } else if (is("bcast") || is("noloop")) {
      (is("bcast") ? options.broadcasts : options.no_loop) = true;
    } else {
      return Error{"ERR syntax error"};
    }
  }
  if (!options.is_on && !equals_ignore_case(args[2], "off")) return Error{"ERR syntax error"};
  return options;
}

Result<void> check_prefixes(const TrackingOptions& present, Args added) {
  if (present.prefixes.size() + added.size() > limits::kTrackingPrefixesMax)
    return Error{fmt::format("ERR a client can track at most {} prefixes", limits::kTrackingPrefixesMax)};
  for (std::size_t i = 0; i < added.size(); ++i) {
    const auto check = [prefix = added[i]](const auto& others, std::string_view which) -> Result<void> {
      for (const std::string_view other : others) {
        if (!prefix.starts_with(other) && !other.starts_with(prefix)) continue;
        return Error{fmt::format(
            "ERR Prefix '{}' overlaps with {} prefix '{}'. Prefixes for a single client must not overlap.",
            printable(prefix), which, printable(other))};
      }
      return {};
    };
    if (Result<void> apart = check(present.prefixes, "an existing"); !apart) return apart;
    if (Result<void> apart = check(added.subspan(i + 1), "another provided"); !apart) return apart;
  }
  return {};
}

Error cannot_switch(std::string_view what) {
  return {
      fmt::format("ERR You can't switch {} before disabling tracking for this client, and then re-enabling "
                  "it with a different mode.",
                  what)};
}

}  // namespace

Result<TrackingOptions> TrackingOptions::after(Args command) const {
  std::vector<std::string_view> added;
  Result<TrackingOptions> next = parse_tracking(command, added);
  if (!next) return next;
  if (!next->is_on) return TrackingOptions();
  if (!next->broadcasts && !added.empty())
    return Error{"ERR PREFIX option requires BCAST mode to be enabled"};
  if (is_on && broadcasts != next->broadcasts) return cannot_switch("BCAST mode on/off");
  if (next->broadcasts && (next->opts_in || next->opts_out))
    return Error{"ERR OPTIN and OPTOUT are not compatible with BCAST"};
  if (next->opts_in && next->opts_out) return Error{"ERR You can't specify both OPTIN mode and OPTOUT mode"};
  if ((next->opts_in && opts_out) || (next->opts_out && opts_in)) return cannot_switch("OPTIN/OPTOUT mode");
  if (const Result<void> good = check_prefixes(*this, added); !good) return good.error();
  if (next->broadcasts && added.empty()) added.emplace_back();
  next->prefixes = prefixes;
  for (const std::string_view prefix : added) next->prefixes.emplace(prefix);
  return next;
}

}  // namespace ringhold
