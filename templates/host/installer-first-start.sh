# The part of installer.sh that gives a member of a new etcd cluster its first data. first-data.sh explains the verdicts.

first_start=

replacement_hint() {
  echo "if the host was reinstalled, run this on the machine with the cluster's folder: quorate member replace $member $(value "host $member")"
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
