import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { replaceFile } from '#pki';
import { shellWord } from '#templates';
import type { Program } from '../../packaging/release.js';
import { tar } from '../../packaging/tar.js';
import type { Member, Plan } from '../../plan/plan.js';
import { unitName } from '../member-settings.js';
import { hostWords } from './host-runner.js';
import { hostScript } from './host-script.js';
import { historyText, installerChecks } from './installer-checks.js';
import type { Lineage } from './lineage.js';
import { recordText } from './record.js';
import { treeArchive } from './tree.js';

// For hosts that ssh does not reach: one file for each, which does there what `quorate deploy` does.

const ownerOnly = 0o700;

interface InstallerOptions {
  /** Absolute. */
  readonly dir: string;
  readonly folder: string;
  readonly program: Program | undefined;
  readonly lineage: Lineage;
}

/** The steps of `quorate deploy` for one host. */
function installSteps({ cluster }: Plan, treeSha256: string, release?: { home: string; sha256: string }): string {
  const place = `host record <"$files/record"
echo "copying settings and certificates to /etc/quorate"
host place ${treeSha256} restart <"$files/tree.tar"`;
  if (release === undefined) return `${place}\nhost restart`;
  const home = shellWord(release.home);
  return `echo copying the program to ${home}
host program ${release.sha256} ${home} <"$files/program.tar.gz"
host try_program ${home} || refuse "the new release does not run on this host" "install what it lacks, and run this script again"
if has "data .*" && has "program ..*"; then host link ${home} upgrade; else host link ${home} first; fi
${place}
if ! { host restart && host await_upgrade ${cluster.run === 'static-pod' ? 180 : 60}; }; then
  host roll_back
  echo "error: the member failed with the new release, and was restarted with its previous one" >&2
  exit 1
fi`;
}

/** What runs before the files that are behind it. */
function head(plan: Plan, member: Member, steps: string, lines: number): string {
  const { cluster } = plan;
  const { name } = member;
  const unit = unitName(cluster.engine);
  const words = hostWords(cluster.engine, member).map(shellWord).join(' ');
  return `#!/bin/sh
# Installs member ${name} of the cluster ${cluster.name} on this host, or updates it. Run it as root. It holds the member's private keys.
#   --uninstall         removes everything but the data
#   --uninstall --data  removes the data as well
#   --replace-ca        after DIR was lost: installs although the member trusts another CA
#   --recover           after the newest copy of DIR was lost: installs although the host was deployed from that copy
set -eu
case "$*" in
  "" | --uninstall | "--uninstall --data" | --replace-ca | --recover) option=\${1:-} ;;
  *) echo "usage: sh $0 [--uninstall [--data] | --replace-ca | --recover]" >&2; exit 2 ;;
esac
[ "$(id -u)" = 0 ] || { echo "run it as root" >&2; exit 1; }
host() { sh -c ${shellWord(hostScript(cluster.run))} quorate ${words} "$@"; }
files=$(mktemp -d)
trap 'rm -rf "$files"' EXIT
tail -n +${lines} "$0" | tar -xf - -C "$files"
${installerChecks(plan, member)}
if [ "$option" = --uninstall ]; then
  host remove
  echo "removed ${name}"
  [ "\${2:-}" != --data ] || { host remove_data; echo "removed its data"; }
  exit
fi
${steps}
host await_data
host confirm
echo "${cluster.run === 'static-pod' ? `the kubelet starts ${name}` : `${unit} runs: journalctl --unit=${unit} shows its log`}"
exit
`;
}

/** Writes FOLDER/install-NAME.sh. @returns its path */
export async function writeInstaller(
  plan: Plan,
  member: Member,
  { dir, folder, program, lineage }: InstallerOptions,
): Promise<string> {
  const tree = await treeArchive(dir, member.name);
  const release = program === undefined ? undefined : { home: program.home, ...(await program.archive()) };
  const steps = installSteps(plan, tree.sha256, release);
  const entries = [
    { path: 'tree.tar', mode: 0o600, content: tree.bytes },
    { path: 'record', mode: 0o600, content: await recordText(member, { plan, dir, lineage }) },
    { path: 'history', mode: 0o600, content: await historyText(dir) },
    ...(release === undefined ? [] : [{ path: 'program.tar.gz', mode: 0o600, content: release.bytes }]),
  ];
  const lines = head(plan, member, steps, 0).split('\n').length;
  const path = join(folder, `install-${member.name}.sh`);
  const text = Buffer.from(head(plan, member, steps, lines));
  await replaceFile(path, Buffer.concat([text, await buffer(tar(entries))]), ownerOnly);
  return path;
}
