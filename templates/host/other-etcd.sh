# An etcd that others set up under the member's unit name.

# While it exists, a member that was taken over accepts peers whose certificates Quorate did not issue.
# The next start removes it.
lenient=/run/systemd/system/$unit.service.d/taking-over.conf

has_member() { [ -e "$etc/member.env" ] || has_lost_settings; }

# The unit's command line and environment, its environment files, and the configuration files that these name.
other_settings() {
  text=$(
    property ExecStart "$unit"
    property Environment "$unit"
    property EnvironmentFiles "$unit" | while read -r file _; do grep -sv '^ *#' "$file" || true; done
  )
  printf '%s\n' "$text"
  for file in $(printf '%s\n' "$text" | setting_values 'config-file|CONFIG_FILE'); do grep -sv '^ *#' "$file" || true; done
}

# Prints the values of the flags, variables and YAML fields whose names match $1.
setting_values() { tr -d "\"'\\\\" | grep -oE "($1)[=: ]+[^ ]+" | sed -E "s/^($1)[=: ]+//"; }

# Whether the database $1 has a key. Its entries begin with a revision: eight bytes, an underscore, and eight more.
has_revisions() {
  [ "$(wc -c <"$1")" -gt 4000000 ] || tr -c '\000_' x <"$1" | tr '\000' 0 | grep -qE '000[0x_]{5}_00000000'
}

# Whether the data of a stopped unit has keys. A unit that starts a script or a container may keep it anywhere.
stopped_store() {
  home=$(property WorkingDirectory "$unit" | sed 's/^[!-]*//')
  found=
  for folder in $(other_settings | setting_values 'data-dir|DATA_DIR') "${home:-/}"/*.etcd; do
    case $folder in *[$%]*) found=${found:-unknown} ;; /*) ;; *) folder=$home/$folder ;; esac
    [ -f "$folder/member/snap/db" ] || continue
    if has_revisions "$folder/member/snap/db"; then printf 'other-store stopped-used\nother-data %s\n' "$folder"; return 0; fi
    found=empty
  done
  if [ -z "$found" ] && { has_own_unit || property ExecStart "$unit" | grep -qE 'path=([^ ]*/)?etcd '; }; then found=empty; fi
  if [ "$found" = empty ]; then echo "other-store stopped"; else echo "other-store stopped-unknown"; fi
}

# If another store has the member's unit name: whether it has keys. While it runs, only metrics without TLS can show that it has none.
other_store() {
  if has_member; then return 0; fi
  case $(property ActiveState "$unit") in
    active | activating | reloading) ;;
    *) [ "$(property LoadState "$unit")" != loaded ] || stopped_store; return 0 ;;
  esac
  count=$(for each in $(own_ports); do http_get "$each" /metrics; done | sed -n 's/^etcd_debugging_mvcc_keys_total //p' | sort -u)
  case $count in 0) echo empty ;; "") echo unknown ;; *) echo used ;; esac | sed 's/^/other-store /'
}

# Renames the unit and its drop-ins so that systemd ignores them.
keep_foreign_unit() {
  for old in "$units/$unit.service.d" "$units/$unit.service"; do
    if [ ! -e "$old" ] || grep -qs quorate "$old" "$old/kept.conf"; then continue; fi
    kept=$old.before-quorate
    [ ! -e "$kept" ] || kept=$kept-$(date -u +%Y%m%dT%H%M%SZ)
    mv "$old" "$kept"
  done
}

has_foreign_unit() { [ -f "$units/$unit.service" ] && ! grep -q quorate "$units/$unit.service" && ! has_member; }
