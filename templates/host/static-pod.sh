#!/bin/sh
# The host script that commands run over SSH, for members that the kubelet runs as static pods.
. ./static-pod-member.sh
. ./ssh-actions.sh

set_setting() { sed -i "/name: $1\$/ { n; s|value: .*|value: $2|; }" "$uploaded_manifest"; }

own_data() { chown -R root:root "$data"; }

# Prints the imported image $1 as a tar archive.
send_release() { if has_containerd; then ctr_images export - "${1%@*}"; else podman save "${1%@*}"; fi; }

run_action "$@"
