// An ObjectStore in a directory on the World's disk. The first put() creates the directory.
#pragma once

#include <memory>
#include <string>

#include "transfer/base/tasks.h"
#include "transfer/storage/object_store.h"

namespace ringhold::transfer {

std::unique_ptr<ObjectStore> make_directory_store(Tasks& tasks, std::string path);

}  // namespace ringhold::transfer
