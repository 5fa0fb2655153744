#!/bin/sh
# The host script in installers, for members that the kubelet runs as static pods.
. ./static-pod-member.sh
. ./installer-actions.sh

run_action "$@"
