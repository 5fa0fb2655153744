# Reports facts about the host, one on each line: KEY VALUE. wizard/members/runtime/hosts/facts.ts reads them.
. ./libraries.sh

# Without %N, as in BusyBox, to the second.
microseconds() {
  now=$(date +%s%N)
  case $now in *[!0-9]*) now=$(date +%s)000000000 ;; esac
  [ ${#now} -gt 12 ] || now=${now}000000000
  echo $((now / 1000))
}

file_facts() { find "$@" -type f -exec sha256sum {} + 2>/dev/null | sed 's/^/file /'; }

# The content of a file without secrets, from which deploy tells what kind of change it has.
text_fact() { [ ! -r "$1" ] || echo "text $1 $(one_line_base64 "$1")"; }

# Reads a release's SBOM and code-id, and prints its version of Node.js and the digest of its code. The keys begin with $1.
parse_release() { sed -n -e "s,.*pkg:generic/node@\([0-9.]*\).*,$1node \1,p" -e "s/^[0-9a-f]\{64\}\$/$1code &/p"; }

# The same for the release in folder $2.
release_facts() { cat "$2/sbom.cdx.json" "$2/dist/bundle/code-id" 2>/dev/null | parse_release "$1"; }

# The script that a purge runs stays after "apt-get remove".
package_facts() { [ ! -e /var/lib/dpkg/info/etcd-server.postrm ] || echo "package etcd-server"; }

inspect() {
  echo "architecture $(uname -m)"
  used_data | sed 's/^/data /'
  if [ -s "$due" ]; then sed 's/^/restart /' "$due"; fi
  file_facts "$etc" "$etc-crl"
  text_fact "$etc/portal/portal.json"
  # Only the recipients of backups: the backup command may contain a secret.
  [ ! -r "$etc/upkeep.json" ] || echo "text $etc/upkeep.json $(sed -n '/^ *"age1/p' "$etc/upkeep.json" | base64 | tr -d '\n')"
  [ ! -r "$left" ] || [ -n "$(installed_settings)" ] || sed 's/^/setting /' "$left"
  runtime_facts
  package_facts
  library_facts
  process
  listening_sockets | sed 's/^/port /'
  identify
  if [ ! -e "$unstarted" ] && is_enabled; then echo "started before"; fi
  if is_upgrading; then echo "upgrade unconfirmed"; fi
  if [ -e "$saved_settings" ] || [ ! -L "$data_link" ]; then echo "start unconfirmed"; fi
}

# The mean time of a write that waits for the disk, in microseconds. Nothing if it can't be measured.
sync_time() {
  probe=$(mktemp "$1/.quorate-XXXXXX" 2>/dev/null) || return 0
  begin=$(microseconds)
  if dd if=/dev/zero of="$probe" bs=4k count=32 oflag=dsync 2>/dev/null; then echo $((($(microseconds) - begin) / 32)); fi
  rm -f "$probe"
}

# Without loopback and link-local addresses. Nothing if they can't be listed.
address_facts() {
  ip -o address 2>/dev/null | awk '
    $3 ~ /^inet/ && $4 !~ /^(127[.]|::1\/|fe80)/ {sub(/\/.*/, "", $4); print "address", $4; found = 1}
    END {if (NR > 0 && !found) print "address none"}'
}

# Prints the mount point of the folder $1 if programs can't run from it. Of several mounts at one point, the last counts.
noexec_fact() {
  point=$(df -P "$(nearest_folder "$1")" | awk 'NR == 2 {print $6}')
  awk -v point="$point" '
    $2 == point {options = "," $4 ","}
    END {if (options ~ /,noexec,/) print "noexec", point}' /proc/mounts
}

# What preflight checks. Only shell built-ins are used until the tools are known to be there.
probe_without_writing() {
  # shellcheck disable=SC2046
  for each in $(missing_tools $(runtime_tools)); do echo "missing $each"; done
  echo "clock $(($(microseconds) / 1000))"
  echo "free $(free_kilobytes)"
  [ ! -L "$data" ] || echo "data-link $(readlink "$data")"
  for each in /etc "$data"; do [ -w "$(nearest_folder "$each")" ] || echo "read-only $each"; done
  for each in /var/tmp $(release_folders); do [ -w "$(nearest_folder "$each")" ] || echo "read-only-release $each"; done
  getconf GNU_LIBC_VERSION 2>/dev/null | sed 's/^glibc/libc/'
  address_facts
  other_ports | sed 's/^/other-port /'
  [ "$run" = systemd ] || return 0
  noexec_fact "/opt/$unit" 2>/dev/null || true
  other_store || true
  systemctl list-units --type=service --state=running --plain --no-legend 2>/dev/null | awk '{print "running-unit", $1}'
}

probe_host() {
  probe_without_writing
  echo "sync $(sync_time "$(nearest_folder "$data")")"
}
