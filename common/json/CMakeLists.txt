# JSON documents as canonical text, and paths into them. It knows nothing of the store.
ringhold_library(rh_json
  SOURCES canonical.cpp cbor.cpp compare.cpp layout.cpp merge.cpp number.cpp path.cpp selection.cpp splices.cpp text.cpp
  LINKS rh_base
  CODE hot)
