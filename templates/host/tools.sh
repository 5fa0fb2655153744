# Uses only shell built-ins, so that an installer can call it before it unpacks its archive.

# Prints those of the commands that all host scripts need, and of the arguments, that this host lacks.
missing_tools() {
  for tool in awk base64 cut find flock grep gzip mktemp sed seq sha256sum tar tr "$@"; do
    command -v "$tool" >/dev/null 2>&1 || echo "$tool"
  done
}
