/** The part of host-script.ts for members that systemd runs. */
export const unitScript = String.raw`
run=systemd
# While an upgrade is unconfirmed: the commands in /usr/local/bin as they were before it.
previous=/opt/$unit/.previous

facts() {
  echo "systemd $(systemctl --version 2>/dev/null | sed -n "1s/^systemd \([0-9]*\).*/\1/p")"
  echo "state $(systemctl is-active "$unit" 2>/dev/null || true)"
  [ ! -r /etc/quorate/member.env ] || sed -n "s/^ETCD_/setting ETCD_/p" /etc/quorate/member.env
  # Settings may have been placed since it started.
  tr "\0" "\n" 2>/dev/null <"/proc/$(main_pid)/environ" | sed -n "s/^ETCD_\(INITIAL_\)*ADVERTISE_\(.*\)_URLS=/runs-at \2 /p" || true
  find /etc/systemd/system -maxdepth 1 -type f \( -name "$unit.service" -o -name "quorate*" \) -exec sha256sum {} + | sed "s/^/file /"
  echo "program $(readlink -f "$(command -v "$unit" || true)" 2>/dev/null || true)"
  ls -d /opt/quorate/*/ /opt/etcd/*/ 2>/dev/null | sed "s/^/installed /; s/.$//" || true
  [ "$unit" != etcd ] || { echo "etcd $(version_of etcd)"; foreign_facts; }
}

# Which process runs, and how often systemd has restarted the member since it was last started on request.
process() {
  systemctl show --property=InvocationID --property=NRestarts "$unit" 2>/dev/null |
    sed "s/^InvocationID=/invocation /; s/^NRestarts=/crashes /"
}

is_enabled() { [ -e /etc/quorate/member.env ] && systemctl is-enabled --quiet "$unit" 2>/dev/null; }

version_of() { "$1" --version 2>/dev/null | sed -n "s/^etcd Version: //p"; }

# The data folder of an etcd that others set up, and the settings that it keeps, while it is taken over.
taking_over=/etc/quorate/.taking-over

# While it exists, a member accepts peers whose certificates are not made by Quorate. The next start removes it.
lenient=/run/systemd/system/etcd.service.d/taking-over.conf

# The data folder of such an etcd: where its process has its database open.
foreign() {
  if [ -r $taking_over ]; then head -n 1 $taking_over; return; fi
  [ ! -e /etc/quorate/member.env ] || return 0
  readlink "/proc/$(main_pid)/fd/"* 2>/dev/null | sed -n "s,/member/snap/db\$,,p" | head -n 1
}

main_pid() { systemctl show --value --property=MainPID "$unit"; }

foreign_facts() {
  from=$(foreign)
  [ -n "$from" ] || return 0
  echo "foreign $from"
  # Where --wal-dir put it, it would stay behind.
  [ -e $taking_over ] || ! readlink "/proc/$(main_pid)/fd/"* 2>/dev/null | grep "[.]wal$" | grep -qvF "$from/member/wal/" || echo "foreign-log elsewhere"
  [ "$(stat -c %d "$from")" = "$(stat -c %d "$(existing "$data")")" ] || echo "foreign-disk other"
  [ -e $taking_over ] || echo "foreign-version $(version_of "/proc/$(main_pid)/exe")"
}

# Settings of a running etcd that a plan does not have, from its flags, variables or configuration file, as lines of a unit.
kept_settings() {
  flags=$(tr "\0" "\n" <"/proc/$1/cmdline" | sed "s/^--*//")
  config=$(cd "/proc/$1/cwd" && cat "$(value_in "$flags" config-file)" 2>/dev/null | tr -d "\"\047" || true)
  for flag in quota-backend-bytes heartbeat-interval election-timeout snapshot-count max-snapshots max-wals max-txn-ops \
    max-request-bytes auto-compaction-mode auto-compaction-retention; do
    variable=ETCD_$(echo "$flag" | tr a-z- A-Z_)
    value=$(value_in "$flags" "$flag")
    [ -n "$value" ] || value=$(tr "\0" "\n" <"/proc/$1/environ" | sed -n "s/^$variable=//p")
    [ -n "$value" ] || value=$(echo "$config" | sed -n "s/^$flag: *\([^ ]*\).*/\1/p")
    [ -z "$value" ] || echo "Environment=$variable=$value"
  done
}

# --$2=VALUE, or --$2 and VALUE in the next line.
value_in() { echo "$1" | sed -n "s/^$2=//p; /^$2\$/ { n; p; }" | head -n 1; }

# Starts the member with the data of the etcd that runs there. Its files come on standard input, SHA-256 $1.
take_over() {
  receive "$1" /run
  from=$(foreign)
  [ -n "$from" ] || fail "no etcd runs there that could be taken over"
  mkdir -p -m 700 /etc/quorate "$data"
  # Its process can only be asked now.
  if [ ! -e $taking_over ]; then
    { echo "$from"; kept_settings "$(main_pid)"; } >$taking_over.new
    sync $taking_over.new
    mv $taking_over.new $taking_over
  fi
  units=/etc/systemd/system
  # systemd reads no files with such names.
  for old in "$units/$unit.service" "$units/$unit.service.d"; do
    [ ! -e "$old" ] || grep -qs quorate "$old" "$old/kept.conf" || mv "$old" "$old.before-quorate"
  done
  public_folder "$units/$unit.service.d"
  (umask 022; { echo "[Service]"; echo "# As before quorate deploy"; sed 1d $taking_over; } >"$units/$unit.service.d/kept.conf")
  install_files "$received"
  stop
  if [ ! "$from" -ef "$data" ] && [ -d "$from/member" ]; then
    if [ -e "$data/member" ]; then
      old=$data/retired-$(date -u +%Y%m%dT%H%M%SZ)
      mkdir "$old"
      mv "$data/member" "$old/"
    fi
    mv "$from/member" "$data/member"
  fi
  give_data
  public_folder "$(dirname $lenient)"
  printf "[Service]\nUnsetEnvironment=ETCD_PEER_CERT_ALLOWED_HOSTNAME\n" >$lenient
  systemctl daemon-reload
  require_restart
  launch restart
  rm $taking_over
}

# Unpacks the release $1, unless folder $2 is there.
install_program() {
  [ ! -d "$2" ] || return 0
  unpacked=$(mktemp -d "$(existing "$2")/.quorate-XXXXXX")
  trap "rm -rf $1 $unpacked" EXIT
  tar -xzf "$1" -C "$unpacked" --no-same-owner
  public_folder "$(dirname "$2")"
  mv "$unpacked$2" "$2"
}

# Runs the release in folder $1, and loads its native modules. Members use no PKCS #11 tokens.
try_program() {
  "$1/bin/$unit" --version >/dev/null
  [ "$unit" = etcd ] || find "$1" -name "*.node" ! -path "*/pkcs11js/*" -exec "$1/bin/node" -e "
    try { for (const file of process.argv.slice(1)) process.dlopen({ exports: Object() }, file); }
    catch (error) { console.error(error.message); process.exit(1); }" {} +
}

# Node.js is in the same folder, and not for others.
commands_of() { ls "$1/bin" | grep -vx node; }

# Links the commands of the release in folder $1 into PATH. With $2 = upgrade, "roll_back" can undo that.
link() {
  public_folder /usr/local/bin
  if [ "$2" = upgrade ] && [ ! -d "$previous" ]; then
    rm -rf "$previous.new"
    mkdir -p "$previous.new/bin"
    for command in $(commands_of "$1"); do
      cp -a "/usr/local/bin/$command" "$previous.new/bin/" 2>/dev/null || : >"$previous.new/bin/$command"
    done
    mv "$previous.new" "$previous"
  fi
  require_restart
  for command in $(commands_of "$1"); do
    ln -sfn "$1/bin/$command" "/usr/local/bin/$command.new"
    mv -T "/usr/local/bin/$command.new" "/usr/local/bin/$command"
  done
  systemctl try-restart quorate-portal 2>/dev/null || true
}

# Restarts the member with its previous release. An empty file stands for a command that did not exist.
roll_back() {
  [ -d "$previous" ] || fail "there is no previous release"
  for command in $(commands_of "$previous"); do
    if [ -s "$previous/bin/$command" ]; then
      cp -a --remove-destination "$previous/bin/$command" "/usr/local/bin/$command.new"
      mv -T "/usr/local/bin/$command.new" "/usr/local/bin/$command"
    else rm -f "/usr/local/bin/$command"
    fi
  done
  systemctl try-restart quorate-portal 2>/dev/null || true
  start restart
  rm -rf "$previous" "$due"
}

install_files() {
  install_tree "$1"
  if [ -e "$tree/etc/systemd/system/quorate-portal.service" ]; then
    systemctl daemon-reload
    systemctl enable --quiet quorate-portal
    # It reads its certificates when it starts.
    systemctl restart quorate-portal
  else
    remove_portal
  fi
}

remove_portal() {
  systemctl disable --quiet --now quorate-portal 2>/dev/null || true
  rm -rf /etc/systemd/system/quorate-portal.service /etc/quorate/portal
  systemctl daemon-reload
}

# Lets the member begin a cluster, where its settings say that it joins one.
found() { sed -i "s/^\(ETCD_INITIAL_CLUSTER_STATE=\).*/\1new/" /etc/quorate/member.env; }

start() {
  if [ -e $lenient ]; then
    rm $lenient
    systemctl daemon-reload
  fi
  launch "$1"
}

launch() {
  systemctl enable --quiet "$unit"
  systemctl "$1" "$unit" || { log >&2; exit 1; }
}

stop() { systemctl stop "$unit"; }

give_data() {
  systemd-sysusers --inline "u $unit -"
  chown -R "$unit:$unit" "$data"
}

uninstall() {
  # A unit of that name may be another installation of etcd.
  if grep -qs /etc/quorate/member.env "/etc/systemd/system/$unit.service"; then
    systemctl disable --quiet --now "$unit" 2>/dev/null || true
    rm "/etc/systemd/system/$unit.service"
  fi
  systemctl stop quorate-certificates.path 2>/dev/null || true
  rm -f /etc/systemd/system/quorate-certificates*
  remove_portal
  rm -f "/etc/systemd/system/$unit.service.d/kept.conf"
  rmdir "/etc/systemd/system/$unit.service.d" 2>/dev/null || true
  systemctl daemon-reload
  # VERSION-HASH is ours: others may have put something beside it.
  for home in /opt/quorate/*-???????? /opt/etcd/*-????????; do
    [ -d "$home/bin" ] || continue
    for link in /usr/local/bin/*; do
      case $(readlink "$link" || true) in "$home"/*) rm "$link" ;; esac
    done
    rm -rf "$home"
  done
  rm -rf "$previous" "$previous.new"
  rmdir /opt/quorate /opt/etcd 2>/dev/null || true
}

log() { journalctl --unit="$unit" --lines=10 --no-pager --output=cat || true; }
`;
