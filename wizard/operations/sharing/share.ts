// With `admins` in the plan: serializes changes, requires the newest copy of DIR, and stores the result for the other
// administrators.

import { hostname } from 'node:os';
import { dirname } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { currentUsername, ensureFolder, privateMode, replaceFile } from '#pki';
import { WizardError } from '../../errors.js';
import { encryptStream } from '../../packaging/age.js';
import { streamCompressedTar } from '../../packaging/tar.js';
import { backupSettings, type Plan } from '../../plan/plan.js';
import { pullHint } from '../../runtime/hosts/conflicts.js';
import type { SharedHosts } from '../../runtime/runtime.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import type { Session } from '../../session.js';
import { escapeInvisible } from '../../shown.js';
import { backupFolder } from '../../store/backup-files.js';
import {
  type DirCopyHeader,
  ensureSigningKey,
  fingerprintOf,
  localCopyPath,
  readDirCopyHeader,
  signDirCopy,
  signingKeyFingerprint,
} from '../../workspace/dir-copy.js';
import { withLock } from '../../workspace/lock.js';
import { digestOf, lastDirCopySection, sharedEntries } from './contents.js';

export interface SharingOptions {
  /** Shown to other administrators while they wait for the lease. */
  readonly command: string;
  /** Whether the command reaches the hosts although none was deployed yet. */
  readonly isDeployment: boolean;
  readonly isReadOnly: boolean;
  /** The plan after the command; undefined if it is invalid. */
  readonly readPlan: () => Promise<Plan | undefined>;
}

const author = (): string => `${currentUsername()}@${hostname()}`;

async function hostsOf(session: Session, plan: Plan, isDeployment = false): Promise<SharedHosts | undefined> {
  const runtime = runtimeFor(plan);
  return isDeployment || (await runtime.isManaged(session.dir)) ? runtime.openSharedHosts?.(session) : undefined;
}

/** The headers of the hosts' copies, by member. Copies not signed with DIR's key count as missing. */
async function ownHeaders(
  dir: string,
  hosts: SharedHosts | undefined,
): Promise<ReadonlyMap<string, DirCopyHeader | undefined>> {
  const fingerprint = await signingKeyFingerprint(dir);
  const headers = [...((await hosts?.readHeaders()) ?? [])];
  return new Map(
    headers.map(([name, header]) => [name, header && fingerprintOf(header) === fingerprint ? header : undefined]),
  );
}

/**
 * Unlike a generation, a copy also reflects changes that affect no member, such as `cert issue`.
 * @throws WizardError `stale-dir`
 */
async function refuseStale(dir: string, hosts: SharedHosts): Promise<void> {
  const last = await lastDirCopySection.read(dir);
  if (last === undefined || last.digest === '') return;
  const newer = [...(await ownHeaders(dir, hosts)).values()].find((header) => (header?.sequence ?? 0) > last.sequence);
  if (newer === undefined) return;
  const what = `${dir} is an outdated copy: ${escapeInvisible(newer.by)} changed the cluster at ${newer.at}; nothing was changed`;
  throw new WizardError('stale-dir', what, { hint: pullHint(dir) });
}

/** Stores a new copy if DIR has changed, and otherwise the last one on hosts that lack it. */
async function storeCopy(session: Session, plan: Plan, recipients: readonly string[]): Promise<void> {
  const { dir, now, say } = session;
  const isFirst = (await signingKeyFingerprint(dir)) === undefined;
  const key = await ensureSigningKey(dir);
  const hosts = await hostsOf(session, plan);
  const [headers, last, digest] = [
    await ownHeaders(dir, hosts),
    await lastDirCopySection.read(dir),
    await digestOf(await sharedEntries(dir)),
  ];
  const known = Math.max(last?.sequence ?? 0, ...[...headers.values()].map((header) => header?.sequence ?? 0));
  const sequence = digest === last?.digest ? last.sequence : known + 1;
  const lacking = [...headers].filter(([, header]) => (header?.sequence ?? 0) < sequence).map(([name]) => name);
  const path = localCopyPath(backupFolder(plan, dir), plan.cluster.name);
  if (lacking.length === 0 && (await readDirCopyHeader(path))?.sequence === sequence) return;

  // First, so that the copy has this record, and no host is ever ahead of DIR.
  await lastDirCopySection.write(dir, { sequence, digest });
  const ciphertext = await buffer(encryptStream(streamCompressedTar(await sharedEntries(dir)), recipients));
  const copy = signDirCopy(
    { cluster: plan.cluster.name, sequence, by: author(), at: now().toISOString() },
    ciphertext,
    key,
  );
  if (isFirst)
    say(
      `every administrator needs the fingerprint of the copies of DIR for quorate pull; add this line to your age key file:\n# ${plan.cluster.name} ${await signingKeyFingerprint(dir)}`,
    );
  const failures = (await hosts?.storeCopy(copy, lacking)) ?? [];
  if (hosts !== undefined && headers.size === 0)
    say('warning: the copy of DIR was not stored on any host; the next command that reaches a host uploads it');
  if (backupSettings(plan).folder === undefined) await ensureFolder(dirname(path));
  await replaceFile(path, copy, privateMode);
  const [first] = failures;
  if (first !== undefined && failures.length === headers.size) throw first;
  for (const { message } of failures) say(`warning: the copy of DIR was not stored: ${message}`);
}

/** @throws WizardError `busy`, `stale-dir`, and what `run` throws */
export async function withSharedDir<Result>(
  session: Session,
  plan: Plan,
  { command, isDeployment, isReadOnly, readPlan }: SharingOptions,
  run: () => Promise<Result>,
): Promise<Result> {
  const { dir, signal, say } = session;
  const hosts = await hostsOf(session, plan, isDeployment);
  const change = async (): Promise<Result> => {
    if (hosts !== undefined) await refuseStale(dir, hosts);
    const store = async (): Promise<void> => {
      if (isReadOnly || signal.aborted) return;
      const next = await readPlan();
      const keys = next?.admins?.map(({ key }) => key);
      if (next !== undefined && keys !== undefined)
        await withLock(dir, { signal }, () => storeCopy(session, next, keys));
    };
    const result = await run().catch(async (error: unknown) => {
      // Also after a failure, since a revocation may have been recorded. But an outdated DIR must not replace the newest copy.
      if (!(error instanceof WizardError && error.code === 'stale-dir'))
        await store().catch(({ message }: Error) => say(`warning: the copy of DIR was not stored: ${message}`));
      throw error;
    });
    await store().catch((cause: Error) => {
      throw new WizardError(
        'files-refused',
        `the change was made, but the copy of DIR was not stored: ${cause.message}`,
        {
          cause,
          hint: 'correct that, then run quorate upkeep, which stores it',
        },
      );
    });
    return result;
  };
  return hosts === undefined || isReadOnly ? change() : hosts.withLease(`${author()} (quorate ${command})`, change);
}

/** For a DIR that continues after the newest copy was lost: its next copy replaces those on the hosts. */
export const supersedeHostDirCopies = (dir: string): Promise<void> =>
  lastDirCopySection.update(dir, (last) => last && { ...last, digest: '' });
