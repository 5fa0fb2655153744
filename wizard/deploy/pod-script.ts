/** The part of host-script.ts for members that the kubelet runs as static pods. */
export const podScript = String.raw`
manifests=/etc/kubernetes/manifests
# The manifest while no pod shall run, and the name of the image that was brought.
ready=/etc/kubernetes/quorate

facts() {
  ! pgrep -x kubelet >/dev/null || echo "kubelet runs"
  manifest=$manifests/$name.yaml
  if [ -e "$manifest" ]; then
    echo "state active"
    sha256sum "$manifest" | sed "s/^/file /"
  else manifest=$ready/$name.yaml
  fi
  [ ! -e "$manifest" ] || sed -n "/- name: ETCD_/ { N; s/.*- name: \(.*\)\n *value: /setting \1=/p }" "$manifest"
  image=$(cat "$ready/image" 2>/dev/null || true)
  ! images | grep -qxF "$(echo "$image" | sed "s/@.*//")" || echo "program $image"
}

# containerd or CRI-O, which has its images in common with podman.
has_containerd() { [ -S /run/containerd/containerd.sock ]; }
images() {
  if has_containerd; then ctr --namespace k8s.io images ls -q; else podman images --format "{{.Repository}}:{{.Tag}}"; fi
}

install_program() {
  if has_containerd; then ctr --namespace k8s.io images import "$1"; else podman load --input "$1"; fi >/dev/null
  mkdir -p -m 755 "$ready"
  echo "$2" >"$ready/image"
}

# The kubelet starts a pod as soon as its manifest is there, so this comes later.
install_files() {
  tar -xf "$1" -C / --no-same-owner --no-overwrite-dir --transform "s|^etc/kubernetes/manifests|etc/kubernetes/quorate|"
}

# Lets the member begin a cluster, where its settings say that it joins one.
found() { sed -i "/ETCD_INITIAL_CLUSTER_STATE/ { n; s/existing/new/ }" "$ready/$name.yaml"; }

start() {
  [ "$1" = start ] || stop
  mkdir -p -m 755 "$manifests"
  cp "$ready/$name.yaml" "$manifests/.$name"
  mv "$manifests/.$name" "$manifests/$name.yaml"
}

listens() {
  awk "\$4 == \"0A\" && \$2 ~ /:$(printf %04X "$port")\$/ {found = 1} END {exit !found}" /proc/net/tcp /proc/net/tcp6 2>/dev/null
}

stop() {
  if [ -e "$ready/$name.yaml" ]; then rm -f "$manifests/$name.yaml"
  elif [ -e "$manifests/$name.yaml" ]; then mkdir -p -m 755 "$ready"; mv "$manifests/$name.yaml" "$ready/"
  fi
  for _ in $(seq 50); do
    listens || return 0
    sleep 1
  done
  fail "the kubelet did not stop the pod within 50 s"
}

give_data() { chown -R root:root "$data"; }

uninstall() {
  stop
  # containerd has further names for an image that pods have used.
  if has_containerd; then
    ctr --namespace k8s.io images ls |
      awk "\$1 ~ /^localhost\\/quorate:/ {ours[\$3]} {of[\$1] = \$3} END {for (name in of) if (of[name] in ours) print name}" |
      while read -r image; do ctr --namespace k8s.io images rm "$image" >/dev/null; done
  else
    images | grep "^localhost/quorate:" | xargs -r podman rmi --force >/dev/null
  fi
  rm -rf "$ready"
}

log() { tail -qn 10 /var/log/pods/kube-system_"$unit-$(echo "$name" | tr "[:upper:]" "[:lower:]")"-*/*/*.log 2>/dev/null || true; }
`;
