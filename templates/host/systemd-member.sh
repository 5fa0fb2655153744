# Installs, starts and inspects a member that systemd runs.
run=systemd
. ./common.sh
units=/etc/systemd/system
portal=$prefix-portal
upkeep=$prefix-upkeep
# Beside etcd: the release of Quorate for the portal and for upkeep.
tools=/opt/$prefix-tools
# Where the release's commands are linked. Those of an instance are not in PATH, so that clusters are upgraded separately.
if [ -z "$suffix" ]; then bin=/usr/local/bin; else bin=/opt/$unit/bin; fi
# While an upgrade is unconfirmed: the commands in $bin as they were before it.
previous=/opt/$unit/.previous
. ./tools.sh
. ./facts.sh
. ./listeners.sh
. ./by-hand.sh
. ./data.sh
. ./first-data.sh
. ./rollback.sh
. ./owner.sh
. ./removal.sh
. ./other-etcd.sh
. ./portal-upkeep.sh
. ./actions.sh

runtime_tools() { echo install systemd-sysusers; }

release_folders() { echo "/opt/$unit $bin"; }

# A unit of that name may be another installation of etcd.
has_own_unit() { grep -qs "$etc/member.env" "$units/$unit.service"; }

unit_value() { ! has_own_unit || sed -n "s/^$1=//p" "$units/$unit.service" | tail -n 1; }

member_user() { unit_value User | grep . || echo "$unit"; }

main_pid() { systemctl show --value --property=MainPID "$unit"; }

start_files() { printf '%s\n' "$etc/member.env" "$units/$unit.service"; }

next_settings() { cat "$etc/member.env"; }

set_setting() { sed -i "s|^$1=.*|$1=$2|" "$etc/member.env"; }

member_pids() { unit_pids "$unit"; }

unit_pids() {
  group=$(property ControlGroup "$1")
  [ -z "$group" ] || grep -lsF "$group" /proc/[0-9]*/cgroup | cut -d / -f 3
}

version_of() { "$1" --version 2>/dev/null | sed -n '1s/^\(etcd Version: \)\{0,1\}\([0-9]\)/\2/p'; }

# The binary that a unit runs if the plan names no path.
linked_program() { if [ -z "$suffix" ]; then command -v "$command" || true; else echo "$bin/$command"; fi; }

unit_program() { case $(unit_value ExecStart) in /*) unit_value ExecStart ;; etcd) linked_program ;; *) return 1 ;; esac }

# Reports the version of the installed unit's binary, if that is not the planned binary $1.
unit_version_fact() {
  started_program=$(unit_program) || return 0
  [ "$started_program" = "$1" ] || echo "unit-version $(version_of "$started_program")"
}

runtime_facts() {
  echo "systemd $(systemctl --version 2>/dev/null | sed -n '1s/^systemd \([0-9]*\).*/\1/p')"
  echo "state $(systemctl is-active "$unit" 2>/dev/null || true)"
  [ ! -r "$etc/member.env" ] || sed -n 's/^ETCD_/setting ETCD_/p' "$etc/member.env"
  if has_lost_settings; then remembered_settings | sed 's/^/setting /'; fi
  ! has_own_unit || echo "account $(member_user)$(unit_value Group | sed 's/^/:/')"
  ! has_foreign_unit || echo "foreign-unit $units/$unit.service"
  text_fact "$etc/member.env"
  text_fact "$units/$unit.service"
  # Settings may have been installed since it started.
  tr '\0' '\n' 2>/dev/null <"/proc/$(main_pid 2>/dev/null)/environ" |
    sed -n 's/^ETCD_\(INITIAL_\)*ADVERTISE_\(.*\)_URLS=/runs-at \2 /p' || true
  file_facts "$units/$unit.service" "$units/$portal.service" "$units/$prefix-certificates"* "$units/$upkeep".* "$units/$upkeep-access".*
  program=${etcd_path:-$(linked_program)}
  [ "$command" != etcd ] || unit_version_fact "$program"
  if [ -f "$program" ] && [ -x "$program" ]; then
    echo "program $(readlink -f "$program")"
    echo "version $(version_of "$program")"
    release_facts "" "$(readlink -f "$program" | cut -d / -f 1-4)"
  fi
  for home in "/opt/$unit"/*; do [ ! -d "$home/bin" ] || echo "stored $home"; done
  [ ! -d "$tools/current" ] || echo "tools-release $(readlink "$tools/current")"
  release_facts tools- "$tools/current"
  # Files may be missing, and the member may exit meanwhile.
  by_hand_facts 2>/dev/null || true
}

# Which process runs, and how often systemd has restarted the member since it was last started on request.
process() {
  systemctl show --property=InvocationID --property=NRestarts --property=ActiveState "$unit" 2>/dev/null |
    sed 's/^InvocationID=/invocation /; s/^NRestarts=/crashes /; s/^ActiveState=/unit-state /'
}

is_enabled() { [ -e "$etc/member.env" ] && systemctl is-enabled --quiet "$unit" 2>/dev/null; }

# Unpacks the release $1, unless folder $2 is there.
store_release() {
  [ ! -d "$2" ] || return 0
  unpacked=$(mktemp -d "$(nearest_folder "$2")/.quorate-XXXXXX")
  trap 'rm -rf "$received" "$unpacked"' EXIT
  tar -xzpof "$1" -C "$unpacked"
  public_folder "$(dirname "$2")"
  mv "$unpacked$2" "$2"
}

# Runs the release in folder $1, and loads its native modules. Members use no PKCS #11 tokens.
# $2 is its command, if that is not the member's.
test_release() {
  tested=${2:-$command}
  "$1/bin/$tested" --version >/dev/null
  [ "$tested" = etcd ] || find "$1" -name '*.node' ! -path '*/pkcs11js/*' -exec "$1/bin/node" -e '
    try { for (const file of process.argv.slice(1)) process.dlopen({ exports: Object() }, file); }
    catch (error) { console.error(error.message); process.exit(1); }' {} +
}

# Node.js is in the same folder, and not for others.
commands_of() { for each in "$1/bin"/*; do [ "${each##*/}" = node ] || echo "${each##*/}"; done; }

is_upgrading() { [ -d "$previous" ]; }

forget_previous() { rm -rf "$previous" "$previous.new"; }

# Links the commands of the release in folder $1. With $2 = upgrade, "roll_back" can undo that.
switch_release() {
  public_folder "$bin"
  if [ "$2" = upgrade ]; then require_restart version; fi
  if [ "$2" = upgrade ] && ! is_upgrading; then
    forget_previous
    mkdir -p "$previous.new/bin"
    for each in $(commands_of "$1"); do
      cp -Pp "$bin/$each" "$previous.new/bin/" 2>/dev/null || : >"$previous.new/bin/$each"
    done
    mv "$previous.new" "$previous"
  fi
  for each in $(commands_of "$1"); do
    ln -sf "$1/bin/$each" "$bin/$each.new"
    mv -f "$bin/$each.new" "$bin/$each"
  done
  systemctl try-restart "$portal" 2>/dev/null || true
}

# An empty file stands for a command that did not exist.
restore_release() {
  for each in $(commands_of "$previous"); do
    rm -f "$bin/$each.new"
    if [ -s "$previous/bin/$each" ]; then
      cp -Pp "$previous/bin/$each" "$bin/$each.new"
      mv -f "$bin/$each.new" "$bin/$each"
    else rm -f "$bin/$each"
    fi
  done
  systemctl try-restart "$portal" 2>/dev/null || true
}

was_installed() { echo "$paths" | grep -qE "$1"; }

install_files() {
  if has_foreign_unit; then keep_foreign_unit; fi
  install_tree "$1"
  chown 0 "$etc"
  if was_installed "^$etc-crl/"; then chmod a+rx "$etc-crl"; fi
  if was_installed "^$units/"; then systemctl daemon-reload; fi
  # A member that does not run is enabled when it is started.
  if [ ! -e "$unstarted" ] && was_installed "^$units/$unit.service\$" && systemctl is-active --quiet "$unit"; then
    systemctl enable --quiet "$unit"
  fi
  # The path unit does this too, but later, and a failure here leaves it to that.
  if was_installed "^$etc/[^/]*[.](crt|key)\$" && [ -e "$units/$prefix-certificates.service" ] &&
    systemctl is-active --quiet "$unit" "$prefix-certificates.path"; then
    systemctl restart "$prefix-certificates.service" 2>/dev/null || true
  fi
  # The job writes the list to the store, for the hosts that are down. A failure here leaves that to its timer.
  if was_installed "^$etc-crl/" && systemctl is-active --quiet "$upkeep-access.timer"; then
    systemctl start --no-block "$upkeep-access.service" 2>/dev/null || true
  fi
  for timer in "$upkeep.timer" "$upkeep-access.timer"; do
    if was_installed "/$timer\$"; then systemctl enable --quiet --now "$timer"; fi
  done
  # The portal reads its files when it starts.
  if [ -e "$units/$portal.service" ] && was_installed "^$etc/portal/|/$portal.service\$"; then
    systemctl enable --quiet "$portal"
    systemctl restart "$portal"
  fi
}

has_foreign_files() { for entry in $(used_data); do find "$data/$entry" ! -user "$(member_user)"; done 2>/dev/null | grep -q .; }

start() {
  if [ -e "$lenient" ]; then
    rm "$lenient"
    systemctl daemon-reload
  fi
  create_account
  # The data may have been copied here by hand. systemd corrects owners only in /var/lib, and only if the top folder's is wrong.
  if [ "$data" != "/var/lib/$unit" ] || has_foreign_files; then
    stop
    private_folder "$data"
    own_data
  fi
  launch
}

# Returns once the member has a new process. Its unit may be "activating" until there is a quorum, which needs the next hosts.
# It always restarts the unit: a member that was found stopped may have started since, with its earlier files.
launch() {
  systemctl enable --quiet "$unit"
  # Also resets the count of restarts, so that exits with earlier settings are not blamed on this start.
  systemctl reset-failed "$unit" 2>/dev/null || true
  earlier_start=$(property ExecMainStartTimestampMonotonic "$unit")
  systemctl --no-block restart "$unit"
  await_process || fail "$unit.service did not start; journalctl -u $unit shows why"
}

await_process() {
  deadline=$(($(date +%s) + 110))
  while [ "$(date +%s)" -lt $deadline ]; do
    job=$(property Job "$unit")
    case $(property ExecMainStartTimestampMonotonic "$unit") in "$earlier_start" | 0 | "") ;; *) return 0 ;; esac
    if [ -z "$job" ] || keeps_exiting; then break; fi
    sleep 0.2
  done
  return 1
}

# For a member that is healthy: systemd still stops it if the rest of its start fails.
await_started() {
  deadline=$(($(date +%s) + 100))
  until [ "$(property ActiveState "$unit")" = active ]; do
    if keeps_exiting || [ "$(date +%s)" -ge $deadline ]; then fail "$unit.service did not finish starting"; fi
    sleep 0.2
  done
}

stop() { systemctl stop "$unit"; }

# A user or group that exists is left as it is, also by "uninstall".
create_account() {
  account_group=$(unit_value Group)
  if [ -n "$account_group" ] && ! getent group "$account_group" >/dev/null; then add_account "g $account_group -"; fi
  id "$(member_user)" >/dev/null 2>&1 || add_account "u $(member_user) -${account_group:+:$account_group}"
}

add_account() { said=$(systemd-sysusers --inline "$1" 2>&1) || fail "the member's account can't be created: $said"; }

own_data() {
  create_account
  chown -R "$(member_user):$(unit_value Group)" "$data"
}

uninstall() {
  if has_own_unit; then
    systemctl disable --quiet --now "$unit" 2>/dev/null || true
    rm "$units/$unit.service"
  fi
  systemctl stop "$prefix-certificates.path" 2>/dev/null || true
  rm -f "$units/$prefix-certificates"* "$units/$unit.service.d/kept.conf"
  rmdir "$units/$unit.service.d" 2>/dev/null || true
  remove_portal
  remove_upkeep
  remove_tools
  # VERSION-HASH is ours: others may have put something beside it.
  for home in "/opt/$unit"/*-????????; do
    [ -d "$home/bin" ] || continue
    for each in $(commands_of "$home"); do
      case $(readlink "$bin/$each" || true) in "$home"/*) rm "$bin/$each" ;; esac
    done
    rm -rf "$home"
  done
  forget_previous
  rmdir "/opt/$unit/bin" "/opt/$unit" 2>/dev/null || true
}

process_log() { journalctl --unit="$unit" --lines="$1" --no-pager --output=cat || true; }
