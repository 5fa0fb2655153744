#!/bin/sh
# The host script that commands run over SSH, for members that systemd runs.
. ./systemd-member.sh
. ./ssh-actions.sh
. ./backups.sh
. ./take-over.sh

# The version that the member starts with next. Nothing if a drop-in may start another binary.
installed_etcd() { drop_in_facts "$unit.service" | grep -q '^override ' || version_of "$(unit_program)"; }

# Starts the member as the only one of its cluster. Only this process gets the setting.
start_alone() {
  forced=/run/systemd/system/$unit.service.d/force-new-cluster.conf
  public_folder "${forced%/*}"
  trap 'rm -f "$forced"; systemctl daemon-reload' EXIT
  printf '[Service]\nEnvironment=ETCD_FORCE_NEW_CLUSTER=true\n' >"$forced"
  systemctl daemon-reload
  start
}

# Prints the release in folder $1 as a .tar.gz. If $1 is an etcd that Quorate did not install, it comes with its tools.
send_release() {
  if [ -d "$1" ]; then tar -cC "$1" -f - .
  else
    cd "${1%/*}" || return
    # shellcheck disable=SC2046 # The names have no spaces.
    tar -chf - "${1##*/}" $(ls etcdctl etcdutl 2>/dev/null)
  fi | gzip -1
}

run_action "$@"
