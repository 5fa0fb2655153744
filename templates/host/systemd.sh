#!/bin/sh
# The host script that commands run over SSH, for members that systemd runs.
. ./systemd-member.sh
. ./ssh-actions.sh
. ./backups.sh
. ./take-over.sh

set_setting() { sed -i "s|^$1=.*|$1=$2|" "$etc/member.env"; }

# Starts the member as the only one of its cluster. Only this process gets the setting.
start_alone() {
  forced=/run/systemd/system/$unit.service.d/force-new-cluster.conf
  public_folder "${forced%/*}"
  trap 'rm -f "$forced"; systemctl daemon-reload' EXIT
  printf '[Service]\nEnvironment=ETCD_FORCE_NEW_CLUSTER=true\n' >"$forced"
  systemctl daemon-reload
  start
}

run_action "$@"
