#!/bin/sh
# The host script in installers, for members that the kubelet runs as static pods.
. ./static-pod-member.sh
. ./installer-actions.sh

# Without its manifest, the kubelet does not start the member at the next boot either.
stop_and_disable() { stop; }

# Deletes an image that was uploaded but does not run.
discard_release() { rm -f "$uploaded_image"; }

run_action "$@"
