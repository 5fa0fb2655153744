// Finds the newest authentic copy of DIR, and installs it.

import { mkdtemp, readdir, readFile, rename, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { ensureFolder, isFolder, pathExists, replaceFile, setMode } from '#pki';
import { desiredArtifacts } from '../../artifacts/desired.js';
import { handlerOf } from '../../artifacts/kinds.js';
import { WizardError } from '../../errors.js';
import { type AgeIdentity, decryptStream } from '../../packaging/age.js';
import { unpackStream } from '../../packaging/tar.js';
import type { Plan } from '../../plan/plan.js';
import { asHostError } from '../../runtime/hosts/host.js';
import { openRootShell } from '../../runtime/hosts/root-shell.js';
import type { SshTarget } from '../../runtime/hosts/ssh.js';
import type { Session } from '../../session.js';
import {
  ciphertextOf,
  type DirCopyHeader,
  fingerprintOf,
  maxDirCopyBytes,
  readDirCopyHeader,
} from '../../workspace/dir-copy.js';
import { kitsFolder, retiredPath, runFolder } from '../../workspace/layout.js';
import { digestOf, lastDirCopySection, sharedEntries, sharedPaths } from './contents.js';

export interface VerifiedDirCopy {
  readonly header: DirCopyHeader;
  readonly ciphertext: Buffer;
}

/** @param place a copy, or a folder that has some @throws WizardError `files-refused` */
export async function findNewestDirCopy(
  place: string,
  fingerprints: readonly string[],
  where = place,
): Promise<VerifiedDirCopy> {
  const names = (await isFolder(place)) ? await readdir(place, { recursive: true }) : undefined;
  const paths = names?.filter((name) => name.endsWith('.copy')).map((name) => join(place, name)) ?? [place];
  const signed: { readonly path: string; readonly header: DirCopyHeader }[] = [];
  for (const path of paths) {
    const header = await readDirCopyHeader(path);
    if (header !== undefined) signed.push({ path, header });
  }
  const own = signed.filter(({ header }) => fingerprints.includes(fingerprintOf(header)));
  const refuse = (what: string, hint: string): never => {
    throw new WizardError('files-refused', `${what}; nothing was changed`, { hint });
  };
  if (signed.length === 0)
    refuse(
      `found no intact copy of DIR at ${where}`,
      'copies are stored if the plan has admins; their names end with .copy',
    );
  if (own.length === 0)
    refuse(
      `no copy at ${where} has your fingerprint: they are of another cluster, or forged`,
      'ask another administrator for the fingerprint; do not take it from a copy',
    );
  if (new Set(own.map(({ header }) => header.cluster)).size > 1)
    refuse(`${where} has copies of several of your clusters`, 'choose one with --fingerprint');
  const newest = Math.max(...own.map(({ header }) => header.sequence));
  // Never fall back to an older copy: it may have users who were removed since.
  for (const { path, header } of own.filter((each) => each.header.sequence === newest)) {
    const ciphertext =
      (await stat(path)).size > maxDirCopyBytes ? undefined : ciphertextOf(await readFile(path), header);
    if (ciphertext !== undefined) return { header, ciphertext };
  }
  return refuse(
    `the newest copy at ${where}, number ${newest}, is truncated or was altered`,
    'fetch it again, or name an older one with --from',
  );
}

/** Has to run within `withSshPool`. @throws WizardError `host-failed` if no host answers · like `findNewestDirCopy` */
export async function fetchNewestDirCopy(
  session: Session,
  plan: Plan,
  hosts: readonly SshTarget[],
  fingerprints: readonly string[],
): Promise<VerifiedDirCopy> {
  const folder = await mkdtemp(join(tmpdir(), 'quorate-'));
  const script =
    'cd /var/backups && ls quorate*/dir.copy >/dev/null 2>&1 || { echo "it has no copy of DIR" >&2; exit 1; }; tar -cf - quorate*/dir.copy | gzip -1';
  const fetch = async (host: SshTarget, at: number): Promise<void> => {
    const shell = await openRootShell(plan, { ...host, ssh: host.ssh ?? host.host }, session);
    const output = (chunks: AsyncIterable<Buffer>) => unpackStream(chunks, join(folder, String(at)), maxDirCopyBytes);
    await shell.run(script, [], { signal: session.signal, output });
  };
  try {
    const failures: WizardError[] = [];
    // One at a time, because ssh may prompt.
    for (const [at, host] of hosts.entries())
      await fetch(host, at).catch((error: unknown) => failures.push(asHostError(error)));
    if (failures.length === hosts.length) throw failures[0];
    for (const { message } of failures) session.say(`warning: ${message}`);
    return await findNewestDirCopy(folder, fingerprints, hosts.map(({ name }) => name).join(', '));
  } finally {
    await rm(folder, { recursive: true });
  }
}

export interface PullResult {
  readonly isChanged: boolean;
  /** Where the replaced files were moved. */
  readonly former?: string;
}

/** Needs DIR's lock. @throws WizardError `files-refused` for a wrong key, `stale-dir` if DIR is newer than the copy */
export async function installDirCopy(
  { dir, now }: Session,
  { header, ciphertext }: VerifiedDirCopy,
  identity: AgeIdentity,
): Promise<PullResult> {
  const last = await lastDirCopySection.read(dir);
  if (last !== undefined && last.sequence > header.sequence)
    throw new WizardError(
      'stale-dir',
      `${dir} has copy ${last.sequence}, which is newer than copy ${header.sequence}; nothing was changed`,
      {
        hint: 'to use the older copy anyway, pull into an empty folder',
      },
    );
  if (last?.sequence === header.sequence && last.digest === (await digestOf(await sharedEntries(dir))))
    return { isChanged: false };
  const staging = join(dir, runFolder, 'pull');
  await rm(staging, { recursive: true, force: true });
  try {
    await unpackStream(decryptStream(Readable.from([ciphertext]), identity, 'the copy of DIR'), staging);
    const former = join(dir, retiredPath('pull', now()));
    for (const path of sharedPaths) {
      if (await pathExists(join(dir, path))) {
        await ensureFolder(former);
        await rename(join(dir, path), join(former, path));
      }
      if (await pathExists(join(staging, path))) await rename(join(staging, path), join(dir, path));
    }
    return { isChanged: true, ...((await pathExists(former)) && { former }) };
  } finally {
    await rm(staging, { recursive: true, force: true });
  }
}

/** Gives the files their modes, and client kits the paths of this DIR. Unlike `apply`, it needs no CA key and changes no certificate. */
export async function fixModesAndKitPaths({ dir }: Session, plan: Plan): Promise<void> {
  for (const artifact of desiredArtifacts(plan, dir)) {
    const path = join(dir, artifact.path);
    if (artifact.kind === 'file' && artifact.path.startsWith(`${kitsFolder}/`) && (await pathExists(path)))
      await replaceFile(path, artifact.content, artifact.mode);
    for (const { path: file, mode } of handlerOf(artifact).modes)
      if (await pathExists(join(dir, file))) await setMode(join(dir, file), mode);
  }
}
