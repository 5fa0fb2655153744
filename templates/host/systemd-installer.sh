#!/bin/sh
# The host script in installers, for members that systemd runs.
. ./systemd-member.sh
. ./installer-actions.sh

stop_and_disable() { systemctl disable --quiet --now "$unit"; }

# Deletes the release in folder $1, which was uploaded but does not run.
discard_release() {
  rm -rf "$1"
  rmdir "${1%/*}" 2>/dev/null || true
}

run_action "$@"
