ringhold_library(rh_store
  SOURCES bitmaps.cpp changed_keys.cpp chunked_list.cpp chunked_list_blocks.cpp counted_heap.cpp deadline_ranges.cpp documents.cpp dropped_tables.cpp earlier_deadlines.cpp element.cpp entry.cpp entry_packed.cpp entry_table.cpp eviction_pool.cpp eviction_sampler.cpp store_eviction.cpp store_expiry.cpp field_deadlines.cpp free_queue.cpp geo.cpp hash_editor.cpp hashed_items.cpp hashes.cpp hyperloglog.cpp items_by_id.cpp key_ages.cpp keys_ahead.cpp large_string.cpp lcs.cpp list_chunk.cpp list_reader.cpp lists.cpp lookup.cpp member_reader.cpp member_table.cpp packed.cpp packed_integers.cpp store.cpp store_listing.cpp store_observers.cpp store_slices.cpp
          packed_scores.cpp repeated_members.cpp score_range.cpp score_tree.cpp sort.cpp sorted_set.cpp set_algebra.cpp set_members.cpp sets.cpp small_blocks.cpp stream_fields.cpp stream_group.cpp stream_producers.cpp stream_recorder.cpp stream_references.cpp stream_value.cpp streams.cpp strings.cpp tag_table.cpp time_step.cpp value_edits.cpp value_tag.cpp zset_algebra.cpp zset_view.cpp zsets.cpp geo_libm.cpp portable_math.cpp
          compactor.cpp jemalloc_slabs.cpp memory_reclaimer.cpp relocator.cpp stream_compaction.cpp value_compaction.cpp vector_loops.cpp
  LINKS rh_base rh_wire PkgConfig::xxhash
  CODE hot)

# For old log entries: each compiler's default, in an object of its own.
set_source_files_properties(geo_libm.cpp PROPERTIES COMPILE_OPTIONS -ffp-contract=$<IF:$<CXX_COMPILER_ID:GNU>,fast,on>
                                                    SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
