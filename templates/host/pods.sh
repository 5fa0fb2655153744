# Asks the container runtime about static pods.

# containerd, or else CRI-O, which shares its images with podman.
has_containerd() { [ -S /run/containerd/containerd.sock ]; }

# Whether a pod in kube-system whose name matches $1 still has its sandbox or a container. So it does if the runtime fails to respond.
pod_runs() {
  if has_containerd && has_command ctr; then
    filter="labels.\"io.kubernetes.pod.namespace\"==kube-system,labels.\"io.kubernetes.pod.name\"~=\"$1\""
    containers=$(ctr --namespace k8s.io containers ls -q "$filter") || return 0
    tasks=$(ctr --namespace k8s.io tasks ls -q) || return 0
    [ -n "$containers" ] && echo "$tasks" | grep -qxF "$containers"
  else
    has_command crictl && [ -n "$(crictl pods -q --namespace kube-system --state ready --name "$1" 2>/dev/null)" ]
  fi
}

listens() { listening_sockets | grep -q ":$(printf %04X "$port")\$"; }

# Waits up to 100 s until that pod is gone. A closed port is not enough: the kubelet may be about to restart its container.
await_pod_exit() {
  deadline=$(($(date +%s) + 100))
  while listens || pod_runs "$1"; do
    [ "$(date +%s)" -lt "$deadline" ] || return 1
    sleep 1
  done
}
