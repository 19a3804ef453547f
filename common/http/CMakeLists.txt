ringhold_library(rh_http
  SOURCES byte_range.cpp etag.cpp http_stream.cpp http_stream_request.cpp http_stream_tunnel.cpp pages.cpp plan.cpp
    reply_translator.cpp request_parser.cpp response.cpp socket_tickets.cpp url.cpp websocket.cpp
  LINKS rh_base rh_reactor rh_resp ringhold_beast fmt::fmt
  CODE cold)
