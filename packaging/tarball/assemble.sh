# Fills the folder that scripts/package packs as the tarball; source it with $root set to the checkout.
#
# The folder has the layout of a built checkout, so that the scripts and the manual's commands work in it unchanged.

# copy_programs BUILD TREE: ours into bin, and those that make-certs and make-secrets run into libexec.
copy_programs() {
  local name
  for name in ringhold ringhold-{transfer,proxy,dataserver,check-backup}; do
    [[ -x $1/bin/$name ]] || fail "$1/bin/$name has not been built; run: cmake --build $1"
    install -D --strip "$1/bin/$name" "$2/bin/$name"
  done
  install -D --target-directory="$2/libexec" /usr/bin/{openssl,curl}
  mkdir "$2/build"
  ln -s ../bin "$2/build/bin"
}

# copy_libraries TREE: all that its programs load.
copy_libraries() {
  local programs=("$1"/{bin,libexec}/*) libraries library package program
  libraries=$(packaged_libraries "${programs[@]}")
  while read -r package library; do
    [[ $package != libc6 ]] || continue # glibc cannot be moved
    install -D -m 644 --target-directory="$1/lib/ringhold" "$library"
    copy_licence "$1" "$package"
  done <<<"$libraries"
  copy_compiler_runtime "$1/lib/ringhold" "$1/bin/ringhold"
  install -D -m 644 "$root/packaging/gcc-runtime.copyright" "$1/licenses/gcc-runtime/copyright"
  # Unlike DT_RUNPATH, DT_RPATH also holds for what the libraries load, so these stay as Debian has built them.
  for program in "${programs[@]}"; do patchelf --force-rpath --set-rpath "\$ORIGIN/../lib/ringhold" "$program"; done
}

# copy_licence TREE PACKAGE
copy_licence() {
  install -D -m 644 "/usr/share/doc/$2/copyright" "$1/licenses/$2/copyright"
  dpkg-query --show --showformat="Its sources: apt-get source \${source:Package}=\${source:Version}\n" "$2" | uniq >"$1/licenses/$2/source"
}

# copy_other_licences TREE: of what is compiled into the programs, or is no library; and the texts that licences refer to.
copy_other_licences() {
  local packages package
  packages=$(dpkg-query --search /usr/include/{boost/version.hpp,cereal/cereal.hpp,CLI/CLI.hpp,lua5.1/lua.h,nlohmann/json.hpp} | cut -d: -f1)
  for package in $packages openssl curl ca-certificates; do copy_licence "$1" "$package"; done
  cp -r /usr/share/common-licenses "$1/licenses/"
}

# copy_from_checkout TREE: by name, since certs/ and containers/ may hold keys and settings.
copy_from_checkout() {
  (cd "$root" && cp -r --parents --target-directory="$1" LICENSE {CHANGELOG,SECURITY}.md docs \
    cluster/{up,down,add,start,kill,servers.json,servers.schema.json} scripts/*.sh certs/make-certs \
    docker-compose.yml containers/{prepare,make-secrets,servers.example.json})
  cp "$root"/packaging/tarball/{Dockerfile,.dockerignore} "$1/"
  cp "$root/packaging/tarball/README.in" "$1/README.md"
  # The programs need the glibc that they were built with, or a newer one.
  local base
  base=$(source /etc/os-release && echo "$ID:$VERSION_CODENAME")
  if [[ $base == debian:* ]]; then base+=-slim; fi
  sed -i "s/^ARG BASE=.*/ARG BASE=$base/" "$1/Dockerfile"
}

# unlink_sources TREE: a link to a file that only a checkout has becomes text that names the file.
unlink_sources() {
  local page target path
  for page in "$1"/*.md "$1"/docs/*.md; do
    while read -r target; do
      path=$(realpath --canonicalize-missing --no-symlinks --relative-to="$1" "${page%/*}/$target")
      [[ -e $1/$path ]] || sed -Ezi "s|\[([^][]*)\]\(${target//./\\.}(#[^)]*)?\)|\1 (\`$path\` in the source)|g" "$page"
    done < <(grep -oP '\]\(\K[\w./-]+(?=[#)])' "$page" | sort -u)
  done
}

# assemble_tarball BUILD TREE
assemble_tarball() {
  copy_programs "$1" "$2"
  copy_libraries "$2"
  copy_other_licences "$2"
  copy_from_checkout "$2"
  unlink_sources "$2"
  # For the image alone. This machine's own bundle may also have private CAs.
  (LC_ALL=C && awk 1 /usr/share/ca-certificates/mozilla/*.crt) >"$2/containers/public-cas.pem"
  chmod -R u=rwX,go=rX "$2"
}
