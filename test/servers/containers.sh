#!/bin/sh
# The containers of servers.ts, which says what they are for. Needs root.
#   containers.sh network FOLDER          until stdin ends: a network namespace with a bridge, and FOLDER/disks in memory. Prints its process id.
#   containers.sh disk FOLDER NAME NUMBER SYSTEM PROGRAMS
#                                         makes the disk of a server with the addresses 10.78.0.NUMBER and fd78::NUMBER.
#                                         SYSTEM is the root folder of its operating system. PROGRAMS, unless empty, is that of /opt.
#   containers.sh boot FOLDER NAME        runs the server until it is powered off
#   containers.sh probe FOLDER            runs `true` in a container, to see whether this machine allows all that servers need
# `disk` and `boot` run in the namespaces of `network`. When they end, mounts and network devices are gone with them.
set -eu
umask 022
folder=$2
group=$(basename "$folder")

# systemd needs a control group of its own. With cgroup v1 each hierarchy has its own folder.
groups() {
  if [ -e /sys/fs/cgroup/cgroup.procs ]; then echo "/sys/fs/cgroup/$group"; return; fi
  for hierarchy in systemd unified; do [ ! -d /sys/fs/cgroup/$hierarchy ] || echo "/sys/fs/cgroup/$hierarchy/$group"; done
}

# Before systemd-nspawn runs for the server $1.
isolate() {
  for each in $(groups); do
    mkdir -p "$each/$1"
    echo 0 >"$each/$1/cgroup.procs"
  done
  mount -t tmpfs run /run # It keeps files there by the server's name.
}

remove_groups() {
  for each in $(groups); do
    for _ in $(seq 50); do
      [ -d "$each" ] || break
      find "$each" -depth -type d -exec rmdir {} + 2>/dev/null || sleep 0.1
    done
  done
}

devices() {
  mkdir -p "$folder/disks"
  mount -t tmpfs -o mode=755 disks "$folder/disks"
  ip link set lo up
  ip link add bridge type bridge
}

network() {
  devices
  mount --bind "$folder/hosts" /etc/hosts
  mount --bind "$folder/ssh_config" /etc/ssh/ssh_config
  ip address add 10.78.0.1/16 dev bridge
  ip address add fd78::1/64 dev bridge nodad
  ip link set bridge up
  read -r id _ </proc/self/stat
  echo "$id"
  cat >/dev/null
  remove_groups
}

container() {
  name=$1
  shift
  # After a power cut, the kernel removes the last one's device in its own time.
  ip link delete "vb-$name" 2>/dev/null || true
  systemd-nspawn --quiet --register=no --keep-unit --machine="$name" --directory="$folder/disks/$name/root" --network-bridge=bridge \
    --console=pipe --resolv-conf=off --timezone=off --link-journal=no "$@"
}

probe() {
  devices
  disk=$folder/disks/probe
  mkdir -p "$disk/changes" "$disk/work" "$disk/root"
  mount -t overlay overlay -o "lowerdir=/,upperdir=$disk/changes,workdir=$disk/work" "$disk/root"
  status=0
  (isolate probe && container probe true) || status=$?
  remove_groups
  return $status
}

# Below is the operating system, above it are the changes. A character device 0:0 hides what is below (kernel: overlayfs).
disk() {
  name=$1 number=$2 system=$3 programs=$4 disk=$folder/disks/$1
  mkdir -p "$disk/changes/etc/systemd" "$disk/changes/usr/bin" "$disk/changes/usr/lib/systemd/system" "$disk/work" "$disk/root"
  cd "$disk/changes"
  find "$system" -mindepth 1 -maxdepth 1 -printf '%f\n' | while read -r entry; do
    case $entry in bin | sbin | lib* | usr | etc) ;; *) mknod "$entry" c 0 0 ;; esac
  done
  for path in usr/local usr/lib/node_modules etc/systemd/system etc/init.d etc/rc3.d etc/quorate etc/default \
    usr/bin/node usr/bin/nodejs usr/bin/npm usr/bin/npx usr/bin/etcd usr/bin/etcdctl usr/bin/etcdutl usr/lib/systemd/system/etcd.service; do
    [ ! -e "$system/$path" ] || mknod "$path" c 0 0
  done
  mount -t overlay overlay -o "lowerdir=$system,upperdir=$disk/changes,workdir=$disk/work" "$disk/root"
  echo "$system" >"$disk/system"

  cd "$disk/root"
  mkdir boot dev etc/default etc/init.d etc/systemd/system home media mnt opt proc run srv sys var usr/local usr/local/bin usr/local/sbin
  if [ -n "$programs" ]; then
    mkdir "$disk/opt-changes" "$disk/opt-work"
    mount -t overlay overlay -o "lowerdir=$programs,upperdir=$disk/opt-changes,workdir=$disk/opt-work" opt
  fi
  mkdir -m 1777 tmp
  mkdir -m 700 root root/.ssh
  cp "$folder/key.pub" root/.ssh/authorized_keys
  sed -i '/^\(etcd\|quorate\):/d' etc/passwd etc/group etc/shadow etc/gshadow
  chroot . useradd --create-home --shell /bin/bash admin
  cp -r root/.ssh home/admin/
  chroot . chown -R admin: home/admin/.ssh
  echo 'admin ALL=(ALL) NOPASSWD: ALL' >etc/sudoers.d/admin
  rm -f etc/machine-id etc/resolv.conf etc/ssh/ssh_host_*
  touch etc/machine-id
  echo "$name" >etc/hostname
  cp "$folder/hosts" etc/hosts
  ssh-keygen -q -t ed25519 -N '' -C "$name" -f etc/ssh/ssh_host_ed25519_key
  echo "$name,$name-ipv6,10.78.0.$number,fd78::$number $(cat etc/ssh/ssh_host_ed25519_key.pub)" >>"$folder/known_hosts"
  cat >etc/systemd/system/address.service <<UNIT
[Unit]
Description=Addresses of this server
Before=network-online.target ssh.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=ip link set host0 up
ExecStart=ip address add 10.78.0.$number/16 dev host0
ExecStart=ip address add fd78::$number/64 dev host0 nodad
UNIT
  mkdir etc/systemd/system/multi-user.target.wants
  ln -s /etc/systemd/system/address.service /lib/systemd/system/ssh.service etc/systemd/system/multi-user.target.wants/
}

boot() {
  isolate "$1"
  # systemd 258 and later need cgroup v2, also on a machine that mounts both versions.
  [ "$(cat "$folder/disks/$1/system")" = / ] || export SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1
  # It ends with 133 when the server reboots.
  while
    status=0
    container "$1" --boot || status=$?
    [ $status = 133 ]
  do :; done
  exit $status
}

action=$1
shift 2
"$action" "$@"
