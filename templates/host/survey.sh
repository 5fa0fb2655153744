#!/bin/sh
# Describes a server that is in no plan yet, in lines KEY VALUE. Runs as the user who logs in.
export PATH="${PATH:-/usr/bin}:/usr/sbin:/usr/bin:/sbin:/bin" LC_ALL=C
sed -n 's/^PRETTY_NAME="\{0,1\}\([^"(]*\).*/system \1/p' /etc/os-release 2>/dev/null
echo "architecture $(uname -m)"
echo "${SSH_CONNECTION-}" | awk 'NF == 4 {print "address", $3}'
# Only looks up the default route: nothing is sent.
ip -o route get 192.0.2.1 2>/dev/null | sed -n 's/.* src \([^ ]*\).*/address \1/p'
for family in -4 -6; do
  ip -o "$family" address 2>/dev/null | awk '!/ temporary / {sub(/\/.*/, "", $4); print "address", $4}'
done
