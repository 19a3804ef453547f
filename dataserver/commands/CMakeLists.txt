# The commands on keys: arguments and replies. What they mean stands in dataserver/store.
ringhold_library(rh_commands
  SOURCES arguments.cpp bitfield.cpp bitmaps.cpp command_cost.cpp command_events.cpp command_room.cpp command_writes.cpp dump.cpp dump_streams.cpp expiry.cpp function_libraries.cpp functions.cpp geo.cpp geo_search.cpp handler.cpp hash_expiry.cpp hash_listing.cpp hashes.cpp increx.cpp json_command.cpp json_edits.cpp json_get.cpp json_reads.cpp json_set.cpp keys.cpp keyspace.cpp large_replies.cpp lcs.cpp list_moves.cpp list_replies.cpp lists.cpp lpos.cpp marked_reads.cpp memory_bound.cpp nested_command.cpp object.cpp own_limits.cpp random_arguments.cpp rest.cpp scan_replies.cpp scripting.cpp set_algebra.cpp set_picks.cpp sets.cpp sort.cpp stream_arguments.cpp stream_groups.cpp stream_idempotence.cpp stream_info.cpp stream_pending.cpp stream_reads.cpp streams.cpp
          string_parts.cpp string_replies.cpp strings.cpp transactions.cpp waiting.cpp hyperloglog.cpp zset_algebra.cpp zset_arguments.cpp
          function_index.cpp stream_releases.cpp stream_removals.cpp zset_ranges.cpp zset_takes.cpp zsets.cpp
  LINKS rh_store rh_resp rh_reactor rh_command rh_wire rh_formats rh_json
  CODE hot)
