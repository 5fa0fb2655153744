# Reports work by hand that the digests of the files do not show. It prints these facts:
#   defect PATH WHAT    installing that file again repairs it
#   data-owner other    starting the member repairs it
#   restart settings    restarting the member repairs it
#   override UNIT PATH, untried UNIT PATH    a drop-in, which is the administrator's to change

# Only these variables may differ between a running member and its settings.
first_start_variables='^ETCD_(INITIAL_CLUSTER|INITIAL_CLUSTER_STATE|FORCE_NEW_CLUSTER|UNSUPPORTED_ARCH)='

property() { TZ=UTC systemctl show --value --property="$1" "$2" 2>/dev/null || true; }

defects() { while read -r path; do echo "defect $path $1"; done; }

permission_defects() {
  find "$etc" "$etc-crl" "$units/$unit.service" "$units/$prefix-"* -type f ! -user 0 | defects "does not belong to root"
  find "$etc" -prune ! -user 0 | sed 's,$,/ca.crt,' | defects "is in a folder that does not belong to root"
  find "$etc" -name '*.key' -perm -004 | defects "can be read by all users"
  [ -z "$(find "$etc-crl" \( -type d ! -perm -001 \) -o \( -type f ! -perm -004 \))" ] ||
    echo "defect $etc-crl/ca.crl.der can't be read by the member"
}

# The unit $1 would not start at boot.
boot_defect() {
  [ -e "$units/$1" ] || return 0
  case $(systemctl is-enabled "$1" || true) in
    enabled) ;;
    masked*) echo "defect $units/$1 is masked" ;;
    *) echo "defect $units/$1 is not enabled" ;;
  esac
}

timer_defects() {
  for timer in "$upkeep.timer" "$upkeep-access.timer"; do
    boot_defect "$timer"
    [ ! -e "$units/$timer" ] || systemctl is-active --quiet "$timer" || echo "defect $units/$timer is not active"
  done
}

copy_defects() {
  for name in ca.crt server.crt server.key peer.crt peer.key; do
    [ "$(sha256sum <"$etc/$name")" = "$(sha256sum <"/run/$prefix/$name")" ] || echo "defect $etc/$name is not copied to /run/$prefix"
  done
}

settings_in() { grep '^ETCD_' | grep -vE "$first_start_variables" | sed 's/^\([^=]*=\)"/\1/; s/\\\(.\)/\1/g; s/"$//' | sort; }

runs_with_its_settings() {
  [ "$(tr '\0' '\n' <"/proc/$(main_pid)/environ" | sed 's/\\/&&/g' | settings_in)" = "$(settings_in <"$etc/member.env")" ]
}

# Without member.env: what the record says, and the process if it still runs.
remembered_settings() {
  sed -n 's/^member /ETCD_NAME=/p; s/^cluster /ETCD_INITIAL_CLUSTER_TOKEN=/p' "$record"
  tr '\0' '\n' 2>/dev/null <"/proc/$(main_pid)/environ" | grep '^ETCD_' || true
}

can_open_its_data() {
  for entry in $(used_data); do
    [ ! -d "$data/$entry" ] || [ -z "$(find "$data/$entry" ! -user "$(property User "$unit")")" ] || return 1
  done
}

# systemd also gives a-b.service the drop-ins of a-.service.
drop_in_folders() {
  echo "$1.d"
  stem=${1%.service}
  while [ "${stem%-*}" != "$stem" ]; do
    stem=${stem%-*}
    echo "$stem-.service.d"
  done
}

# The drop-ins of the unit $1, whether or not systemd has loaded them. Quorate's own ones in /run last for one start.
drop_ins() {
  drop_in_folders "$1" | while read -r folder; do
    find "$units/$folder" "/run/systemd/system/$folder" "/usr/lib/systemd/system/$folder" -name '*.conf' || true
  done | grep -vE '^/run/.*/(taking-over|force-new-cluster)[.]conf$' || true
}

# The lines of the drop-in $1, and of its environment files as Environment= lines. An EnvironmentFile= stays if it
# resets the list, or has a pattern or specifier, since its effect is unknown then.
expanded_drop_in() {
  literal='^ *EnvironmentFile *= *-?(/[^*?[%]*[^*?[% ]) *$'
  grep -vE "$literal" "$1" || true
  sed -nE "s,$literal,\\1,p" "$1" | while read -r file; do
    sed -n 's/^ *ETCD_/Environment=ETCD_/p' "$file" 2>/dev/null || true
  done
}

overrides_plan() {
  expanded_drop_in "$1" | sed 's/ETCD_UNSUPPORTED_ARCH//g' |
    grep -qE '^ *((ExecStart|EnvironmentFile) *=|(Unset)?Environment *=.*ETCD_)'
}

# Any line of a drop-in may keep a unit from starting. That is known only once the unit has started with it.
drop_in_facts() {
  started=$(property ExecMainStartTimestamp "$1")
  drop_ins "$1" | while read -r path; do
    if overrides_plan "$path"; then echo "override $1 $path"
    elif [ -n "$started" ] && [ "$(stat -c %Z "$path")" -gt "$(date -d "$started" +%s)" ]; then echo "untried $1 $path"
    fi
  done
  # Those for all services may be generated at every reload, so their age means nothing.
  for path in "$units"/service.d/*.conf /run/systemd/system/service.d/*.conf; do
    if [ -e "$path" ] && overrides_plan "$path"; then echo "override $1 $path"; fi
  done
}

running_member_facts() {
  boot_defect "$unit.service"
  copy_defects
  can_open_its_data || echo "restart settings"
  # With an override, a restart would not help.
  drop_in_facts "$unit.service" | grep -q '^override ' || runs_with_its_settings || echo "restart settings"
}

by_hand_facts() {
  has_member || return 0
  can_open_its_data || echo "data-owner other"
  permission_defects
  timer_defects
  boot_defect "$portal.service"
  for each in "$unit" "$portal" "$prefix-certificates"; do drop_in_facts "$each.service"; done
  if [ "$(property ActiveState "$unit")" = active ]; then running_member_facts; fi
}
