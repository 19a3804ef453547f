// ScriptRunner: the interface between the scripting commands and the server that runs scripts.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/database.h"
#include "common/base/result.h"
#include "dataserver/commands/handler.h"

namespace ringhold {

class FunctionIndex;

struct LibraryFunction {
  std::string name;
  std::optional<std::string> description;
  std::vector<std::string> flags;
};

struct RunningFunction {
  std::string name;
  std::span<const std::string_view> command;  // valid until it ends
  std::int64_t duration_ms = 0;
};

class ScriptRunner {
 public:
  virtual ~ScriptRunner() = default;
  // The runner that has the scripts of a tenant; this one for kNoTenant.
  virtual ScriptRunner& of(TenantId tenant) = 0;
  // Executes EVAL or a similar command. Writes one reply.
  virtual void run(CommandContext& context) = 0;
  // Calls `run`, which executes the transaction or script in `context` outside a log. If that is cancelled
  // (CommandWrites), rolls it back and replaces its reply. Precondition: `context.writes` is null.
  virtual void run_whole(CommandContext& context, bool is_transaction, const std::function<void()>& run) = 0;
  // Registers a script and returns its SHA-1, or an error for the client.
  virtual Result<std::string> load(std::string_view text) = 0;
  virtual bool has(std::string_view name) = 0;
  virtual void forget_all() = 0;
  // The functions that a library registers, by name; an error (Redis's text) if its code makes no sense. At
  // any time.
  virtual Result<std::vector<LibraryFunction>> functions_of(std::string_view code) = 0;
  // The functions of all these libraries; valid until they change. At any time.
  virtual const FunctionIndex& index_of(const FunctionLibraries& libraries) = 0;
  virtual std::optional<RunningFunction> running_function() const = 0;
  // Ends the running script (SCRIPT KILL). Returns an error for the client, or an empty text on success.
  virtual std::string kill() = 0;
  // Ends the running script even if it has written: its writes no longer count.
  virtual void end_now() = 0;
};

}  // namespace ringhold
