# Installs what a script of this project needs, from the distribution's package manager; source it, then call
#   require_packages "what for" ITEM...
# An ITEM is a package, or command=package where any source of the command will do (nodejs from elsewhere
# brings its own npm, for instance). Silent when nothing is missing.

# What the build needs besides GCC 16 and CMake 4.4, which Debian does not have. Tests add theirs in tests/run.
RINGHOLD_BUILD_PACKAGES=(
  strip=binutils ninja=ninja-build pkg-config=pkg-config openssl=openssl
  libssl-dev libuv1-dev nlohmann-json3-dev libcereal-dev libxxhash-dev liblz4-dev libcli11-dev libfmt-dev
  libboost-dev libboost-context-dev libjemalloc-dev liblua5.1-0-dev libcurl4-openssl-dev libpugixml-dev zlib1g-dev
)

# The packages among the ITEMs that are missing, one per line.
missing_packages() {
  local item installed
  # It fails when it has never heard of one of them, which must not end this under `set -e`.
  installed=" $(dpkg-query -W -f='${db:Status-Status}=${Package} ' "${@#*=}" 2>/dev/null || true) "
  for item in "$@"; do
    if [[ $item == *=* ]]; then
      command -v "${item%%=*}" >/dev/null || echo "${item#*=}"
    elif [[ $installed != *" installed=$item "* ]]; then
      echo "$item"
    fi
  done
}

require_packages() {
  local purpose=$1 packages
  shift
  if ! command -v dpkg-query >/dev/null; then
    require_commands "$purpose" "$@"
    return
  fi
  mapfile -t packages < <(missing_packages "$@")
  [[ ${#packages[@]} -eq 0 ]] && return
  if [[ $EUID -ne 0 ]]; then
    echo "$purpose needs packages that are not installed; run: sudo apt-get install --no-install-recommends ${packages[*]}" >&2
    exit 1
  fi
  echo "installing for $purpose: ${packages[*]}" >&2
  install_packages "${packages[@]}"
}

# Without Debian's package manager only commands can be looked for; libraries are then CMake's to find.
require_commands() {
  local purpose=$1 item missing=()
  shift
  for item in "$@"; do
    if [[ $item == *=* ]] && ! command -v "${item%%=*}" >/dev/null; then missing+=("${item#*=}"); fi
  done
  [[ ${#missing[@]} -eq 0 ]] && return
  echo "$purpose needs, with your package manager: ${missing[*]}" >&2
  exit 1
}

# The compiler's runtime is newer than Debian's, so whatever ships the programs ships it too. It cannot be linked statically, because
# jemalloc and fmt would then load a second copy.
COMPILER_RUNTIME='^lib(stdc[+][+]|gcc_s)[.]'

# copy_compiler_runtime FOLDER PROGRAM: the one that this program loads.
copy_compiler_runtime() {
  local library
  while read -r library; do
    install -D -m 644 --strip --target-directory="$1" "$library"
  done < <(ldd "$2" | awk -v runtime="$COMPILER_RUNTIME" '$1 ~ runtime { print $3 }')
}

# packaged_libraries PROGRAM...: "PACKAGE PATH" of each other library that these programs load, one per line.
packaged_libraries() {
  local libraries library owners package
  mapfile -t libraries < <(ldd "$@" | awk -v runtime="$COMPILER_RUNTIME" '$2 == "=>" && $1 !~ runtime { print $3 ~ /^\// ? $3 : $1 }' | sort -u)
  # What the linker finds in /lib may be packaged in /usr/lib, and the other way round.
  owners=$(dpkg-query --search "${libraries[@]}" "${libraries[@]/#//usr}" "${libraries[@]#/usr}" 2>/dev/null || true)
  for library in "${libraries[@]}"; do
    package=$(awk -v path="${library#/usr}" '!/^diversion / && ($NF == path || $NF == "/usr" path) { print $1; exit }' <<<"$owners")
    if [[ -z $package ]]; then
      echo "no installed package has $library" >&2
      return 1
    fi
    echo "${package%%:*} $library"
  done
}

# runtime_packages PROGRAM...: the packages with the libraries that these programs load, one per line.
runtime_packages() { packaged_libraries "$@" | cut -d' ' -f1 | sort -u; }

# Installs as root, without questions, and without starting any daemon that a package may bring: while it runs,
# policy-rc.d says no to every start (and is put back as it was).
install_packages() {
  local policy=/usr/sbin/policy-rc.d ours="" log failed=""
  log=$(mktemp)
  if [[ ! -e $policy ]]; then
    printf '#!/bin/sh\nexit 101\n' >"$policy"
    chmod 755 "$policy"
    ours=yes
    # An interrupted installation must not leave the guard behind: it would stop every daemon of this machine.
    trap 'rm -f /usr/sbin/policy-rc.d; exit 130' INT TERM HUP
  fi
  apt_get install "$@" >"$log" 2>&1 ||
    { apt_get update >"$log" 2>&1 && apt_get install "$@" >>"$log" 2>&1; } || failed=yes
  if [[ $ours ]]; then
    rm -f "$policy"
    trap - INT TERM HUP
  fi
  if [[ $failed ]]; then
    tail -n 20 "$log" >&2
    rm -f "$log"
    echo "could not install: $*; see above, then try: apt-get update && apt-get install --no-install-recommends $*" >&2
    exit 1
  fi
  rm -f "$log"
}

apt_get() {
  local verb=$1
  shift
  DEBIAN_FRONTEND=noninteractive apt-get -q -y -o DPkg::Lock::Timeout=120 --no-install-recommends "$verb" "$@" </dev/null
}
