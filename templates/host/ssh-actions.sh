# The actions that only commands over SSH request. Installers do not contain them.
. ./peers.sh
. ./data-replacement.sh
. ./dir-copy.sh
. ./mounts.sh
. ./packages.sh

# The folder whose absence keeps the member from starting, if there is one, and the likely cause.
lost_data() { if [ ! -e "$data_link" ] && readlink "$data_link"; then unmounted_fact; fi; }

run_action() {
  case $action in
    identify | process | lost_data | package_facts | installed_etcd | probe_peers | free_kilobytes) "$action" "$@" ;;
    # Without the lock, which a service that the package manager starts would inherit.
    install_packages) install_packages "$@" ;;
    starts_empty) ! would_start_empty || echo yes ;;
    lease | end_lease | copy_header | start_upkeep | list_backups | send_backup | send_release) "$action" "$@" ;;
    foreign_process | foreign_unit | foreign_file) "$action" "$@" ;;
    # These take the lock once their input is complete.
    take_over | receive_data | store_copy | store_backup) "$action" "$@" ;;
    inspect) lock; inspect; unmounted_fact; [ "$run $command" != "systemd etcd" ] || foreign_facts ;;
    stop | start_alone | remove_tools | set_new_cluster | set_initial_cluster) lock; "$action" "$@" ;;
    retire_member | use_data | send_data | patch_log) lock; "$action" "$@" ;;
    *) run_shared_action "$@" ;;
  esac
}
