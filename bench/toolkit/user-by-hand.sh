#!/usr/bin/env bash
# Adds users as an administrator would by hand: for each, a key and a certificate with openssl, and a user with a role
# with etcdctl. The key has Quorate's default type. Usage: user-by-hand.sh CA_FOLDER ROLE NAME...
# etcdctl takes its options from the environment.
set -euo pipefail
ca=$1 role=$2
shift 2
for name; do
  openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-384 -noenc -keyout "$name.key" -subj "/CN=$name" \
    -addext extendedKeyUsage=clientAuth -out "$name.csr" 2>/dev/null
  openssl x509 -req -in "$name.csr" -CA "$ca/ca.crt" -CAkey "$ca/ca.key" -copy_extensions copy -days 365 -out "$name.crt" 2>/dev/null
  etcdctl user add "$name" --no-password
  etcdctl user grant-role "$name" "$role"
  # Quorate tests each new kit too.
  ETCDCTL_CERT=$name.crt ETCDCTL_KEY=$name.key etcdctl get "/$role/"
done
