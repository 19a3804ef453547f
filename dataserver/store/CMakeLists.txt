# The subfolders form one library. They depend on each other, and a whole build compiles them as one batch, so that the
# compiler can inline the keyspace and the allocator into the types.
ringhold_library(rh_store
  SOURCES types/string/bitmaps.cpp keyspace/change_marks.cpp keyspace/changed_keys.cpp types/list/chunked_list.cpp types/list/chunked_list_blocks.cpp
          memory/counted_heap.cpp keyspace/deadline_marks.cpp keyspace/deadline_ranges.cpp types/documents.cpp keyspace/dropped_tables.cpp
          keyspace/earlier_deadlines.cpp types/element.cpp keyspace/entry.cpp keyspace/entry_packed.cpp keyspace/entry_table.cpp
          memory/eviction_pool.cpp memory/eviction_sampler.cpp memory/evictor.cpp store_expiry.cpp
          types/hash/field_deadlines.cpp memory/free_queue.cpp types/zset/geo.cpp types/hash/hash_editor.cpp
          types/hashed_items.cpp types/hash/hashes.cpp types/string/hyperloglog.cpp types/stream/items_by_id.cpp
          keyspace/key_ages.cpp keyspace/keys_ahead.cpp types/string/large_string.cpp types/string/lcs.cpp
          types/list/list_chunk.cpp types/list/list_reader.cpp types/list/lists.cpp keyspace/lookup.cpp types/member_reader.cpp
          types/member_table.cpp types/packed.cpp types/set/packed_integers.cpp store.cpp store_listing.cpp store_observers.cpp
          store_slices.cpp keyspace/backup_walk.cpp types/zset/packed_scores.cpp types/set/repeated_members.cpp types/zset/score_range.cpp
          types/zset/score_tree.cpp types/sort.cpp types/zset/sorted_set.cpp types/set/set_algebra.cpp types/set/set_members.cpp
          types/set/sets.cpp memory/small_blocks.cpp types/stream/stream_fields.cpp types/stream/stream_group.cpp
          types/stream/stream_producers.cpp types/stream/stream_recorder.cpp types/stream/stream_references.cpp
          types/stream/stream_value.cpp types/stream/streams.cpp types/string/strings.cpp keyspace/tag_table.cpp
          keyspace/time_step.cpp keyspace/value_edits.cpp types/string/value_tag.cpp types/zset/zset_algebra.cpp
          types/zset/zset_view.cpp types/zset/zsets.cpp types/zset/geo_libm.cpp types/zset/portable_math.cpp memory/compactor.cpp
          memory/jemalloc_slabs.cpp memory/memory_reclaimer.cpp memory/relocator.cpp memory/stream_compaction.cpp
          memory/value_compaction.cpp types/string/vector_loops.cpp types/stream/stream_nodes.cpp
  LINKS rh_base rh_types rh_tenants rh_wire PkgConfig::xxhash
  CODE hot)

# For old log entries: each compiler's default, in an object of its own.
set_source_files_properties(types/zset/geo_libm.cpp PROPERTIES
  COMPILE_OPTIONS -ffp-contract=$<IF:$<CXX_COMPILER_ID:GNU>,fast,on>
  SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
