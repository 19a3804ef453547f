# What `ringhold tunnel` and `ringhold dashboard` let through to the server. Pure: bytes in, bytes out.
ringhold_library(rh_client_gates
  SOURCES browser_gate.cpp gate.cpp password_gate.cpp
  LINKS rh_client_connection rh_http rh_resp OpenSSL::Crypto fmt::fmt
  CODE cold)
