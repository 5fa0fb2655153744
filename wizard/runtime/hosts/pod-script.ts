/** The part of host-script.ts for members that the kubelet runs as static pods. */
export const podScript = String.raw`
manifests=/etc/kubernetes/manifests
# The manifest while no pod shall run, and the name of the image that was brought.
ready=/etc/kubernetes/quorate
run=static-pod
# An image that was uploaded and is not imported yet: importing it would replace another build of the same version.
uploaded=/var/lib/quorate-image.tar
# While an upgrade is unconfirmed: the name of the image that ran before it.
previous=$ready/.previous

facts() {
  ! pgrep -x kubelet >/dev/null || echo "kubelet runs"
  manifest=$manifests/$name.yaml
  if [ -e "$manifest" ]; then
    echo "state active"
    sha256sum "$manifest" | sed "s/^/file /"
  else manifest=$ready/$name.yaml
  fi
  [ ! -e "$manifest" ] || pod_settings "$manifest" | sed "s/^/setting /"
  image=$(cat "$ready/image" 2>/dev/null || true)
  ! images | grep -qxF "$(tag_in "$ready/image")" || echo "program $image"
}

tag_in() { sed "s/@.*//" "$1" 2>/dev/null || true; }

logs() { ls -tr /var/log/pods/kube-system_"$unit-$(echo "$name" | tr "[:upper:]" "[:lower:]")"-*/*/*.log 2>/dev/null || true; }

# The kubelet begins a log file for each start of the container.
process() { echo "invocation $(logs | tail -n 1)"; }

is_enabled() { [ -e "$manifests/$name.yaml" ]; }

# containerd or CRI-O, which has its images in common with podman.
has_containerd() { [ -S /run/containerd/containerd.sock ]; }
images() {
  if has_containerd; then ctr --namespace k8s.io images ls -q; else podman images --format "{{.Repository}}:{{.Tag}}"; fi
}

tag() {
  if has_containerd; then ctr --namespace k8s.io images tag --force "$1" "$2"; else podman tag "$1" "$2"; fi >/dev/null
}

install_program() { mv "$1" $uploaded; }

# Runs the uploaded image in a chroot. It contains the libraries that its native modules need.
try_program() {
  unpacked=$(mktemp -d /var/lib/.quorate-XXXXXX)
  trap "rm -rf $unpacked" EXIT
  tar -xOf $uploaded layer.tar | tar -xzf - -C "$unpacked" --no-same-owner
  chroot "$unpacked" /usr/local/bin/quorate --version >/dev/null
}

# Imports the uploaded image, whose name is $1. With $2 = upgrade, "roll_back" can undo that.
link() {
  public_folder "$ready"
  if [ "$2" = upgrade ] && [ ! -d "$previous" ] && [ -e "$ready/image" ]; then
    rm -rf "$previous.new"
    mkdir "$previous.new"
    tag "$(tag_in "$ready/image")" localhost/quorate:previous
    cp "$ready/image" "$previous.new/"
    mv "$previous.new" "$previous"
  fi
  require_restart
  if has_containerd; then ctr --namespace k8s.io images import $uploaded; else podman load --input $uploaded; fi >/dev/null
  echo "$1" >"$ready/image"
  rm $uploaded
}

# Restarts the member with its previous image.
roll_back() {
  [ -d "$previous" ] || fail "there is no previous release"
  tag localhost/quorate:previous "$(tag_in "$previous/image")"
  sed -i "s|localhost/quorate:[0-9A-Za-z._-]*|$(tag_in "$previous/image")|" "$ready/$name.yaml"
  cp "$previous/image" "$ready/image"
  start restart
  rm -rf "$previous" "$due"
}

# The kubelet starts a pod as soon as its manifest is there, so this comes later.
install_files() { install_tree "$1" --transform "s|^etc/kubernetes/manifests|etc/kubernetes/quorate|"; }

# Lets the member begin a cluster, where its settings say that it joins one.
found() { sed -i "/ETCD_INITIAL_CLUSTER_STATE/ { n; s/existing/new/ }" "$ready/$name.yaml"; }

start() {
  [ "$1" = start ] || stop
  public_folder "$manifests"
  cp "$ready/$name.yaml" "$manifests/.$name"
  mv "$manifests/.$name" "$manifests/$name.yaml"
}

stop() {
  if [ -e "$ready/$name.yaml" ]; then rm -f "$manifests/$name.yaml"
  elif [ -e "$manifests/$name.yaml" ]; then public_folder "$ready"; mv "$manifests/$name.yaml" "$ready/"
  fi
  for _ in $(seq 50); do
    listens || return 0
    sleep 1
  done
  fail "the kubelet did not stop the pod within 50 s"
}

give_data() { chown -R root:root "$data"; }

uninstall() {
  # A manifest of that name may be another installation of etcd.
  if [ -e "$ready/$name.yaml" ] || grep -qs /etc/quorate "$manifests/$name.yaml"; then stop; fi
  # containerd has further names for an image that pods have used.
  if has_containerd; then
    ctr --namespace k8s.io images ls |
      awk "\$1 ~ /^localhost\\/quorate:/ {ours[\$3]} {of[\$1] = \$3} END {for (name in of) if (of[name] in ours) print name}" |
      while read -r image; do ctr --namespace k8s.io images rm "$image" >/dev/null; done
  else
    images | grep "^localhost/quorate:" | xargs -r podman rmi --force >/dev/null
  fi
  rm -rf "$ready" $uploaded
}

log() { logs | tail -n 1 | xargs -r tail -n 10; }
`;
