// An ObjectStore in a directory of the world's disk, which is made by the first put().
#pragma once

#include <memory>
#include <string>

#include "transfer/base/tasks.h"
#include "transfer/storage/object_store.h"

namespace ringhold::transfer {

std::unique_ptr<ObjectStore> make_directory_store(Tasks& tasks, std::string path);

}  // namespace ringhold::transfer
