// The script that returns popped elements to their key, and the layout of its arguments. A proxy sends the
// script (cluster/upstream/put_back.h). The leader appends `expiry` and `earlier`, which only the leader
// knows (dataserver/blocking/recent_takes.h).
//
//   CALL_SCRIPT key EVAL script numkeys key [target] session side rank count item ... [expiry earlier ...]
//
//   target    The list into which the element was moved.
//   session   The session in the blocking command's stamp.
//   side      LEFT or RIGHT for the end from which the elements were taken, or ZSET if the items are scores
//             and members. EXPIRY means that a plain push has returned the elements. The only item is then
//             their number.
//   rank      1 if the element was pushed to the left of the target, or -1 if it was pushed to the right.
//   expiry    The key's expiry when the elements were taken, or 0. It is applied only if the key is gone.
//   earlier   Elements that were taken before these and have already been put back. They stay in front.
#pragma once

#include <cstddef>
#include <string_view>

namespace ringhold {

// The positions of `script` and `numkeys` among the arguments of CALL_SCRIPT.
inline constexpr std::size_t kPutBackTextAt = 3;
inline constexpr std::size_t kPutBackKeyCountAt = 4;
// The positions of `session`, `side`, `count` and the first item, counted from the first argument after the
// keys.
inline constexpr std::size_t kPutBackSessionAt = 0;
inline constexpr std::size_t kPutBackSideAt = 1;
inline constexpr std::size_t kPutBackCountAt = 3;
inline constexpr std::size_t kPutBackItemsAt = 4;

// The Lua script that returns popped elements to their key. A moved element is removed from its target list
// last, so a failure partway through cannot lose the element.
inline constexpr std::string_view kPutBackScript = R"(-- Ringhold: put back what a client has not received
local key, target, side, rank, last = KEYS[1], KEYS[2], ARGV[2], ARGV[3], 4 + ARGV[4]
if side == 'EXPIRY' then
  local size = redis.call(redis.call('TYPE', key).ok == 'zset' and 'ZCARD' or 'LLEN', key)
  if size ~= tonumber(ARGV[5]) or (ARGV[6] or '0') == '0' then return 0 end
  return redis.call('PEXPIREAT', key, ARGV[6], 'NX')
end
if target and not redis.call('LPOS', target, ARGV[5], 'RANK', rank) then return 0 end
if target == key then redis.call('LREM', key, rank, ARGV[5]) end
local is_new = redis.call('EXISTS', key) == 0
if side == 'ZSET' then
  redis.call('ZADD', key, 'NX', unpack(ARGV, 5, last))
else
  local function index(n) return side == 'LEFT' and n or -1 - n end
  local row = {}
  for i = last + 2, #ARGV do
    if redis.call('LINDEX', key, index(#row)) == ARGV[i] then row[#row + 1] = ARGV[i] end
  end
  for i = last, 5, -1 do redis.call(side == 'LEFT' and 'LPUSH' or 'RPUSH', key, ARGV[i]) end
  if #row > 0 then
    for i = 5, last do row[#row + 1] = ARGV[i] end
    for n = 1, #row do redis.call('LSET', key, index(n - 1), row[n]) end
  end
end
if target and target ~= key then redis.call('LREM', target, rank, ARGV[5]) end
if is_new and (ARGV[last + 1] or '0') ~= '0' then redis.call('PEXPIREAT', key, ARGV[last + 1]) end
return 1)";

}  // namespace ringhold
