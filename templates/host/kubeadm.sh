#!/bin/sh
# Restores the data of the etcd that kubeadm runs. Takes the arguments of common.sh, with the folder of the manifests as MEMBER.
manifest=$4/etcd.yaml
# The kubelet runs every file in its folder, whatever its name.
stopped=${4%/*}/etcd.yaml.stopped
. ./common.sh
. ./data.sh
. ./data-replacement.sh
. ./pods.sh

# Prints the member's state in one line, and then its manifest. DATA is not known yet.
inspect() {
  [ -e "$manifest" ] || [ -e "$stopped" ] || fail "kubeadm's manifest $manifest does not exist"
  if [ -e "$manifest" ] && listens; then echo running; else echo stopped; fi
  [ -e "$manifest" ] || manifest=$stopped
  head -c 1048576 "$manifest"
}

stop() {
  [ ! -e "$manifest" ] || mv "$manifest" "$stopped"
  # kubeadm names the member after its node.
  node=$(sed -n 's/^ *- --name=//p' "$stopped")
  await_pod_exit "^etcd-$node\$" || fail "the kubelet did not stop etcd within 100 s; its manifest is now $stopped"
}

start() { [ -e "$manifest" ] || mv "$stopped" "$manifest"; }

own_data() { chown -R "$(stat -c %u:%g "$data")" "$data/member"; }

case $action in
  inspect | receive_data) "$action" ;;
  stop | start | use_data) lock; "$action" ;;
  *) fail "unknown action: $action" ;;
esac
