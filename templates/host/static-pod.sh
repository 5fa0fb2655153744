#!/bin/sh
# The host script that commands run over SSH, for members that the kubelet runs as static pods.
. ./static-pod-member.sh
. ./ssh-actions.sh

# Prints the imported image $1 as a tar archive.
send_release() { if has_containerd; then ctr_images export - "${1%@*}"; else podman save "${1%@*}"; fi; }

run_action "$@"
