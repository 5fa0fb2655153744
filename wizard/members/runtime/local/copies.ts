// Detects that a command runs in the wrong copy of a local cluster's DIR. A copy has the same ports, pid files and root
// certificate as the original, but its own plan, CA and data.

import { readdir, realpath, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { pathExists, readTextIfPresent } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { type KnownAuthority, knownAuthorities, serialsNotRevokedInDir } from '../../../dir/authority-history.ts';
import { dataFolder, kitFiles, planFile } from '../../../dir/layout.ts';
import { dirOfProcess, membersWithPidFiles, readMemberPid } from '../../../dir/pid-files.ts';
import { findProcessesByEnv } from '../../../dir/process-identity.ts';
import { httpsUrl } from '../../../plan/address.ts';
import { type Plan, rootUserAndRole } from '../../../plan/plan.ts';
import { WizardError } from '../../../util/errors/errors.ts';

/**
 * Returns the DIR of each running member. Members are found through DIR's pid files, or else by the plan's addresses.
 */
async function runningFrom({ members }: Plan, dir: string): Promise<readonly string[]> {
  const recorded = await Promise.all((await membersWithPidFiles(dir)).map((name) => readMemberPid(dir, name)));
  const folders = recorded.flatMap((pid) => (pid === undefined ? [] : (dirOfProcess(pid) ?? [])));
  if (folders.length > 0) return folders;
  const urls = members.map(({ host, clientPort }) => httpsUrl(host, clientPort));
  return (await findProcessesByEnv('ETCD_ADVERTISE_CLIENT_URLS', urls)).flatMap((pid) => dirOfProcess(pid) ?? []);
}

/** Where DIR was when root's kit was last written. */
async function previousPath(dir: string): Promise<string | undefined> {
  const { environment, ca } = kitFiles(rootUserAndRole);
  const text = (await readTextIfPresent(join(dir, environment))) ?? '';
  return text.split("export ETCDCTL_CACERT='")[1]?.split(`/${ca}'\n`)[0]?.replaceAll("'\\''", "'");
}

/**
 * Returns the CAs of `other` if it is another copy of DIR, which means that they share a CA. A DIR that was only moved
 * does not count, because nothing is left at its old path.
 */
async function authoritiesOfCopy(other: string, dir: string): Promise<readonly KnownAuthority[] | undefined> {
  if (other === dir || !(await pathExists(join(other, planFile)).catch(() => false))) return undefined;
  if ((await realpath(other)) === (await realpath(dir))) return undefined;
  const [theirs, ours] = await Promise.all([knownAuthorities(other).catch(() => []), knownAuthorities(dir)]);
  return theirs.some((their) => ours.some((our) => our.root === their.root)) ? theirs : undefined;
}

/** When the members of a folder last wrote their data; 0 without data. */
async function lastWrite(dir: string): Promise<number> {
  const found = await readdir(join(dir, dataFolder), { recursive: true, withFileTypes: true }).catch(() => []);
  const files = found.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name));
  const times = await Promise.all(
    files.map((path) =>
      stat(path).then(
        ({ mtimeMs }) => mtimeMs,
        () => 0,
      ),
    ),
  );
  return Math.max(0, ...times);
}

/** The tolerance for comparing modification times, because archives keep only whole seconds. */
const timePrecisionMs = 1000;

/** Whether the original has data, CAs or revocations that DIR lacks. */
async function isBehind(dir: string, original: string, theirs: readonly KnownAuthority[]): Promise<boolean> {
  if ((await lastWrite(original)) > (await lastWrite(dir)) + timePrecisionMs) return true;
  const ours = await knownAuthorities(dir);
  for (const { root: certificate, list } of theirs) {
    if (!ours.some((our) => our.root === certificate)) return true;
    if (list !== undefined && (await serialsNotRevokedInDir(dir, ours, list)).length > 0) return true;
  }
  return false;
}

/**
 * Checks that DIR is the copy to use.
 * @throws {@link WizardError} `stale-dir` if the members run from another copy, or the original has changed since DIR
 *   was copied from it.
 */
export async function rejectIfCopyIsRunning(plan: Plan, dir: string): Promise<void> {
  for (const other of new Set(await runningFrom(plan, dir))) {
    if ((await authoritiesOfCopy(other, dir)) === undefined) continue;
    const what = `the members of ${plan.cluster.name} run from ${other}, and ${dir} is another copy of it`;
    throw new WizardError('stale-dir', what, {
      other,
      hint: `run the command with --dir ${quoteShellIfNeeded(other)}`,
    });
  }
  const original = await previousPath(dir);
  const theirs = original === undefined ? undefined : await authoritiesOfCopy(original, dir);
  if (original === undefined || theirs === undefined || !(await isBehind(dir, original, theirs))) return;
  const what = `${dir} is an outdated copy of ${original}, which has newer data or certificates`;
  const hint = `run the command with --dir ${quoteShellIfNeeded(original)}; to discard its changes, rename or delete that folder`;
  throw new WizardError('stale-dir', what, { other: original, hint });
}
