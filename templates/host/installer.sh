#!/bin/sh
# An installer of Quorate. Run it with --help to see which member it installs, and what it changes on the host.
# It contains the member's private keys, so delete it afterwards.
#
# The code comes first. Up to the line "# END OF CODE", all installers of a release and run mode are identical.
set -eu
export PATH="/usr/local/sbin:/usr/local/bin:${PATH:-/usr/bin}:/usr/sbin:/usr/bin:/sbin:/bin"

usage() {
  echo "usage: sh $0 [--help] [--dry-run] [--uninstall [--data] | --replace-ca | [--recover] [--ignore-quorum]]" >&2
  exit 2
}

option='' is_dry_run=false deletes_data=false ignores_quorum=false
for argument in "$@"; do
  case $argument in
    --help | -h) sed -n '1,/^# FILE help$/d; /^# FILE /q; p' "$0"; exit ;;
    --dry-run) is_dry_run=true ;;
    --data) deletes_data=true ;;
    --ignore-quorum) ignores_quorum=true ;;
    --uninstall | --replace-ca | --recover) [ -z "$option" ] || usage; option=$argument ;;
    *) usage ;;
  esac
done
if $deletes_data && [ "$option" != --uninstall ]; then usage; fi
if $ignores_quorum && [ -n "$option" ] && [ "$option" != --recover ]; then usage; fi
[ "$(id -u)" = 0 ] || { echo "run it as root" >&2; exit 1; }
refuse() { printf 'error: %s; nothing was changed\nhint: %s\n' "$1" "$2" >&2; exit 1; }
. ./tools.sh
missing=
for tool in $(missing_tools tail); do missing=${missing:+$missing, }$tool; done
[ -z "$missing" ] || refuse "these commands are missing: $missing" "install them"

# Unpacks the archive and the text files below this script into a temporary folder, which only root can read.
files=$(mktemp -d)
trap 'rm -rf "$files"' EXIT
tail -n "+$(awk '$0 == "# ARCHIVE" {print NR + 1; exit}' "$0")" "$0" | tar -xf - -C "$files" 2>/dev/null || true
[ -e "$files/end" ] || { echo "error: this script is incomplete; copy it again, as a binary file, or free some space in ${files%/*}" >&2; exit 1; }
mkdir "$files/tree"
tar -xpf "$files/tree.tar" -C "$files/tree"
sed '/^# ARCHIVE$/q' "$0" >"$files/text"
sed -n 's/^# FILE //p' "$files/text" | while read -r name; do
  case $name in /*) copy=$files/tree$name ;; *) copy=$files/$name ;; esac
  mkdir -p "${copy%/*}"
  awk -v start="# FILE $name" '/^# (FILE |ARCHIVE$)/ {is_inside = ($0 == start); next} is_inside' "$files/text" >"$copy"
  chmod 644 "$copy"
done

value() { sed -n "s/^$1 //p" "$files/values"; }
member=$(value member) data=$(value data) release=$(value release)
# Runs the function $1 of host.sh, which makes all changes to this host.
host() { sh "$files/host.sh" "$(value command)" "$(value suffix)" "$data" "$member" "$(value port)" "$@"; }
has() { grep -qx "$1" "$files/facts"; }
fact() { sed -n "s/^$1 //p" "$files/facts"; }
inspect() { if $is_dry_run; then host inspect_without_lock; else host inspect; fi >"$files/facts"; }

# The serials of the host's revocation list: each INTEGER of its DER that a time follows.
revoked_serials() {
  fact owner-crl | base64 -d >"$files/crl"
  # During a CA rotation it may be several lists in PEM, which have the same serials.
  if [ "$(head -c 1 "$files/crl")" = - ]; then sed '1d; /^-----END/,$d' "$files/crl" | base64 -d; else cat "$files/crl"; fi |
    od -An -v -tu1 | awk '
      { for (field = 1; field <= NF; field++) byte[size++] = $field }
      END {
        for (at = 0; at < size; ) {
          tag = byte[at++]; count = byte[at++]
          if (count > 128) { octets = count - 128; for (count = 0; octets-- > 0; ) count = count * 256 + byte[at++] }
          if ((tag == 23 || tag == 24) && serial != "") { sub(/^0+/, "", serial); print "owner-revoked " serial }
          serial = ""
          if (tag == 2) for (octet = 0; octet < count; octet++) serial = serial sprintf("%02x", byte[at + octet])
          if (int(tag / 32) % 2 == 0) at += count
        }
      }'
}

# Only the first violation counts. It is a warning if an option waives it.
check_owner() {
  { cat "$files/facts"; revoked_serials; echo "option $option"; echo "script $0"; } >"$files/report"
  find_violations "$files/owner-requirements" "$files/report" >"$files/violations"
  if conflict=$(head -n 1 "$files/violations" | grep '^error'); then
    refuse "$(echo "$conflict" | cut -f 2)" "$(echo "$conflict" | cut -f 3)"
  fi
  echo "known $(fact record-generation)" >>"$files/record"
}

# Runs the action $1 with the file $2 as its input.
send() {
  action=$1 file=$files/$2
  shift 2
  digest=$(sha256sum <"$file" | cut -d ' ' -f 1)
  host "$action" "$digest" "$@" <"$file"
}

is_own() { getent ahosts "$1" | while read -r address _; do ip -o route get "$address"; done 2>/dev/null | grep -q '^local '; }

# A host has no member yet when it is first installed, so only its addresses show whose it is. Behind NAT they may not.
check_address() {
  command -v ip >/dev/null && command -v getent >/dev/null || return 0
  listen=$(value listen)
  if is_own "${listen:-$(value "host $member")}"; then return 0; fi
  for other in $(value host | cut -d ' ' -f 1); do
    ! is_own "$(value "host $other")" || refuse "this is the host of $other, not of $member" "run install-$other.sh here"
  done
}

. ./requirements.sh

# $1 is "release" or "tools". wizard/members/runtime/hosts/node-requirements.ts has the rule.
reason_to_keep() { find_violations "$files/keep-$1" "$files/facts" | cut -f 2; }
keeps() { [ -n "$(reason_to_keep "$1")" ]; }

# Adds what deploy learns from its own clock and from the other members.
host_report() {
  cat "$files/facts"
  if $is_dry_run; then host probe_without_writing; else host probe_host; fi
  for use in release tools; do ! keeps "$use" || echo "keeps $use"; done
  echo "behind $(($(value written-at) - $(date +%s)))"
  echo "installer yes"
  echo "prepared $(value prepared)"
  [ "$(value checks-v2)" != true ] || host v2_keys | sed 's/^/v2-keys /'
  ask_member /metrics | sed -n -e 's/^etcd_cluster_version{cluster_version="\([0-9]*[.][0-9]*\).*} 1$/running \1/p' \
    -e 's/^etcd_server_version{server_version="\([0-9.]*\).*} 1$/process-version \1/p'
}

# Like deploy --certificates, it lets nothing keep a revocation from a running member that needs no restart.
check_requirements() {
  host_report >"$files/report"
  find_violations "$files/requirements" "$files/report" >"$files/violations"
  if grep '^error' "$files/violations" >"$files/errors" && ! { is_running && has "data .*" && ! needs_restart; }; then
    echo "error: $member can't run on this host; nothing was changed:"
    cut -f 2 "$files/errors" | sed 's/^/  /'
    cut -f 3 "$files/errors" | uniq | sed -n 's/^./hint: &/p'
    exit 1
  fi
  cut -f 2 "$files/violations" | sed 's/^/warning: /'
} >&2

has_release() { grep -qxF "program $release" "$files/facts" || grep -qF "program $release/" "$files/facts"; }

lacks_release() { [ -n "$release" ] && ! has_release; }

lacks_tools() { [ -e "$files/tools" ] && ! keeps tools && ! has "tools-release $(value tools)"; }

drops_portal() { [ "$(value portal)" != true ] && has "file .*-portal.service"; }

drops_upkeep() { [ "$(value upkeep)" != true ] && has "file .*-upkeep.timer"; }

# $1 is the exit status of the release's command. A shell returns 126 if it may not execute a file.
refuse_release() {
  has "stored $release" || host discard_release "$release"
  hint="install what it lacks. For another processor, write the script with --arch"
  [ "$1" != 126 ] || hint="allow its programs to run: a noexec mount or a policy such as that of fapolicyd forbids it"
  refuse "the new release does not run on this host" "$hint"
}

install_release() {
  if [ -e "$files/release" ]; then
    echo "installing the release $release"
    send upload_release release "$release"
    host test_release "$release" || refuse_release $?
  fi
  if has "data .*" && has "program ..*"; then host switch_release "$release" upgrade; else host switch_release "$release" first; fi
  restart=true
}

# The paths of the member's files that this host lacks, or has with another content or with a defect.
changed_files() {
  (cd "$files/tree" && find . -type f | cut -c 2- | sort) | while read -r path; do
    digest=$(sha256sum <"$files/tree$path" | cut -d ' ' -f 1)
    if ! grep -qxF "file $digest  $path" "$files/facts" || grep -qF "defect $path " "$files/facts"; then echo "$path"; fi
  done
}

# Without comments, and without the members that a cluster began with.
effective_lines() {
  awk '/^#/ || /^$/ || /^ETCD_INITIAL_CLUSTER(_STATE)?=/ {next} /- name: ETCD_INITIAL_CLUSTER(_STATE)?$/ {getline; next} {print}' "$1"
}

# Whether one of the files in the list $1 would change in effect.
differs() {
  for path in $(value "$1"); do
    [ -f "$path" ] && [ "$(effective_lines "$path")" = "$(effective_lines "$files/tree$path")" ] || return 0
  done
  return 1
}

install_files() {
  changed_files >"$files/changed"
  [ -s "$files/changed" ] || return 0
  if has "owner-state installed"; then sed 's/^/installing /' "$files/changed"; else echo "installing settings and certificates"; fi
  # shellcheck disable=SC2046 # The paths have no spaces.
  tar -cf "$files/changed.tar" -C "$files/tree" $(cut -c 2- "$files/changed")
  if differs read-at-start; then send upload_files changed.tar settings; else send upload_files changed.tar; fi
}

. ./installer-first-start.sh
. ./installer-restart.sh
. ./installer-dry-run.sh

warn_of_local_changes() {
  fact override | while read -r _ path; do
    echo "warning: the drop-in $path overrides the plan; move its settings to the plan. Instead of ExecStart=, deploy that program" >&2
  done
  fact untried | while read -r unit path; do
    echo "warning: not verified that its unit starts with the drop-in $path: systemctl restart $unit" >&2
  done
  fact disabled | sed 's/.*/warning: & does not start at boot: systemctl enable &/' >&2
}

report() {
  inspect
  warn_of_local_changes
  for path in $(changed_files); do
    echo "error: $path $(grep -F "defect $path " "$files/facts" | cut -d ' ' -f 3- | head -n 1 | grep . || echo "was not installed")" >&2
    exit 1
  done
  value started
  if ! host can_ask; then echo "not verified that $member is healthy, because this host has no bash: run quorate status"
  elif is_healthy; then echo "$member is healthy"
  elif has_leader; then echo "$member runs, but is not healthy: $(ask_member /health | tail -n 1); run quorate status"
  else echo "$member is not healthy yet: it waits for its peers. A new cluster needs all members, with their peer ports open"
  fi
}

# MAIN: the checks, and then the changes.
inspect
if ! has "owner-state .*"; then
  if has "data .*" && [ "$option" = --uninstall ]; then
    refuse "$data has files that are not from $member: $(fact data | tr '\n' ' ' | sed 's/ $//')" "move them away first"
  fi
elif [ "$option" = --uninstall ] || ! has "owner-state archived"; then
  check_owner
fi

if [ "$option" = --uninstall ]; then
  describe_removal >"$files/description"
  if $is_dry_run; then finish_dry_run; fi
  host remove
  echo "removed $member"
  if $deletes_data; then host remove_data; echo "removed its data"; fi
  print_result changed
  exit
fi

check_address
if keeps release; then release=; fi
check_requirements
# A member that joins can't begin an empty store.
if [ "$(value joins)" != true ] && has "started before" && ! has "data .*"; then
  if [ "$(value host | wc -l)" -eq 1 ]; then remedy="quorate snapshot restore FILE"; else remedy="quorate member replace $member, or restore a snapshot"; fi
  refuse "the data of $member is gone: $data is empty" \
    "mount its disk. If the data is lost: $remedy; for an empty cluster: sh $0 --uninstall"
fi
# The data would be written below the mount point, and be hidden once the disk is mounted.
if has "unmounted .*"; then
  refuse "the disk of the data folder $data is not mounted at $(fact unmounted)" \
    "mount $(fact unmounted). If that disk is gone, remove its mount from /etc/fstab or systemd"
fi

check_first_start

# With another CA, it can't be healthy before most other members have that one too.
if [ "$option" != --replace-ca ] && is_healthy; then was_healthy=true; else was_healthy=false; fi
restart=false
if [ "$option" != --replace-ca ] && ! $ignores_quorum && is_running && needs_restart; then check_quorum; fi

{ reason_to_keep release; reason_to_keep tools; } | uniq | sed 's/^/warning: /' >&2
describe_installation >"$files/description"
if $is_dry_run; then warn_of_local_changes; finish_dry_run; fi

if lacks_release; then install_release; fi
if lacks_tools; then send upload_tools tools "$(value tools)"; fi
host record <"$files/record"
if drops_portal; then host remove_portal; fi
if drops_upkeep; then host remove_upkeep; fi
install_files
prepare_first_start
inspect
if $restart || ! is_running || has_pending_restart; then restart_member
else echo "$member needs no restart"
fi
host confirm
finish_first_start
if [ "$(value portal)" = true ]; then
  host start_portal
  host await_portal || { echo "error: $member is installed, but its portal is not running" >&2; exit 1; }
fi
report
print_result changed
exit
