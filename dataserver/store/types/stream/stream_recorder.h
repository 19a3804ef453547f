// While a StreamRecorder exists, it records the changes of one stream as ValueEdits.
//
// The methods of the stream and of its groups report their own changes. Changes of public fields are found by
// comparison in the destructor.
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
  // Adds the edit with its name set to the group's name.
  void add(const StreamGroup& group, ValueEdit edit);
  // `name` must stay valid until the group is removed.
  void on_group_added(std::string_view name, StreamGroup& group);
  void on_group_removed(StreamGroup& group);

 private:
  // A group, with the values that its public fields have according to the edits recorded so far.
  struct Group {
    StreamGroup* group;
    std::string_view name;
    StreamId last;
    std::int64_t read;
  };
  void track_group(std::string_view name, StreamGroup& group);
  void record_group(const Group& known);
  std::vector<Group>::iterator find(const StreamGroup& group);

  StreamValue& stream_;
  ValueEdits& edits_;
  StreamMarks marks_;
  std::vector<Group> groups_;
};

}  // namespace ringhold
