#!/bin/sh
# A host that runs pods, for node.ts: in the present network, with sshd, containerd and a kubelet.
#   kubelet.sh run FOLDER   until it is killed. Prints the host key. The key in FOLDER/key signs in.
#   kubelet.sh run FOLDER VERSION   the same with the images of a control plane. Its kubelet starts once /run/join exists.
#   kubelet.sh attach FOLDER ADDRESS   like run, in a network namespace of its own on the bridge
#   kubelet.sh clean        removes the control groups of the pods, when it was killed
set -eu
if [ "$1" = clean ]; then
  for group in /sys/fs/cgroup/k8s.io /sys/fs/cgroup/*/k8s.io; do
    # A group is busy until the last of its processes has ended.
    tries=0
    while [ -d "$group" ] && ! find "$group" -depth -type d -exec rmdir {} + 2>/dev/null; do
      tries=$((tries + 1))
      [ "$tries" -lt 60 ] || { echo "$group is still in use" >&2; exit 1; }
      sleep 0.5
    done
  done
  exit
fi
if [ "$1" = attach ]; then
  # shellcheck disable=SC2016 # The inner shell expands them.
  exec unshare --net sh -ec '
    ip link add host0 type veth peer name "node${2##*.}" netns /proc/self/fd/8
    nsenter --net=/proc/self/fd/8 ip link set "node${2##*.}" master bridge up
    ip address add "$2/16" dev host0
    ip link set lo up
    ip link set host0 up
    ip route add default via 10.78.0.1
    exec sh "$0" run "$1" 8<&-' "$0" "$2" "$3" 8</proc/self/ns/net
fi
folder=$2 disk=$2/kubelet version=${3:-}
components=${version:+kube-apiserver kube-controller-manager kube-scheduler}
kubelet=$(command -v kubelet)

# This machine's own system, with changes that are kept in memory, and nothing of its own in these folders.
mkdir -p "$disk"
mount -t tmpfs disk "$disk"
mkdir "$disk/changes" "$disk/work" "$disk/root"
mount -t overlay overlay -o "lowerdir=/,upperdir=$disk/changes,workdir=$disk/work" "$disk/root"
cp "$kubelet" "$(command -v containerd)" "$(dirname "$(command -v containerd)")/containerd-shim-runc-v2" "$(command -v ctr)" "$disk/root/usr/bin/"
cp "$(command -v etcd-3.5)" "$disk/root/usr/bin/etcd"
for each in $components ${version:+kubeadm kubectl coredns}; do cp "$(command -v "$each")" "$disk/root/usr/bin/"; done
cd "$disk/root"
rm -rf etc/kubernetes etc/quorate etc/quorate-crl etc/ssh/ssh_host_* root/.ssh
mkdir -p etc/kubernetes/manifests old var/lib run tmp
mkdir -m 700 root/.ssh
cp "$folder/key.pub" root/.ssh/authorized_keys
chmod 700 root
for each in var/lib run tmp; do mount -t tmpfs -o mode=755 memory "$each"; done
mkdir -p run/sshd var/log/pods
for each in dev sys; do mount --rbind "/$each" "$each"; done
pivot_root . old
mount -t proc proc /proc
umount -l /old

# An image of etcd. Each pod also has a container that does nothing but keep its namespaces: this image has `sleep` for it.
mkdir /tmp/image
cd /tmp/image
# shellcheck disable=SC2046
tar -chf layer.tar -C / usr/bin/etcd bin/sleep ${version:+bin/busybox} $(for each in $components; do echo "usr/bin/$each"; done) \
  $(ldd /bin/sleep /usr/bin/kubelet | grep -o '\s/[^ ]*' | cut -c3- | sort -u)
tags=$(for each in $components; do printf ',"localhost/%s:%s"' "$each" "$version"; done)
layer=$(sha256sum layer.tar | cut -d' ' -f1)
cat >config.json <<END
{"architecture":"amd64","os":"linux","config":{"Entrypoint":["/bin/sleep","infinity"]},"rootfs":{"type":"layers","diff_ids":["sha256:$layer"]}}
END
echo '[{"Config":"config.json","RepoTags":["localhost/etcd:3.5"'"$tags"'],"Layers":["layer.tar"]}]' >manifest.json
tar -cf image.tar manifest.json config.json layer.tar

cat >/etc/containerd.toml <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/etcd:3.5"
  restrict_oom_score_adj = true
  disable_apparmor = true
  cni = { bin_dir = "/usr/lib/cni", conf_dir = "/etc/pod-network" }
END
mkdir /etc/pod-network
cat >/etc/pod-network/pods.conflist <<END
{"cniVersion":"0.4.0","name":"pods","plugins":[{"type":"bridge","bridge":"pods","isDefaultGateway":true,"ipam":{"type":"host-local","subnet":"10.88.0.0/24"}}]}
END
cat >/etc/kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: 127.0.0.1
authentication: { anonymous: { enabled: false }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
cgroupDriver: cgroupfs
cgroupsPerQOS: false
enforceNodeAllocatable: []
failSwapOn: false
failCgroupV1: false
localStorageCapacityIsolation: false
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
staticPodPath: /etc/kubernetes/manifests
END
containerd --config /etc/containerd.toml >/var/log/containerd.log 2>&1 &
timeout 60 sh -c 'until ctr version; do sleep 0.2; done' >/dev/null 2>&1
ctr --namespace k8s.io images import image.tar >/dev/null
ssh-keygen -A >/dev/null
/usr/sbin/sshd
cat /etc/ssh/ssh_host_ed25519_key.pub
rm -r /tmp/image
if [ -n "$version" ]; then
  until [ -e /run/join ]; do sleep 0.2; done
  sed -i '/^address:/d; s|^authentication: {|& x509: { clientCAFile: /etc/kubernetes/pki/ca.crt },|' /etc/kubelet.yaml
  printf 'clusterDNS: [10.78.0.1]\nclusterDomain: cluster.local\nresolvConf: ""\nsyncFrequency: 2s\nfileCheckFrequency: 2s\n' >>/etc/kubelet.yaml
  printf '. {\nbind 10.78.0.1\nkubernetes cluster.local in-addr.arpa {\nkubeconfig /etc/kubernetes/super-admin.conf\nttl 1\n}\n}\n' >/etc/Corefile
  while :; do coredns -conf /etc/Corefile || sleep 1; done >/var/log/coredns.log 2>&1 &
  set -- --kubeconfig /etc/kubernetes/super-admin.conf --node-ip 10.78.0.1
else
  set --
fi
cd /
exec kubelet --config /etc/kubelet.yaml --hostname-override node1 "$@" >/var/log/kubelet.log 2>&1
