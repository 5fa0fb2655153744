# The libraries that Node.js needs, and that a minimal system lacks. wizard/members/runtime/hosts/libraries.ts has their packages.

# Runs a program with the library $1. The loader's cache would not do: it can lack a library that works.
# getconf is a part of glibc, and so never a static program.
lacks_library() { LD_LIBRARY_PATH='' LD_PRELOAD=$1 getconf GNU_LIBC_VERSION 2>&1 | grep -qF "$1"; }

library_facts() {
  for each in libatomic.so.1 libstdc++.so.6; do ! lacks_library "$each" || echo "lacks-library $each"; done
  for each in apt-get dnf yum zypper; do
    if has_command "$each"; then echo "package-manager $each"; break; fi
  done
}
