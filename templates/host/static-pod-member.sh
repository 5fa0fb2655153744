# Installs, starts and inspects a member that the kubelet runs as a static pod.
run=static-pod
name=$4
. ./common.sh
# The kubelet starts a pod as soon as its manifest is in its folder. So manifests are uploaded to $ready, and "start" copies them.
ready=/etc/kubernetes/$prefix
uploaded_manifest=$ready/$name$suffix.yaml
active_manifest=/etc/kubernetes/manifests/$name$suffix.yaml
repository=localhost/$prefix
# An image that was uploaded and is not imported yet: importing it would replace another build of the same version.
uploaded_image=/var/lib/$prefix-image.tar
# While an upgrade is unconfirmed: the manifest that ran before it, and the name of its image if that was uploaded.
previous=$ready/.previous
# The log files that existed when the member was last started on request.
earlier_logs=$ready/.logs
# The kubelet appends the node's name.
pod=$unit-$(echo "$name" | tr '[:upper:]' '[:lower:]')
. ./pods.sh
. ./tools.sh
. ./facts.sh
. ./listeners.sh
. ./data.sh
. ./first-data.sh
. ./rollback.sh
. ./owner.sh
. ./removal.sh
. ./actions.sh

runtime_tools() { echo xargs; }

release_folders() { echo /var/lib; }

start_files() { echo "$uploaded_manifest"; }

next_settings() { pod_settings "$uploaded_manifest"; }

set_setting() { sed -i "/name: $1\$/ { n; s|value: .*|value: $2|; }" "$uploaded_manifest"; }

member_pids() { grep -lsF "ETCD_PEER_CERT_FILE=$etc/peer.crt" /proc/[0-9]*/environ | cut -d / -f 3; }

ctr_images() { ctr --namespace k8s.io images "$@"; }

images() { if has_containerd; then ctr_images ls -q; else podman images --format '{{.Repository}}:{{.Tag}}'; fi; }

tag() { if has_containerd; then ctr_images tag --force "$1" "$2"; else podman tag "$1" "$2"; fi >/dev/null; }

tag_in() { sed 's/@.*//' "$1" 2>/dev/null || true; }

# The file that describes the release in the imported image $1.
facts_file() { echo "$ready/.image-${1##*@}"; }

image_of() { sed -n 's/^ *image: //p' "$1" | tr -d '"'; }

# The members that a cluster began with matter only at a member's first start.
without_initial_cluster() { awk '/^#/ {next} /- name: ETCD_INITIAL_CLUSTER(_STATE)?$/ {getline; next} {print}' "$1"; }

# The kubelet reads every file in its folder that is not hidden, and runs only one of those that name the same pod.
manifest_copies() {
  grep -lsE "^  name: \"?$pod\"?\$" "${active_manifest%/*}"/* | grep -vxF "$active_manifest" || true
}

# Whether the process $1 lacks a setting of the manifest. Its further variables may come from the image or the kubelet.
# Values with an escape or a reference are not compared, because the kubelet rewrites them.
lacks_settings() {
  running=$(tr '\0' '\n' 2>/dev/null <"/proc/$1/environ" | grep '^ETCD_') || return 1
  pod_settings "$active_manifest" | grep -vE '^ETCD_INITIAL_CLUSTER(_STATE)?=|[\\$]' | tr -d '"' | grep -qvxF "$running"
}

runtime_facts() {
  manifest_copies | sed 's/^/manifest-copy /'
  if grep -qsx kubelet /proc/[0-9]*/comm; then echo "kubelet runs"; fi
  [ "$(systemctl is-enabled kubelet 2>/dev/null || true)" != disabled ] || echo "disabled kubelet"
  manifest=$uploaded_manifest
  if [ -e "$active_manifest" ]; then
    echo "state active"
    manifest=$active_manifest
    pod_settings "$manifest" | tr -d '"' | sed -n 's/^ETCD_\(INITIAL_\)*ADVERTISE_\(.*\)_URLS=/runs-at \2 /p'
    # Unlike $due, this survives a reboot, at which the kubelet does not get the uploaded manifest.
    if [ -e "$uploaded_manifest" ] && [ "$(without_initial_cluster "$manifest")" != "$(without_initial_cluster "$uploaded_manifest")" ]; then
      echo "restart settings"
    fi
    for pid in $(member_pids); do ! lacks_settings "$pid" || echo "restart settings"; done
  fi
  [ -e "$manifest" ] || return 0
  pod_settings "$manifest" | sed 's/^/setting /'
  file_facts "$uploaded_manifest"
  text_fact "$uploaded_manifest"
  image=$(image_of "$manifest")
  echo "${image%@*}" | sed -nE 's,.*:v?([0-9]+[.][0-9]+[.][0-9]+)[^/]*$,version \1,p'
  # An image without a file of facts can be inspected only while it runs.
  cat "$(facts_file "$(cat "$ready/image" 2>/dev/null || true)")" 2>/dev/null ||
    for pid in $(member_pids); do release_facts "" "/proc/$pid/root/opt/quorate/${image##*:}"; done
  case $image in
    "$repository":*) if [ -e "$ready/image" ] && images | grep -qxF "$(tag_in "$ready/image")"; then echo "program $(cat "$ready/image")"; fi ;;
    *) echo "program $image" ;;
  esac
}

# Oldest first. The kubelet begins one for each start of the container, and numbers them: 0.log, 1.log.
log_files() { find "/var/log/pods/kube-system_$pod"-*/"$command" -name '*.log' -exec ls -tr {} + 2>/dev/null || true; }

log_file() { log_files | tail -n 1; }

process() {
  newest=$(log_file)
  echo "invocation $newest"
  [ -n "$newest" ] && [ -e "$earlier_logs" ] || return 0
  # The numbers continue if the same manifest has run before.
  last=$(grep -F "${newest%/*}/" "$earlier_logs" | sed 's,.*/,,; s/[.]log$//' | tail -n 1)
  restarts=$(($(basename "$newest" .log) - ${last:--1} - 1))
  [ $restarts -le 0 ] || echo "crashes $restarts"
}

# Unlike a unit, a pod has no steps after the start of its process.
await_started() { :; }

process_log() { log_file | xargs -r tail -n "$1"; }

is_enabled() { [ -e "$active_manifest" ]; }

store_release() { mv "$1" "$uploaded_image"; }

# Runs the uploaded image in a chroot. It contains the libraries that its native modules need.
test_release() {
  unpacked=$(mktemp -d /var/lib/.quorate-XXXXXX)
  trap 'rm -rf "$unpacked"' EXIT
  tar -xOf "$uploaded_image" layer.tar | tar -xzpof - -C "$unpacked"
  chroot "$unpacked" /usr/local/bin/quorate --version >/dev/null
}

is_upgrading() { [ -d "$previous" ]; }

forget_previous() { rm -rf "$previous" "$previous.new"; }

save_previous() {
  forget_previous
  mkdir "$previous.new"
  if [ -e "$active_manifest" ]; then cp "$active_manifest" "$previous.new/manifest"; else cp "$uploaded_manifest" "$previous.new/manifest"; fi
  if [ -e "$ready/image" ] && tag "$(tag_in "$ready/image")" "$repository:previous"; then cp "$ready/image" "$previous.new/"; fi
  mv "$previous.new" "$previous"
}

# Imports the uploaded image $1, unless the kubelet pulls it. With $2 = upgrade, "roll_back" can undo that.
switch_release() {
  public_folder "$ready"
  if [ "$2" = upgrade ]; then
    require_restart version
    is_upgrading || save_previous
  fi
  case $1 in "$repository":*@*) ;; *) return 0 ;; esac
  if has_containerd; then ctr_images import "$uploaded_image"; else podman load --input "$uploaded_image"; fi >/dev/null
  # It is in no registry, so a kubelet that is short of disk space must not delete it.
  if has_containerd; then ctr_images label "${1%@*}" io.cri-containerd.pinned=pinned >/dev/null; fi
  home=${1%@*}
  home=opt/quorate/${home##*:}
  tar -xOf "$uploaded_image" layer.tar | tar -xzOf - "$home/sbom.cdx.json" "$home/dist/bundle/code-id" 2>/dev/null |
    parse_release "" >"$(facts_file "$1")"
  echo "$1" >"$ready/image"
  rm "$uploaded_image"
}

restore_release() {
  if [ -e "$previous/image" ]; then
    tag "$repository:previous" "$(tag_in "$previous/image")"
    cp "$previous/image" "$ready/image"
  fi
  cp "$previous/manifest" "$uploaded_manifest"
}

install_files() { install_tree "$1"; }

start() {
  [ "$1" = start ] || stop
  # The kubelet would create it with mode 0755.
  private_folder "$data"
  chmod go-rwx "$data"
  # The pod of etcd does not start without this folder.
  [ "$command" != etcd ] || is_data_link_dangling || mkdir -p "$data/member"
  log_files >"$earlier_logs"
  public_folder "$(dirname "$active_manifest")"
  cp "$uploaded_manifest" "$(staged "$active_manifest")"
  mv "$(staged "$active_manifest")" "$active_manifest"
}

stop() {
  if [ -e "$uploaded_manifest" ]; then rm -f "$active_manifest"
  elif [ -e "$active_manifest" ]; then public_folder "$ready"; mv "$active_manifest" "$uploaded_manifest"
  fi
  await_pod_exit "^$pod-" || fail "the kubelet did not stop the pod within 100 s"
}

own_data() { chown -R root:root "$data"; }

uninstall() {
  # A manifest of that name may be another installation of etcd.
  if [ -e "$uploaded_manifest" ] || grep -qs "$etc/" "$active_manifest"; then stop; fi
  if has_containerd; then
    # containerd has further names for an image that pods have used. Another instance may have the same image.
    ctr_images ls | awk -v own="$repository:" '
      index($1, own) == 1 {print $1; ours[$3]; next}
      /^localhost\// {shared[$3]; next}
      {digest[$1] = $3}
      END {for (image in digest) if (digest[image] in ours && !(digest[image] in shared)) print image}' |
      while read -r image; do ctr_images rm "$image" >/dev/null; done
  else
    images | grep "^$repository:" | xargs -r podman rmi --force >/dev/null
  fi
  rm -rf "$ready" "$uploaded_image"
}
