ringhold_library(rh_tls
  SOURCES
    alpn.cpp certificate.cpp certificate_ends.cpp certificate_files.cpp certificate_flaws.cpp certificate_reloader.cpp
    own_chain.cpp pem_text.cpp ticket_cache.cpp tls_context.cpp tls_error.cpp tls_session.cpp trust_check.cpp
  LINKS rh_disk OpenSSL::SSL OpenSSL::Crypto)
