# Shell helpers of the scripts in ops/. Source it; it runs nothing by itself.

repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
artifacts=$repository/artifacts/bin
# The package carries this file among its documents, without the project's files.
[ ! -e "$repository/Directory.Build.props" ] ||
  framework=$(sed -n 's|.*<TargetFramework>\(.*\)</TargetFramework>.*|\1|p' "$repository/Directory.Build.props")

# Settings of the .NET runtime; numbers are hexadecimal. By default it profiles and recompiles each method after 30 calls, which can take
# half the processor time of a process that runs for a minute.
for_short_runs=(DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=800)
for_compiler=("${for_short_runs[@]}" DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=4000000)

# The commit from which the long tests upgrade.
last_release=d66aaedb
dotnet_places=(dotnet "${DOTNET_ROOT:-/nonexistent}/dotnet" /usr/{share,lib,local/share}/dotnet/dotnet ~/.dotnet/dotnet)

# fail SENTENCE: one line that says what to do, then the end.
fail() {
  printf '%s: %s\n' "$(basename "$0")" "$*" >&2
  exit 1
}

# need_root WHY
need_root() {
  [ "$(id -u)" = 0 ] || fail "needs root: $1 (sudo $0 …)"
}

need_linux() {
  [ "$(uname -s)" = Linux ] || fail "needs Linux: network namespaces and control groups"
}

# has PROGRAM: also where an ordinary user's PATH does not lead.
has() {
  # That firmware and that theme are no programs.
  [ "$1" != ovmf ] || { [ -f /usr/share/OVMF/OVMF_CODE_4M.fd ]; return; }
  [ "$1" != mkdocs-material ] || { [ -d /usr/share/mkdocs/themes/material ]; return; }
  PATH=$PATH:/usr/sbin:/sbin$(printf ':%s' /usr/lib/postgresql/*/bin) command -v "$1" >/dev/null 2>&1
}

# package_of PROGRAM: the Debian package that brings it.
package_of() {
  case $1 in
    etcd) echo etcd-server ;;
    etcdctl) echo etcd-client ;;
    nft) echo nftables ;;
    ip) echo iproute2 ;;
    unshare | nsenter | setsid | setpriv) echo util-linux ;;
    qemu-system-x86_64) echo qemu-system-x86 ;;
    qemu-img) echo qemu-utils ;;
    libvirtd) echo 'libvirt-daemon-system libvirt-daemon-driver-qemu' ;;
    virsh) echo libvirt-clients ;;
    busybox) echo busybox-static ;;
    cpio) echo cpio ;;
    lz4) echo lz4 ;;
    openssl) echo openssl ;;
    snmpget | snmpwalk | snmpset | snmptrap | snmpinform | snmpbulkget | snmpbulkwalk) echo snmp ;;
    snmpd) echo snmpd ;;
    fence_intelmodular | fence_ipmilan | fence_redfish) echo fence-agents ;;
    ipmitool) echo ipmitool ;;
    ipmi_sim) echo openipmi ;;
    initdb) echo postgresql ;;
    python3) echo python3 ;;
    timeout) echo coreutils ;;
    spin) echo spin ;;
    strace) echo strace ;;
    as | ld | objdump) echo binutils ;;
    dpkg-deb) echo dpkg ;;
    apt-ftparchive) echo apt-utils ;;
    gpg-agent) echo 'gpg gpg-agent gpgv' ;;
    ssh) echo openssh-client ;;
    lxc-start) echo lxc ;;
    mke2fs) echo e2fsprogs ;;
    sfdisk) echo fdisk ;;
    promtool) echo prometheus ;;
    chromium) echo 'chromium fonts-liberation' ;;
    corosync | corosync-qdevice | corosync-qnetd) echo "$1" ;;
    debootstrap | lintian | git | redfishtool) echo "$1" ;;
    qemu-aarch64-static | qemu-x86_64-static) echo qemu-user-static ;;
    upsd) echo nut-server ;;
    upsmon) echo nut-client ;;
    podman) echo 'podman runc' ;;
    wirefilter) echo vde2 ;;
    ansible-playbook) echo ansible-core ;;
    shellcheck) echo shellcheck ;;
    mkdocs-material) echo 'mkdocs mkdocs-material python3-pymdownx' ;;
    losetup) echo mount ;;
    swtpm_setup) echo 'swtpm swtpm-tools' ;;
    ovmf) echo ovmf ;;
    cc) echo 'gcc libc6-dev' ;;
    *) fail "no package is known for the program $1" ;;
  esac
}

# need PROGRAM…: installs what is missing, says what, and lets no packaged daemon start.
need() {
  local program packages missing=()
  for program in "$@"; do
    has "$program" && continue
    packages=$(package_of "$program") || exit 1
    # More than one, for some.
    read -ra packages <<<"$packages"
    missing+=("${packages[@]}")
  done
  [ ${#missing[@]} = 0 ] && return
  mapfile -t missing < <(printf '%s\n' "${missing[@]}" | sort -u)
  has apt-get || fail "please install: ${missing[*]} (this is no Debian, so it cannot be done here)"
  need_root "to install ${missing[*]}"
  printf 'installing %s\n' "${missing[*]}" >&2
  without_daemons env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "${missing[@]}" >/dev/null 2>&1 ||
    without_daemons sh -c 'apt-get update -q >/dev/null && DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "$@" >/dev/null' sh "${missing[@]}" ||
    fail "could not install ${missing[*]}"
}

# need_driver WORD…: installs what a site's VMs run with, where these words say so.
need_driver() {
  case " $* " in
    *" --driver libvirt "*) need libvirtd ;;
  esac
}

# without_daemons COMMAND…: runs it under a policy that keeps packages from starting their services (Debian's
# invoke-rc.d asks policy-rc.d; 101 = not allowed). A policy that was there before stays in force.
without_daemons() (
  policy=/usr/sbin/policy-rc.d
  if [ ! -e $policy ]; then
    # Gone however this ends: a policy left behind would keep every service of the machine from starting.
    trap 'rm -f "$policy"' EXIT
    trap 'exit 130' INT TERM HUP
    printf '#!/bin/sh\nexit 101\n' >$policy
    chmod 755 $policy
  fi
  "$@"
)

# find_dotnet: sets $dotnet to a .NET that can build this.
find_dotnet() {
  local candidate version needed=${framework#net}
  for candidate in "${dotnet_places[@]}"; do
    candidate=$(command -v "$candidate" 2>/dev/null) || continue
    # Outside the repository: its global.json would turn "too old" into an error of another kind.
    version=$(cd / && "$candidate" --version 2>/dev/null) || continue
    if [ "${version%%.*}" -ge "${needed%%.*}" ] 2>/dev/null; then
      dotnet=$candidate
      export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
      return
    fi
  done
  fail "needs the .NET SDK $needed (https://dotnet.microsoft.com/download); none was found on PATH, in DOTNET_ROOT or at the usual places"
}

product_version() { sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' "$repository/Directory.Build.props"; }

# folder_of PROJECT: what ships is in src/, the lab is in tests/.
folder_of() { if [ -d "$repository/tests/$1" ]; then echo "$repository/tests/$1"; else echo "$repository/src/$1"; fi; }

# build PROJECT…: builds programs (ActorHa.Lab, …) into $artifacts, those whose sources have changed since.
build() {
  local project folder stamp
  find_dotnet
  mkdir -p "$artifacts"
  for project in "$@"; do
    folder=$(folder_of "$project")
    [ -e "$folder/$project.csproj" ] || fail "there is no project $project"
    stamp=$artifacts/.built-$project
    if [ -e "$stamp" ] && [ -z "$(find "$folder" "$repository"/src "$repository"/hocon "$repository"/Directory.* -newer "$stamp" \
      -not -path '*/obj/*' -not -path '*/bin/*' -type f -print -quit)" ]; then
      continue
    fi
    printf 'building %s\n' "$project" >&2
    touch "$stamp.new"
    "$dotnet" build "$folder" -c Release --nologo -v q -maxcpucount:1 >"$artifacts/$project.log" 2>&1 ||
      { cat "$artifacts/$project.log" >&2; fail "$project does not build"; }
    collect "$project"
    mv "$stamp.new" "$stamp"
  done
}

# test_program PROJECT PATH…: sets $program to a program of tests/, built anew where one of these paths has changed since.
test_program() {
  local project=$repository/tests/$1 log began
  shift
  find_dotnet
  program=$project/bin/Release/$framework/$(basename "$project").dll
  if [ -e "$program" ] && [ -z "$(find "$project" "$repository"/Directory.* "$@" -newer "$program" \
    -not -path '*/obj/*' -not -path '*/bin/*' -type f -print -quit)" ]; then
    return
  fi
  printf 'building %s\n' "$(basename "$project")" >&2
  log=$(mktemp) began=$(date +%s.%N)
  "$dotnet" build "$project" -c Release --nologo -v q -maxcpucount:1 >"$log" 2>&1 ||
    { cat "$log" >&2; rm -f "$log"; fail "$(basename "$project") does not build"; }
  rm -f "$log"
  # A file that was saved during the build may be missing from it.
  touch -d "@$began" "$program"
}

# collect PROJECT: puts together in $artifacts what its build has left. Files are replaced, not written over: a program
# that runs from there has them mapped.
collect() {
  mkdir -p "$artifacts"
  cp -R --remove-destination "$(folder_of "$1")/bin/Release/$framework/." "$artifacts"
}

# on_storage OPTION…: with --storage KIND among them, this process becomes the storage lab's bench.
on_storage() {
  local word others=()
  [[ " $* " == *" --storage "* ]] || return 0
  for word in "$@"; do [ "$word" = --storage ] || others+=("$word"); done
  exec "$repository/ops/storage-lab" bench "${others[@]}"
}

# sdk_for FOLDER: prints the root of a .NET whose SDK that folder's global.json accepts. If none is installed, it gets conda-forge's.
sdk_for() {
  local major fetched candidate
  major=$(sed -n 's/.*"version": *"\([0-9]*\)\..*/\1/p' "$1/global.json")
  fetched=$repository/artifacts/dotnet-$major
  for candidate in "${dotnet_places[@]}" "$fetched/lib/dotnet/dotnet"; do
    candidate=$(command -v "$candidate") || continue
    (cd "$1" && "$candidate" --version) >/dev/null 2>&1 || continue
    dirname "$(readlink -f "$candidate")"
    return
  done
  command -v micromamba >/dev/null ||
    fail "an earlier release needs the .NET SDK $major: install that, or install micromamba, which gets it from conda-forge"
  printf 'installing the .NET SDK %s from conda-forge into %s\n' "$major" "$fetched" >&2
  rm -rf "$fetched"
  micromamba create -y -q -p "$fetched" --override-channels -c conda-forge "dotnet-sdk=$major" "dotnet-aspnetcore=$major" >&2 ||
    fail "micromamba could not install the .NET SDK $major"
  printf '%s\n' "$fetched/lib/dotnet"
}

# in_commit COMMIT FOLDER COMMAND…: unpacks that commit into the folder, and runs the command there with the SDK that it names.
in_commit() (
  mkdir -p "$2"
  git -C "$repository" archive "$1" | tar -x -C "$2" || fail "needs the repository's history, with commit $1"
  DOTNET_ROOT=$(sdk_for "$2") || exit 1
  export DOTNET_ROOT PATH=$DOTNET_ROOT:$PATH
  cd "$2" && "${@:3}"
)

# package_at COMMIT: prints the path of that commit's package, which is built once.
package_at() {
  local tree=$repository/artifacts/package-$1 built
  if [ ! -e "$tree.deb" ]; then
    built=$(in_commit "$1" "$tree" ops/package) || fail "$1 does not build"
    mv "$built" "$tree.deb"
    rm -rf "$tree"
  fi
  printf '%s\n' "$tree.deb"
}

# use_last_package: exports ACTORHA_LAST_PACKAGE, the package of the last release. It is built unless that variable names one.
use_last_package() {
  ACTORHA_LAST_PACKAGE=${ACTORHA_LAST_PACKAGE:-$(package_at "$last_release")} || exit 1
  export ACTORHA_LAST_PACKAGE
}
