# The part of installer.sh that describes its changes, for --dry-run and for its last line.

# Only units, settings and scripts are shown with their changed lines: other files may be secret.
describe_file() {
  if [ ! -e "$1" ]; then echo "would create $1"; return; fi
  echo "would replace $1"
  grep -F "defect $1 " "$files/facts" | cut -d ' ' -f 3- | sed 's/^/    it /'
  if grep -qxF "# FILE $1" "$files/text" && command -v diff >/dev/null; then
    diff -U 0 "$1" "$files/tree$1" | sed -n '1,2d; s/^[-+]/    & /p'
  fi
}

describe_account() {
  user=$(value user) group=$(value group)
  if [ -n "$group" ] && ! getent group "$group" >/dev/null; then echo "would create the group $group"; fi
  if [ -n "$user" ] && ! id "$user" >/dev/null 2>&1; then echo "would create the system user $user"; fi
}

starts_portal() {
  lacks_release || lacks_tools || grep -qE '/portal/|-portal[.]service$' "$files/changed" || ! host is_portal_active
}

describe_services() {
  if drops_portal; then echo "would remove the portal, with its unit and keys"; fi
  if drops_upkeep; then echo "would remove the upkeep timer, with its units and key"; fi
  if grep -q '[.]timer$' "$files/changed"; then echo "would enable the upkeep timer"; fi
  if [ "$(value portal)" = true ] && starts_portal; then echo "would start or restart the portal"; fi
  if is_running && ! needs_restart; then echo "$member needs no restart"
  elif has "state activ.*"; then echo "would restart $member"
  else echo "would start $member, now and at every boot"
  fi
}

describe_installation() {
  if lacks_release; then echo "would install the release $release"; fi
  if lacks_tools; then echo "would install the release $(value tools), for backups and the portal"; fi
  if lacks_release || lacks_tools; then value commands | sed -n 's/^./would link the commands from &/p'; fi
  describe_account
  [ -d "$data" ] || echo "would create the data folder $data"
  [ "$first_start" != found ] || echo "would create the first data of $member: the plan's users and roles, with auth enabled"
  fact foreign-unit | sed 's/.*/would rename & and its drop-ins to *.before-quorate/'
  changed_files >"$files/changed"
  while read -r path; do describe_file "$path"; done <"$files/changed"
  grep -qxF "generation $(fact record-generation)" "$files/record" || describe_file "$(value record)"
  [ -L "$(value data-link)" ] || echo "would create $(value data-link)"
  describe_services
}

# Only a folder VERSION-HASH is from Quorate. One that was unpacked by hand stays.
own_releases() { fact stored | sed -n '/-[^/]\{8\}$/p'; }

describe_removal() {
  if has "owner-state installed"; then echo "would stop $member"; fi
  { fact file | cut -c 67-; own_releases; fact tools-release; } |
    grep -vxF "$(fact foreign-unit)" | sort | sed 's/^/would remove /'
  has "owner-state .*" || return 0
  if $deletes_data; then echo "would delete the data in $data"; else echo "would keep the data in $data"; fi
}

# The last line of the output, which tools such as Ansible read. It is $1 if the description lists a change.
print_result() {
  if grep -v '^would keep ' "$files/description" | grep -q '^would '; then echo "result: $1"
  else echo "result: unchanged"
  fi
}

finish_dry_run() {
  cat "$files/description"
  echo "dry run: nothing was changed"
  print_result "would change"
  exit
}
