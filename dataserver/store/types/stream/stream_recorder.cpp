#include "dataserver/store/types/stream/stream_recorder.h"

#include <algorithm>

namespace ringhold {

StreamRecorder::StreamRecorder(StreamValue& stream, ValueEdits& edits)
    : stream_(stream), edits_(edits), marks_(stream.marks) {
  stream.recorder_ = this;
  for (const auto& [name, group] : stream.groups()) track_group(name, *group);
}

StreamRecorder::~StreamRecorder() {
  stream_.recorder_ = nullptr;
  if (const StreamMarks& marks = stream_.marks; marks != marks_) {
    add({ValueEdit::kMarks,
         {marks.last.ms, marks.last.number, marks.max_deleted.ms, marks.max_deleted.number, marks.added}});
  }
  for (const Group& known : groups_) {
    known.group->recorder_ = nullptr;
    if (known.group->last != known.last || known.group->read != known.read) record_group(known);
  }
}

void StreamRecorder::track_group(std::string_view name, StreamGroup& group) {
  group.recorder_ = this;
  groups_.push_back({&group, name, group.last, group.read});
}

void StreamRecorder::record_group(const Group& known) {
  const StreamGroup& group = *known.group;
  add({ValueEdit::kPutGroup,
       {group.last.ms, group.last.number, static_cast<std::uint64_t>(group.read)},
       known.name});
}

std::vector<StreamRecorder::Group>::iterator StreamRecorder::find(const StreamGroup& group) {
  return std::find_if(groups_.begin(), groups_.end(),
                      [&group](const Group& known) { return known.group == &group; });
}

void StreamRecorder::add(const StreamGroup& group, ValueEdit edit) {
  edit.name = find(group)->name;
  add(edit);
}

void StreamRecorder::on_group_added(std::string_view name, StreamGroup& group) {
  track_group(name, group);
  record_group(groups_.back());
}

void StreamRecorder::on_group_removed(StreamGroup& group) {
  add(group, {ValueEdit::kRemoveGroup});
  group.recorder_ = nullptr;
  groups_.erase(find(group));
}

}  // namespace ringhold
