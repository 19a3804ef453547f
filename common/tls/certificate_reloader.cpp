#include "common/tls/certificate_reloader.h"

#include <fmt/format.h>

#include <string>
#include <utility>

#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/tls/certificate.h"

namespace ringhold {

CertificateReloader::CertificateReloader(World world, TlsOptions options, TlsContextPtr current, Apply apply)
    : world_(world), options_(std::move(options)), current_(std::move(current)), apply_(std::move(apply)) {
  debounce_ = world_.scheduler.make_timer([this] { reload(); });
  daily_ = world_.scheduler.make_timer([this] { warn_before_end(); });
  watch();
  warn_before_end();
}

void CertificateReloader::watch() {
  for (const std::string& path : {options_.cert_file, options_.key_file, options_.ca_file}) {
    if (path.empty()) continue;
    auto watch = world_.disk.watch_file(path, [this] { debounce_->start(limits::kFileDebounce); });
    if (watch) {
      watches_.push_back(std::move(*watch));
    } else {
      log::warn("cannot watch {}: after changing it, restart, or send a server SIGHUP ({})", path,
                watch.error().message);
    }
  }
}

void CertificateReloader::reload() {
  auto material = TlsContext::read_material(options_);
  if (material && *material == current_->material()) return;
  auto context = material ? TlsContext::make(options_, std::move(*material)) : material.error();
  if (!context) {
    log::warn("cannot load the certificates on disk, the previous ones stay in use: {}",
              context.error().message);
    return;
  }
  current_ = std::move(*context);
  log::info("certificates reloaded from {}, {} and {}; new connections use them", options_.cert_file,
            options_.key_file, options_.ca_file);
  apply_(current_);
  warn_before_end();
}

void CertificateReloader::warn_before_end() {
  daily_->start(std::chrono::hours(24));
  const std::int64_t now = world_.clock.wall_ms() / 1000;
  for (const CertificateEnd& end : ends_that_matter(current_->ends(), now)) {
    const std::int64_t left = end.at - now;
    if (left > std::chrono::seconds(limits::kCertificateWarning).count()) return;
    const std::string when = left > 0
                                 ? fmt::format("expires on {}, in {} days", date_text(end.at), left / 86400)
                                 : fmt::format("expired on {}", date_text(end.at));
    log::warn("the certificate in {} ({}) {}; how to renew it: operations.md, Certificates", end.file,
              end.subject, when);
  }
}

}  // namespace ringhold
