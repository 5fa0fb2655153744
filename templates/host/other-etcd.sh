# An etcd that others set up under the member's unit name.

# While it exists, a member that was taken over accepts peers whose certificates Quorate did not issue.
# The next start removes it.
lenient=/run/systemd/system/$unit.service.d/taking-over.conf

has_member() { [ -e "$etc/member.env" ] || has_lost_settings; }

# If another store runs under the member's unit name: whether it has keys. Only metrics without TLS can show that it has none.
other_store() {
  if has_member; then return 0; fi
  case $(property ActiveState "$unit") in
    active | activating | reloading) ;;
    *) [ "$(property LoadState "$unit")" != loaded ] || echo stopped; return 0 ;;
  esac
  count=$(for each in $(own_ports); do http_get "$each" /metrics; done | sed -n 's/^etcd_debugging_mvcc_keys_total //p' | sort -u)
  case $count in 0) echo empty ;; "") echo unknown ;; *) echo used ;; esac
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
