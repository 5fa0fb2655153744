import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { replaceFile } from '#pki';
import { shellWord } from '#templates';
import { hostDataFolder, unitName } from '../artifacts/member-settings.js';
import type { Member, Plan } from '../plan/plan.js';
import { tar } from '../program/tar.js';
import { hostWords } from './host-runner.js';
import { hostScript } from './host-script.js';
import type { Program } from './program.js';
import { treeArchive } from './tree.js';

// For hosts that ssh does not reach: one file for each, which does there what `quorate deploy` does.

const ownerOnly = 0o700;

/** What runs before the files that are behind it. */
function head({ cluster }: Plan, member: Member, places: readonly string[], lines: number): string {
  const { name } = member;
  const unit = unitName(cluster.engine);
  const words = hostWords(cluster.engine, member).map(shellWord).join(' ');
  return `#!/bin/sh
# Installs member ${name} of the cluster ${cluster.name} on this host, or updates it. Run it as root. It holds the member's private keys.
#   --uninstall         removes everything but the data
#   --uninstall --data  removes the data as well
set -eu
[ "$(id -u)" = 0 ] || { echo "run it as root" >&2; exit 1; }
host() { sh -c ${shellWord(hostScript(cluster.run))} quorate ${words} "$@"; }
if [ "\${1:-}" = --uninstall ]; then
  host remove
  echo "removed ${name}"
  [ "\${2:-}" != --data ] || { host remove_data; echo "removed its data"; }
  exit
fi
if [ -n "$(host used)" ] && ! host look | grep -qxE 'setting ETCD_NAME="?${name}"?'; then
  echo "${hostDataFolder(cluster.engine)} has data of another installation: move it away first" >&2
  exit 1
fi
files=$(mktemp -d)
trap 'rm -rf "$files"' EXIT
tail -n +${lines} "$0" | tar -xf - -C "$files"
${places.join('\n')}
host restart
echo "${cluster.run === 'static-pod' ? `the kubelet starts ${name}` : `${unit} runs: journalctl --unit=${unit} shows its log`}"
exit
`;
}

/** Writes FOLDER/install-NAME.sh. @returns its path */
export async function writeInstaller(
  plan: Plan,
  member: Member,
  { dir, folder, program }: { readonly dir: string; readonly folder: string; readonly program: Program | undefined },
): Promise<string> {
  const tree = await treeArchive(dir, member.name);
  const packed = await program?.archive();
  const places = [
    ...(packed === undefined || program === undefined
      ? []
      : [
          `echo "copying the program to ${program.home}"`,
          `host program ${packed.sha256} ${program.home} <"$files/program.tar.gz"`,
        ]),
    'echo "copying settings and certificates to /etc/quorate"',
    `host place ${tree.sha256} restart <"$files/tree.tar"`,
  ];
  const entries = [
    { path: 'tree.tar', mode: 0o600, content: tree.bytes },
    ...(packed === undefined ? [] : [{ path: 'program.tar.gz', mode: 0o600, content: packed.bytes }]),
  ];
  const lines = head(plan, member, places, 0).split('\n').length;
  const path = join(folder, `install-${member.name}.sh`);
  const text = Buffer.from(head(plan, member, places, lines));
  await replaceFile(path, Buffer.concat([text, await buffer(tar(entries))]), ownerOnly);
  return path;
}
