#include "common/reactor/network.h"

#include "common/reactor/buffer_memory.h"

namespace ringhold {

BufferMemory& Network::memory() {
  if (memory_ == nullptr) memory_ = std::make_shared<BufferMemory>();
  return *memory_;
}

}  // namespace ringhold
