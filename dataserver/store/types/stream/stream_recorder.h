// StreamRecorder: describes one change of a stream as ValueEdits, for as long as it lives.
//
// The stream and its groups report what their methods do. Their public fields are compared at the end.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "dataserver/store/keyspace/value_edits.h"
#include "dataserver/store/types/stream/stream_value.h"

namespace ringhold {

class StreamRecorder {
 public:
  StreamRecorder(StreamValue& stream, ValueEdits& edits);
  ~StreamRecorder();
  StreamRecorder(const StreamRecorder&) = delete;
  StreamRecorder& operator=(const StreamRecorder&) = delete;

  void add(const ValueEdit& edit) { edits_.add(edit); }
  // The edit gets the group's name.
  void add(const StreamGroup& group, ValueEdit edit);
  // `name` is valid until the group is removed.
  void on_group_added(std::string_view name, StreamGroup& group);
  void on_group_removed(StreamGroup& group);

 private:
  // A group, and its fields as the edits so far leave them.
  struct Group {
    StreamGroup* group;
    std::string_view name;
    StreamId last;
    std::int64_t read;
  };
  void follow(std::string_view name, StreamGroup& group);
  void put(const Group& known);
  std::vector<Group>::iterator find(const StreamGroup& group);

  StreamValue& stream_;
  ValueEdits& edits_;
  StreamMarks marks_;
  std::vector<Group> groups_;
};

}  // namespace ringhold
