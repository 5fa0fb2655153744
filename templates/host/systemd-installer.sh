#!/bin/sh
# The host script in installers, for members that systemd runs.
. ./systemd-member.sh
. ./installer-actions.sh

run_action "$@"
