#include "tests/sim/transfer/bucket.h"

#include <set>
#include <utility>

namespace ringhold::sim {

namespace {

class BucketClient final : public transfer::ObjectStore {
 public:
  BucketClient(Bucket& bucket, SimWorld& world, transfer::Tasks& tasks, std::string location)
      : bucket_(bucket), world_(world), tasks_(tasks), location_(std::move(location)) {}

  std::string location() const override { return location_; }

  Result<void> put(const std::string& name, std::string bytes) override {
    return change(name,
                  [&objects = bucket_.objects, name, bytes = std::move(bytes)] { objects[name] = bytes; });
  }

  Result<std::optional<std::string>> get(const std::string& name) override {
    if (const Result<void> answered = travel(name); !answered) return answered.error();
    const auto found = bucket_.objects.find(name);
    return found == bucket_.objects.end() ? std::nullopt : std::optional(found->second);
  }

  Result<std::vector<std::string>> list(const std::string& folder) override {
    if (const Result<void> answered = travel(folder); !answered) return answered.error();
    const std::string prefix = folder.empty() ? "" : folder + "/";
    std::set<std::string> names;
    for (const auto& [name, bytes] : bucket_.objects) {
      if (name.starts_with(prefix))
        names.insert(name.substr(prefix.size(), name.find('/', prefix.size()) - prefix.size()));
    }
    return std::vector(names.begin(), names.end());
  }

  Result<void> remove(const std::string& name) override {
    return change(name, [&objects = bucket_.objects, name] { objects.erase(name); });
  }

  Result<void> remove_folder(const std::string& folder) override {
    const Result<std::vector<std::string>> names = list(folder);
    if (!names) return names.error();
    const std::string prefix = folder + "/";
    return tasks_.run_all(names->size(), names->size(),
                          [&](std::size_t index) { return remove(prefix + (*names)[index]); });
  }

 private:
  std::chrono::microseconds draw_delay() {
    return std::chrono::microseconds(bucket_.rng.between(1, bucket_.delay_us_max));
  }

  Result<void> travel(const std::string& name) {
    tasks_.sleep(draw_delay());
    if (bucket_.rng.percent(bucket_.failures_percent)) return Error{name + ": the bucket does not answer"};
    return {};
  }

  Result<void> change(const std::string& name, const std::function<void()>& effect) {
    if (bucket_.on_change) bucket_.on_change();
    if (Result<void> arrived = travel(name); !arrived) return arrived;
    // From here on it happens, also after a kill.
    const std::chrono::microseconds delay = draw_delay();
    const auto has_happened =
        std::make_shared<bool>(false);  // shared with an event that may outlive the task
    world_.after(delay, [effect, has_happened] {
      effect();
      *has_happened = true;
    });
    while (!*has_happened) tasks_.sleep(delay);
    return travel(name);
  }

  Bucket& bucket_;
  SimWorld& world_;
  transfer::Tasks& tasks_;
  std::string location_;
};

}  // namespace

std::unique_ptr<transfer::ObjectStore> Bucket::open(SimWorld& world, transfer::Tasks& tasks,
                                                    std::string location) {
  return std::make_unique<BucketClient>(*this, world, tasks, std::move(location));
}

}  // namespace ringhold::sim
