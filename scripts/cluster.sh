# What the scripts in cluster/ share; source it with $root set to the checkout.
#
# Everything of a cluster lives in $state: servers.json, NAME.log, NAME.pid, data/, and `members`, one line "NAME PORT SHARD
# MODE" per data server that these scripts have ever started there; MODE is durable or cache. A pid file holds "PID START
# EXE", where START is the process's start time from /proc/PID/stat: together they tell our process from another one that was
# given the same pid later. `port` holds the proxy's port. After cluster/up --single, `single` holds the name of the data server
# in whose process the proxy runs.

# The tarball has programs, and no sources to build them from.
if [[ -d $root/lib/ringhold && ! -e $root/CMakeLists.txt ]]; then : "${RINGHOLD_BIN:=$root/bin}"; fi

# Another folder makes another cluster, beside the usual one (tests use this).
state=${RINGHOLD_CLUSTER_DIR:-$root/build/cluster}
bin=${RINGHOLD_BIN:-$root/build/bin}
certs=${RINGHOLD_CERTS:-$root/certs}
servers_file=$state/servers.json

fail() {
  echo "$(basename "$0"): $1" >&2
  exit "${2:-1}"
}

# An empty variable is usually a mistake in the caller's script, and cluster/down --wipe would then delete the usual cluster.
[[ ${RINGHOLD_CLUSTER_DIR-unset} ]] || fail "RINGHOLD_CLUSTER_DIR is empty: name a folder, or unset the variable" 2
[[ ${RINGHOLD_BIN-unset} ]] || echo "note: RINGHOLD_BIN is empty, so it is ignored" >&2
[[ ${RINGHOLD_CERTS-unset} ]] || echo "note: RINGHOLD_CERTS is empty, so it is ignored" >&2

check_port() {
  [[ $1 =~ ^[1-9][0-9]{0,4}$ && $1 -le 65535 ]] || fail "$2 must be a port from 1 to 65535, not '$1'" 2
}

# A shard may have other names too, but this one becomes a file's.
check_name() {
  [[ $1 =~ ^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$ && $1 != proxy ]] ||
    fail "NAME must be letters, digits, '.', '_' and '-', at most 64, and not 'proxy'" 2
}

# Serializes the scripts on one cluster; processes started from here must not inherit descriptor 8.
lock_state() {
  mkdir -p "$state" || fail "cannot create $state"
  state=$(cd "$state" && pwd)
  servers_file=$state/servers.json
  exec 8<"$state"
  flock -w 120 8 || fail "another cluster script is at work in $state"
}

unlock_state() { exec 8<&-; }

# --- Processes ---

process_start_time() {
  local line stat=()
  line=$(cat "/proc/$1/stat" 2>/dev/null) || return 1
  # The second field, the command in parentheses, may hold spaces; the rest is counted from behind it.
  read -ra stat <<<"${line##*) }"
  [[ ${stat[0]} != Z ]] || return 1
  echo "${stat[19]}"
}

# running_pid NAME: its pid, if the recorded process is still that one.
running_pid() {
  local pid start exe now
  read -r pid start exe 2>/dev/null <"$state/$1.pid" || return 1
  [[ $(process_start_time "$pid") == "$start" ]] || return 1
  now=$(readlink "/proc/$pid/exe" 2>/dev/null) || return 1
  # A rebuild replaces the file under a running process.
  [[ ${now% (deleted)} == "$exe" ]] || return 1
  echo "$pid"
}

# The name of the process that has the proxy.
proxy_name() { cat "$state/single" 2>/dev/null || echo proxy; }

is_proxy_running() { running_pid "$(proxy_name)" >/dev/null; }

# Names with a pid file, the proxy first: with it gone, nobody asks the data servers that end after it.
recorded_names() {
  local file name
  [[ -e $state/proxy.pid ]] && echo proxy
  for file in "$state"/*.pid; do
    name=$(basename "$file" .pid)
    if [[ -e $file && $name != proxy ]]; then echo "$name"; fi
  done
}

running_names() {
  local name
  for name in $(recorded_names); do
    if running_pid "$name" >/dev/null; then echo "$name"; fi
  done
}

# launch NAME PROGRAM ARGUMENT...: in a session of its own, so that neither a closed terminal nor Ctrl-C reaches it.
launch() {
  local name=$1 program=$2 exe pid start tries
  shift 2
  exe=$(readlink -f "$program")
  [[ -f $state/$name.log ]] && mv -f "$state/$name.log" "$state/$name.log.old"
  setsid "$exe" "$@" >"$state/$name.log" 2>&1 </dev/null 8<&- &
  pid=$!
  start=$(process_start_time "$pid") || start=0
  echo "$pid $start $exe" >"$state/$name.pid"
  # Until setsid has become the program, it would look like an unrelated process.
  for ((tries = 0; tries < 100; tries++)); do
    if [[ $(readlink "/proc/$pid/exe" 2>/dev/null) == "$exe" || ! -e /proc/$pid ]]; then break; fi
    sleep 0.01
  done
}

# choose_proxy_options PORT: sets proxy_options. The second address gets the port before PORT, if nobody else has it.
choose_proxy_options() {
  proxy_options=(--servers "$servers_file")
  if [[ $1 -gt 1 ]] && ! port_owner $(($1 - 1)) >/dev/null; then proxy_options+=(--one-redis "127.0.0.1:$(($1 - 1))"); fi
}

# launch_dataserver NAME PORT SHARD MODE SERVERS: SERVERS is the number of data servers that share the machine's memory.
launch_dataserver() {
  local name=$1 port=$2 shard=$3 proxy_options=() keep=(--data-dir "$state/data/$1")
  if [[ $4 == cache ]]; then keep=(--backup "$state/data/$name.rh"); fi
  if [[ $name == "$(proxy_name)" ]]; then
    choose_proxy_options "$(<"$state/port")"
    proxy_options+=(--proxy "127.0.0.1:$(<"$state/port")")
  fi
  mkdir -p "$state/data"
  launch "$name" "$bin/ringhold-dataserver" --addr "127.0.0.1:$port" --name "$shard" "${keep[@]}" "${proxy_options[@]}" \
    --memory-shared-by "$5" --cert "$certs/server.crt" --key "$certs/server.key" --ca "$certs/ca.crt"
}

# wait_ready NAME: until the process has printed its ready line; 1 when it has ended or says nothing for 10 minutes. It
# loads its data before.
wait_ready() {
  local name=$1 tries
  for ((tries = 0; tries < 12000; tries++)); do
    if ((tries == 200)); then echo "$name is still loading; its log: $state/$name.log" >&2; fi
    running_pid "$name" >/dev/null || return 1
    grep -q '^ready addr=' "$state/$name.log" && return 0
    sleep 0.05
  done
  return 1
}

show_log() {
  echo "--- last lines of $state/$1.log:" >&2
  tail -n 15 "$state/$1.log" >&2
}

# Asks what was recorded and is still ours to end.
ask_all_to_end() {
  local name pid
  for name in $(running_names); do
    pid=$(running_pid "$name") || continue
    # A stopped process (kill -STOP) would not hear the request to end.
    kill -TERM "$pid" 2>/dev/null || true
    kill -CONT "$pid" 2>/dev/null || true
  done
}

# "NAME (SIZE)" of each that writes its last backup.
last_backups() {
  local name size
  for name in $(running_names); do
    if size=$(stat -c %s "$state/data/$name.rh.new" 2>/dev/null); then echo "$name ($((size / 1000000)) MB so far)"; fi
  done
}

# Ends them all: politely, and by force whoever has not ended 60 s after anything has last got on. Caches write their last
# backups meanwhile, which may take minutes.
stop_all() {
  local name pid tries now before="" since=$SECONDS told=$SECONDS
  ask_all_to_end
  while [[ $(running_names) ]]; do
    now=$(running_names; last_backups)
    if [[ $now != "$before" ]]; then before=$now since=$SECONDS; fi
    ((SECONDS - since < 60)) || break
    if ((SECONDS - told >= 10)); then
      told=$SECONDS now=$(last_backups | paste -sd , | sed 's/,/, /g')
      if [[ $now ]]; then echo "waiting for the last backup of $now" >&2; fi
    fi
    sleep 0.05
  done
  for name in $(running_names); do
    echo "$name has got no further for 60 s and is killed" >&2
    pid=$(running_pid "$name") || continue
    kill -KILL "$pid" 2>/dev/null || true
  done
  for ((tries = 0; tries < 100; tries++)); do
    [[ -z $(running_names) ]] && break
    sleep 0.05
  done
  for name in $(recorded_names); do rm -f "$state/$name.pid"; done
}

# --- Ports ---

# The pid and command of whoever listens on 127.0.0.1:PORT (or on all addresses); "somebody" if it cannot be seen.
# Fails if nobody does. From /proc, because a minimal system has neither ss nor lsof.
port_owner() {
  local inode link pid
  inode=$(awk -v port="$(printf '%04X' "$1")" '
    $4 == "0A" && $2 ~ ":" port "$" &&
      $2 ~ /^(0100007F|00000000|0000000000000000FFFF00000100007F|00000000000000000000000000000000):/ { print $10; exit }
  ' /proc/net/tcp /proc/net/tcp6 2>/dev/null)
  [[ -n $inode ]] || return 1
  link=$(find /proc/[0-9]*/fd -lname "socket:\[$inode\]" -print -quit 2>/dev/null)
  if [[ $link =~ ^/proc/([0-9]+)/ ]]; then
    pid=${BASH_REMATCH[1]}
    echo "pid $pid ($(tr '\0' ' ' <"/proc/$pid/cmdline" | cut -c1-80 | sed 's/ *$//'))"
  else
    echo "somebody"
  fi
}

# require_free_port PORT [OTHER_WAY]
require_free_port() {
  local owner
  if owner=$(port_owner "$1"); then fail "port $1 is in use by $owner; end that${2:+, or $2}"; fi
}

# --- Members ---

# shard_name NUMBER: a ... z, aa, ab, ...
shard_name() {
  local letters=abcdefghijklmnopqrstuvwxyz
  if [[ $1 -ge 26 ]]; then printf '%s' "${letters:$(($1 / 26 - 1)):1}"; fi
  echo "${letters:$(($1 % 26)):1}"
}

# "NAME PORT SHARD MODE" of each, the newest last. Lines of older versions have two words: caches, each a shard of its own.
members() {
  awk 'NF < 4 { $3 = $1; $4 = "cache" } { print }' "$state/members" 2>/dev/null || true
}

# port_of NAME
port_of() { members | awk -v name="$1" '$1 == name { port = $2 } END { print port }'; }

# add_member NAME PORT SHARD MODE
add_member() {
  local others
  others=$(members | grep -vxF "$*") || true
  printf '%s\n' ${others:+"$others"} "$*" >"$state/members"
}

# Those whose address stands in servers.json.
listed_members() {
  local name port shard mode text
  text=$(tr -d '\0' 2>/dev/null <"$servers_file") || true # Windows may have saved it in UTF-16
  while read -r name port shard mode; do
    if [[ $text == *"\"127.0.0.1:$port\""* ]]; then echo "$name $port $shard $mode"; fi
  done < <(members)
}

# The members that should run: those that servers.json lists, and the one that has the proxy.
needed_members() {
  { listed_members; members | awk -v name="$(proxy_name)" '$1 == name' | tail -n 1; } | awk '!seen[$1]++'
}

# server_entry SHARD PORT...: as it stands in servers.json.
server_entry() {
  local shard=$1 replicas
  shift
  printf -v replicas ', "127.0.0.1:%s"' "$@"
  echo "{\"name\": \"$shard\", \"weight\": 1, \"replicas\": [${replicas:2}]}"
}

# shape_of <MEMBERS: "3 shards with 1 replica each", "2 caches".
shape_of() {
  sort -u | awk '
    { replicas[$3]++; if ($4 == "cache") caches++ }
    function plural(number, word) { return number " " word (number == 1 ? "" : "s") }
    END {
      for (shard in replicas) {
        shards++
        if (!least || replicas[shard] < least) least = replicas[shard]
        if (replicas[shard] > most) most = replicas[shard]
      }
      if (caches == NR) print plural(shards, "cache")
      else if (least == most) print plural(shards, "shard") " with " plural(most, "replica") (shards > 1 ? " each" : "")
      else print plural(shards, "shard") " with " least " to " most " replicas"
    }'
}

# client PORT ARGUMENT...: Ringhold's client, as the admin, whom no rule for the user `default` locks out.
client() {
  "$bin/ringhold" --addr "127.0.0.1:$1" --cert "$certs/admin.crt" --key "$certs/admin.key" --ca "$certs/ca.crt" "${@:2}"
}

# A path as one would type it: at the top of the checkout, relative to that.
as_typed() {
  if [[ $PWD == "$root" ]]; then printf '%q' "${1#"$root"/}"; else printf '%q' "$1"; fi
}

require_binaries() {
  local name
  for name in ringhold-dataserver ringhold-proxy ringhold; do
    [[ -x $bin/$name ]] || fail "$bin/$name is not there; run cluster/up --build-only first"
  done
}
