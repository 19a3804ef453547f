// WholeValues: a sink that joins the records of each key, and passes on the complete value. The records of a
// key must arrive consecutively.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "transfer/base/records.h"

namespace ringhold::transfer {

struct WholeValue {
  ItemForm form;
  UnixMs deadline = kNoDeadline;
  std::vector<std::string> items;  // Empty if the key does not exist, or if Ringhold cannot hold it.
  std::optional<Incompatibility> incompatibility;
  std::vector<std::string> warnings;
};

class WholeValues final : public RecordSink {
 public:
  using Take = std::function<Result<void>(std::string_view key, WholeValue value)>;
  explicit WholeValues(Take take_whole) : on_complete_value_(std::move(take_whole)) {}

  Result<void> take(const Record& record) override {
    if (record.is_first) value_.items.clear();
    value_.form = record.form();
    value_.deadline = record.deadline;
    value_.items.insert(value_.items.end(), record.items.begin(), record.items.end());
    return record.is_last ? on_complete_value_(record.key, std::exchange(value_, {})) : Result<void>();
  }
  Result<void> take_library(std::string_view /*code*/) override { return {}; }
  Result<void> take_incompatible(SourceDatabase /*database*/, std::string_view key,
                                 const Incompatibility& cause) override {
    value_.incompatibility = cause;
    return on_complete_value_(key, std::exchange(value_, {}));
  }
  void warn(std::string_view text) override { value_.warnings.emplace_back(text); }

 private:
  Take on_complete_value_;
  WholeValue value_;
};

}  // namespace ringhold::transfer
