// Creates the copies of DIR that administrators share, and compares DIR with those that are stored.

import { hostname } from 'node:os';
import { buffer } from 'node:stream/consumers';
import { currentUsername } from '#pki';
import { ancestorsAfter, compareCopies, copyId, isSupersededBy } from '../../dir/copy-lineage.ts';
import {
  type DirCopyHeader,
  ensureSigningKey,
  fingerprintOf,
  signDirCopy,
  signingKeyFingerprint,
} from '../../dir/dir-copy.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { withLock } from '../../dir/lock.ts';
import { readAppliedPlan } from '../../dir/plan-store.ts';
import type { Session } from '../../dir/session.ts';
import type { Plan } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { digestOf, lastDirCopySection, readLastDirCopy, sharedEntries } from '../packaging/dir-contents.ts';
import { streamCompressedTar } from '../packaging/tar.ts';
import type { CopyStore } from './runtime.ts';

type Headers = ReadonlyMap<string, DirCopyHeader | undefined>;

export const copyAuthor = (): string => `${currentUsername()}@${hostname()}`;

/** What other administrators see while they wait for a command's lease. */
export const leaseHolder = (commandName: string): string => `${copyAuthor()} (quorate ${commandName})`;

export const digestOfDir = async (dir: string): Promise<string> => digestOf(await sharedEntries(dir));

/** The headers of the hosts' copies, by member. Copies not signed with DIR's key count as missing. */
export async function readOwnHeaders(dir: string, hosts: CopyStore | undefined): Promise<Headers> {
  const fingerprint = await signingKeyFingerprint(dir);
  const headers = [...((await hosts?.readHeaders()) ?? [])];
  return new Map(
    headers.map(([name, header]) => [name, header && fingerprintOf(header) === fingerprint ? header : undefined]),
  );
}

export async function findNewerCopy(
  dirState: DirState,
  headers: Iterable<DirCopyHeader | undefined>,
): Promise<DirCopyHeader | undefined> {
  const last = await readLastDirCopy(dirState);
  if (last === undefined || last.digest === '') return undefined;
  return [...headers].find((header) => header !== undefined && isSupersededBy(last, header));
}

export interface CopyDraft {
  readonly sequence: number;
  readonly digest: string;
  readonly id: string;
  readonly ancestors: string[];
  /** The members whose hosts do not have this copy. */
  readonly lacking: readonly string[];
}

/** Describes the copy of DIR's present contents. That is its last copy, unless DIR has changed since. */
export async function draftCopy(dirState: DirState, headers: Headers): Promise<CopyDraft> {
  const last = await readLastDirCopy(dirState);
  const digest = await digestOfDir(dirState.dir);
  const known = Math.max(last?.sequence ?? 0, ...[...headers.values()].map((header) => header?.sequence ?? 0));
  const sequence = digest === last?.digest ? last.sequence : known + 1;
  const id = copyId(sequence, digest);
  const superseded = last?.id === undefined ? [...headers.values()] : [];
  const parents = [last, ...superseded].filter((each) => each !== undefined);
  const ancestors = ancestorsAfter(parents).filter((each) => each !== id);
  const lacksCopy = (header: DirCopyHeader | undefined): boolean =>
    header === undefined ||
    header.sequence < sequence ||
    compareCopies({ sequence, id, ancestors }, header) === 'ahead';
  const lacking = [...headers].filter(([, header]) => lacksCopy(header)).map(([name]) => name);
  return { sequence, digest, id, ancestors, lacking };
}

/** Records a draft as DIR's last copy, and returns that copy, encrypted and signed. The caller must hold DIR's lock. */
export async function createCopy(
  { dir, dirState, now }: Pick<Session, 'dir' | 'dirState' | 'now'>,
  plan: Plan,
  { sequence, digest, id, ancestors }: CopyDraft,
  recipients: string[],
): Promise<Buffer> {
  const { encryptStream } = await import('../packaging/age.ts');
  const key = await ensureSigningKey(dir, plan.pki.keyType);
  // Write the record first, so that the copy contains it and no host is ever ahead of DIR.
  await lastDirCopySection.write(dirState, { sequence, digest, ancestors, recipients });
  const ciphertext = await buffer(encryptStream(streamCompressedTar(await sharedEntries(dir)), recipients));
  const header = { cluster: plan.cluster.name, sequence, id, ancestors, by: copyAuthor(), at: now().toISOString() };
  return signDirCopy(header, ciphertext, key);
}

/**
 * Stores a copy of a shared DIR in the middle of a command, before a step that the hosts or the store will remember. If
 * the command is then killed, a pull gives a DIR from which any command can continue.
 *
 * The copy is encrypted to the `admins` of the record, because a pending edit of them is not confirmed yet. In two cases
 * it is left to the end of the command:
 * - DIR has no signing key. No administrator trusts the next one yet, and one who is being removed must not get it.
 * - A host has a newer copy. Only a command that is to supersede that copy gets this far.
 * @throws {@link WizardError} `host-failed` if the hosts respond, but none accepts the copy.
 */
export async function storeCopyAhead(
  { dir, dirState, signal }: Pick<Session, 'dir' | 'dirState' | 'signal'>,
  hosts: CopyStore,
): Promise<void> {
  if ((await signingKeyFingerprint(dir)) === undefined) return;
  const plan = await readAppliedPlan(dirState);
  if (plan === undefined) return;
  const recipients = plan.admins?.map(({ key }) => key) ?? [];
  if (recipients.length === 0) return;
  await withLock(dir, { signal }, async () => {
    const headers = await readOwnHeaders(dir, hosts);
    if ((await findNewerCopy(dirState, headers.values())) !== undefined) return;
    const draft = await draftCopy(dirState, headers);
    if (draft.lacking.length === 0) return;
    const copy = await createCopy({ dir, dirState, now: () => new Date() }, plan, draft, recipients);
    const { stored, failures } = await hosts.storeCopy(copy, draft.lacking);
    const [cause] = failures;
    if (cause === undefined || stored.length > 0 || draft.lacking.length < headers.size) return;
    throw new WizardError('host-failed', `no host can store the copy of DIR: ${cause.message}`, {
      cause,
      hint: 'correct that, then run the same command again',
    });
  });
}
