/** The part of host-script.ts that says whose member a host has, whatever its engine and run mode. installation.ts reads the output. */
export const ownerScript = String.raw`
# The cluster, member, CA and generation of DIR that this host was deployed from. Earlier releases wrote none.
record=/etc/quorate/deployment

pod_settings() { sed -n "/- name: ETCD_/ { N; s/.*- name: \(.*\)\n *value: /\1=/p }" "$1"; }

installed_manifest() {
  for manifest in /etc/kubernetes/manifests/*.yaml /etc/kubernetes/quorate/*.yaml; do
    if grep -qs /etc/quorate/peer.crt "$manifest" && grep -q ETCD_NAME "$manifest"; then echo "$manifest"; return; fi
  done
}

installed_run() {
  if [ -n "$(installed_manifest)" ] && { [ "$run" = static-pod ] || [ ! -e /etc/quorate/member.env ]; }; then echo static-pod
  elif [ -e /etc/quorate/member.env ]; then echo systemd
  fi
}

installed_settings() {
  case $(installed_run) in
    systemd) grep "^ETCD_" /etc/quorate/member.env || true ;;
    static-pod) pod_settings "$(installed_manifest)" ;;
  esac
}

installed_crl() {
  if [ "$(installed_run)" = systemd ]; then echo /etc/quorate-crl/ca.crl.der; else echo /etc/quorate/ca.crl.der; fi
}

# Describes the owner of the settings on standard input, of the CA certificates $1, the revocation list $2 and the record $3.
describe() {
  tr -d "\"" | sed -n "s/^ETCD_INITIAL_CLUSTER_TOKEN=/owner-cluster /p; s/^ETCD_NAME=/owner-member /p
    s,^ETCD_DATA_DIR=/var/lib/etcd\$,owner-engine etcd,p; s,^ETCD_DATA_DIR=/var/lib/quorate\$,owner-engine included,p"
  [ ! -r "$1" ] || awk "/^-----BEGIN/ {body = \"\"; next} /^-----END/ {print \"owner-ca\", body; next} {body = body \$1}" "$1"
  [ ! -r "$2" ] || echo "owner-crl $(base64 -w 0 "$2")"
  [ ! -e "$3" ] || { echo "owner-record $3"; sed "s/^/record-/" "$3"; echo; }
}

identify() {
  if [ -n "$(installed_settings)" ]; then
    echo "owner-state installed"
    echo "owner-run $(installed_run)"
    installed_settings | describe /etc/quorate/ca.crt "$(installed_crl)" $record
  elif [ -r "$left" ] && { [ -n "$(used)" ] || [ ! -e $record ]; }; then
    if [ -n "$(used)" ]; then echo "owner-state removed"; else echo "owner-state archived"; fi
    describe "$left.ca" "$left.crl" "$(if [ -e $record ]; then echo $record; else echo "$left.record"; fi)" <"$left"
  elif [ -e $record ]; then
    echo "owner-state reserved"
    sed -n "s/^\(cluster\|member\|engine\|run\) /owner-&/p" $record
    describe /etc/quorate/ca.crt "$(installed_crl)" $record </dev/null
  fi
}

# Writes the record on standard input, unless the host has a generation that its "known" lines lack: another copy of DIR was faster.
record() {
  wanted=$(cat)
  echo "$wanted" | grep -qx end || fail "the copy is incomplete"
  lock
  present=$(sed -n "s/^generation \([0-9a-f]\{16\}\)\$/\1/p" $record 2>/dev/null || true)
  [ -z "$present" ] || echo "$wanted" | grep -qxF "known $present" || fail "it has just been deployed from another copy of this folder"
  ! echo "$wanted" | grep -qxF "generation $present" || return 0
  mkdir -p -m 700 /etc/quorate
  echo "$wanted" | grep -vE "^(known |end\$)" >$record.new
  sync $record.new
  mv $record.new $record
}
`;
