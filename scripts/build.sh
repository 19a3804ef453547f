# Configures and builds; source it with $root set to the checkout.

# cgroup_folders CONTROLLER: the folders of this process's cgroup and of the groups above it, in both versions of cgroups.
# In a container, only the last one may exist.
cgroup_folders() {
  local controllers group top
  [[ -r /proc/self/cgroup ]] || return 0
  while IFS=: read -r _ controllers group; do
    [[ -z $controllers || ,$controllers, == *",$1,"* ]] || continue
    top=/sys/fs/cgroup${controllers:+/$1}
    while [[ $group == /?* ]]; do
      echo "$top$group"
      group=${group%/*}
    done
    echo "$top"
  done </proc/self/cgroup
}

# lowest: of the positive numbers in the input, one on each line. Nothing if there is none.
lowest() { awk '/^[0-9]+$/ && $1 > 0 && (least == "" || $1 + 0 < least + 0) { least = $1 } END { print least }'; }

# The free memory, or the cgroup's limit if that is lower. It is at least 1, and empty if it is unknown.
available_gigabytes() {
  local folder file bytes
  {
    awk '/^MemAvailable:/ { print ($2 > 1048576 ? int($2 / 1048576) : 1) }' /proc/meminfo 2>/dev/null || true
    while read -r folder; do
      for file in memory.max memory.high memory.limit_in_bytes; do
        bytes=$(cat "$folder/$file" 2>/dev/null) || continue
        if [[ $bytes =~ ^[0-9]{1,18}$ ]]; then echo $((bytes >> 30 > 1 ? bytes >> 30 : 1)); fi
      done
    done < <(cgroup_folders memory)
  } | lowest
}

# The CPUs of this process, or the cgroup's CPU quota if that is lower.
available_cores() {
  local folder quota period
  {
    nproc
    while read -r folder; do
      read -r quota period < <(cat "$folder"/cpu.{max,cfs_quota_us,cfs_period_us} 2>/dev/null | paste -sd ' ') || continue
      if [[ $quota$period =~ ^[0-9]+$ && $period -gt 0 ]]; then echo $(((quota + period - 1) / period)); fi
    done < <(cgroup_folders cpu)
  } | lowest
}

# One compiler for each core, unless there is not enough memory: each needs about 1 GB.
build_jobs() { { available_cores; available_gigabytes; } | lowest; }

# build_directory PRESET
build_directory() {
  if [[ $1 == release ]]; then echo "$root/build"; else echo "$root/build/$1"; fi
}

# cached DIRECTORY NAME: the value of a variable in that build tree's cache.
cached() { sed -n "s/^$2:[A-Z]*=//p" "$1/CMakeCache.txt"; }

# configure PRESET [CMAKE_ARGUMENT]... Quiet unless it fails.
configure() {
  local preset=$1 directory said generator=Ninja
  shift
  if ! command -v cmake >/dev/null || ! command -v c++ >/dev/null; then
    echo "the build needs GCC 16 and CMake 4.4; on Debian, scripts/install-toolchain installs them" >&2
    return 1
  fi
  directory=$(build_directory "$preset")
  wait_for_background_build "$directory"
  # A build tree that was copied together with its checkout belongs to another place.
  if [[ -f $directory/CMakeCache.txt && ! $(cached "$directory" CMAKE_HOME_DIRECTORY) -ef $root ]]; then
    rm -rf "$directory/CMakeCache.txt" "$directory/CMakeFiles"
  fi
  # A plain `cmake -B build` may have chosen make.
  if [[ -f $directory/CMakeCache.txt ]]; then generator=$(cached "$directory" CMAKE_GENERATOR); fi
  local settings=(-G "$generator" "-DCMAKE_MAKE_PROGRAM=$(waiting_build_tool "$directory" "$generator")")
  # Sanitizers need more memory for a batch.
  if [[ ! -f $directory/CMakeCache.txt && $preset == *san && $(available_gigabytes) -lt $((4 * $(available_cores))) ]]; then
    settings+=(-DRINGHOLD_UNITY=12 -DRINGHOLD_MERGE_LAYERS=OFF)
  fi
  if command -v ccache >/dev/null; then export CMAKE_CXX_COMPILER_LAUNCHER=${CMAKE_CXX_COMPILER_LAUNCHER-ccache}; fi
  if ! said=$(cd "$root" && cmake --preset "$preset" "${settings[@]}" "$@" 2>&1); then
    echo "$said" >&2
    echo "cmake could not configure $directory; see above" >&2
    return 1
  fi
}

# compile PRESET [TARGET]... All of it without targets. Progress goes to stderr.
compile() {
  local preset=$1 directory
  shift
  directory=$(build_directory "$preset")
  local targets=()
  [[ $# -gt 0 ]] && targets=(--target "$@")
  if ! cmake --build "$directory" --parallel "$(build_jobs)" "${targets[@]}" >&2; then
    echo "the build in $directory failed; see above" >&2
    return 1
  fi
}

# A build in the background writes its output to bin/PROGRAM.building, holds a lock on that file, and removes it if it
# succeeds. If it fails, it removes the outdated program. The client waits for that lock, too (client/modes/transfer_mode.cpp).

# compile_in_background PRESET PROGRAM: the build outlives this script and its terminal.
# shellcheck disable=SC2016,SC2094
compile_in_background() {
  local directory log
  directory=$(build_directory "$1")
  log=$directory/bin/$2.building
  (
    # The lock is taken before this function returns. If it is held already, the program is being built.
    flock --nonblock 9 || exit 0
    : >"$log"
    RINGHOLD_IS_BACKGROUND_BUILD=1 setsid nice bash -c 'if "$@" 9>&- >>"$0" 2>&1; then rm "$0"; else rm -f "${0%.building}"; fi' "$log" \
      cmake --build "$directory" --parallel "$(build_jobs)" --target "$2" </dev/null &>/dev/null &
  ) 9>>"$log"
}

# wait_for_background_build DIRECTORY: two builds in one tree would damage ninja's record of dependencies.
wait_for_background_build() {
  local log lock
  for log in "$1"/bin/*.building; do
    { exec {lock}<"$log"; } 2>/dev/null || continue
    if ! flock --shared --nonblock "$lock"; then
      echo "waiting until $(basename "$log" .building) is built" >&2
      flock --shared "$lock"
    fi
    exec {lock}<&-
  done
}

# waiting_build_tool DIRECTORY GENERATOR: writes a script that waits for the background build and then runs ninja or make, and
# prints its path. `cmake --build` runs it. It needs no file of the checkout, so it also works at an older commit.
waiting_build_tool() {
  local tool=make
  if [[ $2 == Ninja* ]]; then tool=ninja; fi
  mkdir -p "$1"
  cat >"$1/waiting-$tool" <<END
#!/usr/bin/env bash
$(declare -f wait_for_background_build)
[[ \${RINGHOLD_IS_BACKGROUND_BUILD:-} ]] || wait_for_background_build .
exec $tool "\$@"
END
  chmod +x "$1/waiting-$tool"
  echo "$1/waiting-$tool"
}
