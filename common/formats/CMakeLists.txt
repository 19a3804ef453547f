# Formats that Redis defines. They know nothing of the store.
ringhold_library(rh_formats
  SOURCES aof_manifest.cpp aof_reader.cpp compact_forms.cpp crc64.cpp dump_payload.cpp lzf.cpp rdb_document.cpp rdb_extensions.cpp rdb_file.cpp rdb_input.cpp rdb_stream.cpp
          rdb_stream_nodes.cpp rdb_stream_writer.cpp rdb_value.cpp rdb_writer.cpp
  LINKS rh_base rh_command rh_json rh_resp
  CODE hot)
