// What conflicts.ts and lost-data.ts check over ssh, as shell code for an installer, which has only the host's files.

import { shellWord } from '#templates';
import type { Member, Plan } from '../../plan/plan.js';
import { knownAuthorities, revokedSerials } from '../../workspace/authority-history.js';
import { hostRevocations } from '../../workspace/layout.js';
import { hostDataFolder } from '../member-settings.js';

/** The CAs that DIR has or had, and the serials that it has revoked, without leading zeros. */
export async function historyText(dir: string): Promise<string> {
  const known = await knownAuthorities(dir);
  const serials = [...(await revokedSerials(dir, known))].map((serial) => `revoked ${serial.replace(/^0+/, '')}\n`);
  return [...known.flatMap(({ chain }) => chain.map((each) => `owner-ca ${each}\n`)), ...serials].join('');
}

/** Prints the serials of a revocation list in DER, which `od` has split into decimal bytes: each INTEGER that a time follows. */
const serialsProgram = `
{ for (field = 1; field <= NF; field++) byte[size++] = $field }
END {
  for (at = 0; at < size; ) {
    tag = byte[at++]; count = byte[at++]
    if (count > 128) { octets = count - 128; for (count = 0; octets-- > 0; ) count = count * 256 + byte[at++] }
    if ((tag == 23 || tag == 24) && serial != "") { sub(/^0+/, "", serial); print "revoked " serial }
    serial = ""
    if (tag == 2) for (octet = 0; octet < count; octet++) serial = serial sprintf("%02x", byte[at + octet])
    if (int(tag / 32) % 2 == 0) at += count
  }
}`;

/** Needs the function `host`, `$option`, and the installer's files in `$files`. Defines `has` and `refuse`. */
export function installerChecks({ cluster }: Plan, member: Member): string {
  const data = hostDataFolder(cluster.engine);
  const recover = `copy ${hostRevocations(cluster.run)} to the machine with that folder, run quorate deploy --recover --crl FILE and quorate deploy --script there, and run the new script with --recover`;
  const stale = `"write the script from the newest copy of the cluster's folder. If that is lost: ${recover}"`;
  // A member that joins can't begin an empty store.
  const lost = `if [ "$option" != --uninstall ] && has "started before" && ! has "data .*"; then
  refuse "the data of ${member.name} is gone: ${data} is empty" "quorate member replace ${member.name}, or restore a snapshot; for an empty cluster: sh $0 --uninstall"
fi`;
  return String.raw`host look >"$files/facts"
has() { grep -qx "$1" "$files/facts"; }
fact() { sed -n "s/^$1 //p" "$files/facts"; }
refuse() { printf "error: %s; nothing was changed\nhint: %s\n" "$1" "$2" >&2; exit 1; }
if ! has "owner-state .*"; then
  ! has "data .*" || refuse "${data} has data of another installation" "move it away first"
elif [ "$option" = --uninstall ] || ! has "owner-state archived"; then
  owner="member $(fact owner-member) of cluster $(fact owner-cluster)"
  [ "$owner" = ${shellWord(`member ${member.name} of cluster ${cluster.name}`)} ] ||
    refuse "this host has $owner, and can run only one member" "check that this is the host of ${member.name}"
  if grep -E "^owner-(engine|run) " "$files/facts" | grep -qvx -e "owner-engine ${cluster.engine}" -e "owner-run ${cluster.run}"; then
    refuse "this host has $owner with another engine or run mode" "uninstall it first, with the script that installed it"
  fi
  generation=$(fact record-generation)
  if has "owner-ca .*" && ! grep "^owner-ca " "$files/facts" | grep -qxFf "$files/history"; then
    [ "$option" = --replace-ca ] || refuse "this host trusts another CA" \
      "use the folder that deployed it. If that is lost: sh $0 --replace-ca keeps the data, and every client needs a new kit"
  else
    fact owner-crl | base64 -d >"$files/crl"
    # During a CA rotation it may be several lists in PEM, which have the same serials.
    if [ "$(head -c 1 "$files/crl")" = - ]; then sed "1d; /^-----END/,\$d" "$files/crl" | base64 -d; else cat "$files/crl"; fi |
      od -An -v -tu1 | awk ${shellWord(serialsProgram)} >"$files/revoked"
    ! grep -qvxFf "$files/history" "$files/revoked" || refuse "this script is outdated: it lacks revocations that this host has" ${stale}
    if [ "$option" != --recover ] && has "owner-record .*"; then
      grep -qxF "known $generation" "$files/record" || refuse "this script is outdated: this host was deployed from a newer copy" ${stale}
    elif [ "$option" != --recover ] && grep "^owner-ca " "$files/facts" | grep -qvxFf "$files/history"; then
      refuse "this script is outdated: this host has a later stage of a CA rotation" ${stale}
    fi
  fi
  echo "known $generation" >>"$files/record"
fi
${member.joins === true ? '' : lost}`;
}
