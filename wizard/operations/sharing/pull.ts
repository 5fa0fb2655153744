// Finds the newest authentic copies of DIR.

import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { isFolder } from '#pki';
import { isSameCopy, latestCopies } from '../../dir/copy-lineage.ts';
import {
  ciphertextOf,
  type DirCopyHeader,
  describeDirCopy,
  fingerprintOf,
  maxDirCopyBytes,
  readDirCopyHeader,
} from '../../dir/dir-copy.ts';
import type { Session } from '../../dir/session.ts';
import { unpackStream } from '../../members/packaging/tar.ts';
import { asHostError } from '../../members/runtime/ssh/connect.ts';
import { openRootShell } from '../../members/runtime/ssh/root-shell.ts';
import type { SshTarget } from '../../members/runtime/ssh/ssh.ts';
import type { Plan } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { withTemporaryFolder } from '../../util/resources.ts';

export interface VerifiedDirCopy {
  readonly header: DirCopyHeader;
  readonly ciphertext: Buffer;
}

/** The copy to continue from, followed by those that have diverged from it. */
export type LatestDirCopies = readonly [VerifiedDirCopy, ...VerifiedDirCopy[]];

/** Limits the copies of DIR that have diverged from the newest copy, because a pull holds all of them in memory. */
const maxDivergedCopies = 8;

/**
 * Finds the newest copies that are signed by a key with one of the `fingerprints`. It throws `files-refused` if there
 * is no such copy, or if the newest is damaged.
 * @param place - A copy, or a folder that contains copies.
 * @param cluster - The cluster to choose, if there are copies of several.
 */
export async function findLatestDirCopies(
  { report }: Pick<Session, 'report'>,
  place: string,
  fingerprints: readonly string[],
  where = place,
  cluster?: string,
): Promise<LatestDirCopies> {
  const names = (await isFolder(place)) ? await readdir(place, { recursive: true }) : undefined;
  const paths = names?.filter((name) => name.endsWith('.copy')).map((name) => join(place, name)) ?? [place];
  const signed: { readonly path: string; readonly header: DirCopyHeader }[] = [];
  for (const path of paths) {
    const header = await readDirCopyHeader(path);
    if (header !== undefined) signed.push({ path, header });
  }
  const trusted = signed.filter(({ header }) => fingerprints.includes(fingerprintOf(header)));
  const named = trusted.filter(({ header }) => header.cluster === cluster);
  const own = named.length > 0 ? named : trusted;
  const refuse = (what: string, hint: string): never => {
    throw new WizardError('files-refused', what, { hint });
  };
  if (signed.length === 0)
    refuse(
      `found no intact copy of DIR at ${where}`,
      'copies are stored if the plan has admins; their names end with .copy',
    );
  if (own.length === 0)
    refuse(
      `no copy at ${where} has your fingerprint: the signing key was replaced, or they are of another cluster, or forged`,
      'ask another administrator for the fingerprint; do not take it from a copy',
    );
  if (new Set(own.map(({ header }) => header.cluster)).size > 1)
    refuse(`${where} has copies of several of your clusters`, 'choose one with --fingerprint');
  const [newest, ...diverged] = latestCopies(own.map(({ header }) => header));
  if (newest === undefined || diverged.length > maxDivergedCopies)
    return refuse(`${where} has too many copies that have diverged`, 'name one with --from or --host');
  const untrusted = signed.find(({ header }) => header.cluster === newest.cluster && header.sequence > newest.sequence);
  if (untrusted !== undefined && !own.includes(untrusted))
    report.say(
      `warning: passed over ${describeDirCopy(untrusted.header)}: it does not have your fingerprint; ask another administrator whether the signing key was replaced`,
    );
  // Never fall back to an older copy: it may have users who were removed since.
  const read = async (wanted: DirCopyHeader): Promise<VerifiedDirCopy> => {
    for (const { path, header } of own.filter((each) => isSameCopy(each.header, wanted))) {
      const ciphertext =
        (await stat(path)).size > maxDirCopyBytes ? undefined : ciphertextOf(await readFile(path), header);
      if (ciphertext !== undefined) return { header, ciphertext };
    }
    return refuse(
      `the newest copy at ${where}, number ${wanted.sequence}, is truncated or was altered`,
      'fetch it again, or name another one with --from',
    );
  };
  return [await read(newest), ...(await Promise.all(diverged.map(read)))];
}

/**
 * Downloads the copies of DIR from the hosts, and returns the newest authentic ones. Call it within `withSshPool`. It
 * throws `host-failed` if no host delivers a copy.
 */
export async function fetchLatestDirCopies(
  session: Session,
  plan: Plan,
  hosts: readonly SshTarget[],
  fingerprints: readonly string[],
  cluster?: string,
): Promise<LatestDirCopies> {
  return withTemporaryFolder(async (folder) => {
    // The host of a member that has yet to join has no copy, and sends an empty archive.
    const script =
      'if { cd /var/backups && ls quorate*/dir.copy; } >/dev/null 2>&1; then tar -cf - quorate*/dir.copy; fi | gzip -1';
    const fetch = async (host: SshTarget, at: number): Promise<void> => {
      const shell = await openRootShell(plan, { ...host, ssh: host.ssh ?? host.host }, session);
      const output = (chunks: AsyncIterable<Buffer>) => unpackStream(chunks, join(folder, String(at)), maxDirCopyBytes);
      await shell.run(script, [], { signal: session.signal, output });
    };
    const failures: WizardError[] = [];
    // One at a time, because ssh may prompt.
    for (const [at, host] of hosts.entries())
      await fetch(host, at).catch((error: unknown) => failures.push(asHostError(error)));
    if (failures.length === hosts.length) throw failures[0];
    for (const { message } of failures) session.report.say(`warning: ${message}`);
    return await findLatestDirCopies(session, folder, fingerprints, hosts.map(({ name }) => name).join(', '), cluster);
  });
}
