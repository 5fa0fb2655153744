# Says whose member the host has, whatever its engine and run mode. wizard/members/runtime/hosts/installation.ts reads the output.

# The cluster, member, CA and generation of DIR that this host was deployed from. A host with copied files has none.
record=$etc/deployment

pod_settings() { awk '/- name: ETCD_/ {name = $3; getline; sub(/^ *value: /, ""); print name "=" $0}' "$1"; }

installed_manifest() {
  for manifest in /etc/kubernetes/manifests/*.yaml "/etc/kubernetes/$prefix"/*.yaml; do
    if grep -qs "$etc/peer.crt" "$manifest" && grep -q ETCD_NAME "$manifest"; then echo "$manifest"; return; fi
  done
}

installed_run() {
  if [ -n "$(installed_manifest)" ] && { [ "$run" = static-pod ] || [ ! -e "$etc/member.env" ]; }; then echo static-pod
  elif [ -e "$etc/member.env" ]; then echo systemd
  fi
}

installed_settings() {
  case $(installed_run) in
    systemd) grep '^ETCD_' "$etc/member.env" || true ;;
    static-pod) pod_settings "$(installed_manifest)" ;;
  esac
}

installed_crl() {
  if [ "$(installed_run)" = systemd ]; then echo "$etc-crl/ca.crl.der"; else echo "$etc/ca.crl.der"; fi
}

# Describes the owner of the settings on standard input, of the CA certificates $1, the revocation list $2 and the record $3.
describe() {
  tr -d '"' | awk -F = '
    $1 == "ETCD_INITIAL_CLUSTER_TOKEN" {print "owner-cluster", $2}
    $1 == "ETCD_NAME" {print "owner-member", $2; engine = engine == "" ? "etcd" : engine}
    $1 == "ETCD_INITIAL_ACCESS_FILE" {engine = "included"}
    END {if (engine != "") print "owner-engine", engine}'
  [ ! -r "$1" ] || awk '/^# pki.trustedCas/ {exit} /^-----BEGIN/ {body = ""; next} /^-----END/ {print "owner-ca", body; next} {body = body $1}' "$1"
  [ ! -r "$2" ] || echo "owner-crl $(one_line_base64 "$2")"
  [ ! -e "$3" ] || { echo "owner-record $3"; sed 's/^/record-/' "$3"; echo; }
}

# Whether member.env was deleted from a host on which the member has run. The record still says whose the data is.
has_lost_settings() {
  [ ! -e "$etc/member.env" ] && [ -e "$etc/peer.crt" ] && [ ! -e "$unstarted" ] && [ ! -e "$etc/.taking-over" ] &&
    grep -qsx 'run systemd' "$record"
}

identify() {
  if [ -n "$(installed_settings)" ]; then
    echo "owner-state installed"
    echo "owner-run $(installed_run)"
    installed_settings | describe "$etc/ca.crt" "$(installed_crl)" "$record"
  elif [ -r "$left" ] && { [ -n "$(used_data)" ] || [ ! -e "$record" ]; }; then
    if [ -n "$(used_data)" ]; then echo "owner-state removed"; else echo "owner-state archived"; fi
    describe "$left.ca" "$left.crl" "$(if [ -e "$record" ]; then echo "$record"; else echo "$left.record"; fi)" <"$left"
  elif [ -e "$record" ]; then
    if has_lost_settings; then echo "owner-state installed"; else echo "owner-state reserved"; fi
    grep -E '^(cluster|member|engine|run) ' "$record" | sed 's/^/owner-/'
    describe "$etc/ca.crt" "$(installed_crl)" "$record" </dev/null
  fi
}

# Writes the record on standard input, unless the host has a generation that its "known" lines lack: another copy of DIR was faster.
record() {
  wanted=$(cat)
  echo "$wanted" | grep -qx end || fail "the copy is incomplete"
  lock
  present=$(sed -n 's/^generation \([0-9a-f]\{16\}\)$/\1/p' "$record" 2>/dev/null || true)
  [ -z "$present" ] || echo "$wanted" | grep -qxF "known $present" || fail "it has just been deployed from another copy of this folder"
  if echo "$wanted" | grep -qxF "generation $present"; then return 0; fi
  private_folder "$etc"
  echo "$wanted" | grep -vE '^(known |end$)' >"$record.new"
  sync "$record.new"
  mv "$record.new" "$record"
}
