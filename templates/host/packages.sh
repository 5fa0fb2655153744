# Installs packages with the host's package manager, and changes no others unless they need that.

# Without NEEDRESTART_SUSPEND, Ubuntu would also restart other services.
apt_get() { DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get -qq -o DPkg::Lock::Timeout=120 "$@"; }

apt_install() { apt_get install --yes --no-remove --no-install-recommends "$@"; }

run_package_manager() {
  manager=$1
  shift
  case $manager in
    # The package lists of a new host are often missing or outdated. One unreachable source need not matter.
    apt-get) apt_install "$@" >/dev/null 2>&1 || { apt_get update || true; apt_install "$@"; } ;;
    dnf | yum) "$manager" -q -y install "$@" ;;
    zypper) zypper --quiet --non-interactive install --no-recommends "$@" ;;
  esac
}

# Arguments: MANAGER PACKAGE...
install_packages() {
  said=$(umask 022; run_package_manager "$@" </dev/null 2>&1) || fail "$(echo "$said" | tail -n 3)"
}
