# The part of installer.sh that gives a member of a new etcd cluster its first data. first-data.sh explains the verdicts.

first_start=

replacement_hint() {
  echo "if the host was reinstalled, run this on the machine with the cluster's folder: quorate member replace $member $(value "host $member")"
}

# Without a peer, only the installer can tell a new cluster from a wiped host. On the first data, a member that has run would
# forget its votes and the writes that it has acknowledged.
check_new_cluster() {
  $ignores_quorum && return 0
  if [ "$(value has-run)" = true ]; then why="the cluster has run before"
  elif [ $(($(date +%s) - $(value written-at))) -gt 86400 ]; then why="this installer is more than a day old"
  else return 0
  fi
  refuse "no other member responds and $why, so $member may have lost its data" \
    "start the other members, and run it again; if they are lost too, restore a snapshot. To start a new, empty cluster, add --ignore-quorum"
}

check_first_start() {
  if [ ! -e "$files/first-data" ] || has "data .*"; then return 0; fi
  # shellcheck disable=SC2046 # IDs and URLs have no spaces.
  first_start=$(host first_start "$files/tree$(value certificates)" $(value first-ids) $(value peer-url))
  case $first_start in
    lost*) refuse "$member has run in this cluster before, but this host does not have its data" "$(replacement_hint)" ;;
    rejected*) refuse "the peer at ${first_start#* } rejects the certificate of $member" \
      "write the installers again, and add any other address of this host to the plan. If an earlier cluster still runs there, uninstall it" ;;
    waiting*) refuse "the member at ${first_start#* } is from installers with other users, and waits for its first start" \
      "use those installers here too. Or run its new installer there with --uninstall --data, and then without" ;;
    silent) check_new_cluster; first_start=found ;;
    unasked) refuse "this host can't ask the other members whether $member has run before" "install openssl or curl" ;;
  esac
}

prepare_first_start() {
  case $first_start in
    found) send use_first_data first-data ;;
    join*) host join_at_first_start ;;
    *) return 0 ;;
  esac
  restart=true
}

# The member has its data now, so it can have the installer's settings, which say that it founds the cluster.
finish_first_start() {
  case $first_start in join*) ;; *) return 0 ;; esac
  inspect
  install_files >/dev/null
  echo "$member has joined members from other installers, and has their users and roles: quorate apply updates those"
}
