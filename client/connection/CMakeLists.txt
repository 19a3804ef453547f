# A connection that speaks RESP over TLS, for the program and for the library.
ringhold_library(rh_client_connection
  SOURCES connection.cpp tcp_connect.cpp tls_connection.cpp
  LINKS rh_resp rh_net OpenSSL::SSL fmt::fmt
  CODE cold)
