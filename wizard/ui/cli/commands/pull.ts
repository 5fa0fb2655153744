import { join, resolve } from 'node:path';
import { ensureFolder } from '#pki';
import { updateBundles } from '../../../artifacts/bundles.ts';
import { isSupersededBy } from '../../../dir/copy-lineage.ts';
import { describeDirCopy, fingerprintPattern, signingKeyFingerprint } from '../../../dir/dir-copy.ts';
import { protectFromGit } from '../../../dir/gitignore.ts';
import { planFile } from '../../../dir/layout.ts';
import { withLock } from '../../../dir/lock.ts';
import { listWaitingEdits } from '../../../dir/plan-store.ts';
import { type AgeIdentity, readIdentity } from '../../../members/packaging/age.ts';
import { readLastDirCopy } from '../../../members/packaging/dir-contents.ts';
import { runtimeFor } from '../../../members/runtime/runtimes.ts';
import { fixModesAndKitPaths, installDirCopy, type PullResult } from '../../../operations/sharing/install.ts';
import { fetchLatestDirCopies, findLatestDirCopies, type LatestDirCopies } from '../../../operations/sharing/pull.ts';
import { formatFields } from '../../../plan/differences.ts';
import { sshArgumentSchema } from '../../../plan/operation-schema.ts';
import { isFilesOnly, standalonePlan } from '../../../plan/plan.ts';
import { command } from '../../../util/errors/hints.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { escapeInvisible, pluralize } from '../../../util/format.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import type { CommandResult } from '../result.ts';
import { findPlan, readPlan } from './plan-file.ts';

/**
 * Returns the fingerprints of the keys that may sign a copy of DIR. These come from `--fingerprint`, or else from the
 * key file's comments. DIR's own signing key counts only if neither names one, because it may be the replaced key that
 * a former administrator still has. Fails if there are none.
 */
async function trustedFingerprints(
  dir: string,
  typed: string | undefined,
  comments: string,
): Promise<readonly string[]> {
  const named = (typed ?? comments).match(fingerprintPattern);
  if (named !== null) return named;
  const own = typed === undefined ? await signingKeyFingerprint(dir) : undefined;
  if (own !== undefined) return [own];
  throw usageError(
    typed === undefined
      ? 'without a fingerprint, a forged copy would not be noticed'
      : '--fingerprint must be "SHA256:" followed by 43 characters',
    'quorate status shows it to an administrator who has DIR; give it with --fingerprint, or in a comment of your key file',
  );
}

async function installAndReport(context: Context, copies: LatestDirCopies, identity: AgeIdentity): Promise<PullResult> {
  const { terminal, dir, dirState, signal } = context;
  await ensureFolder(dir);
  return withLock(dir, { command: 'pull', signal }, async () => {
    const result = await installDirCopy(context, copies, identity);
    const { isChanged, hasCopy, former, lostEdits, keptRevocations } = result;
    const plan = await readPlan(context);
    await fixModesAndKitPaths(context, plan);
    await protectFromGit(dir, plan);
    if (hasCopy)
      terminal.say(`${dir} ${isChanged ? 'now has' : 'already has'} ${describeDirCopy(copies[0].header)}; verified`);
    if (former !== undefined) terminal.say(`its former files are in ${former}`);
    if (lostEdits !== undefined)
      terminal.warn(`check ${planFile} against ${join(former ?? dir, planFile)}, because ${lostEdits}`);
    const edits = await listWaitingEdits(context);
    if (edits.length > 0)
      terminal.say(`${planFile} has edits that wait for ${command('apply')}: ${formatFields(edits)}`);
    if (keptRevocations.length > 0) {
      await updateBundles(plan, dirState);
      terminal.warn(`kept ${pluralize(keptRevocations.length, 'revocation')} that only one of the copies had`);
      terminal.hint(`to install and share the new revocation list: ${runtimeFor(plan).texts.deliver(dir)}`);
    }
    return result;
  });
}

/**
 * Pulls DIR from the hosts only if they have a newer copy.
 * @returns Whether a newer copy was pulled.
 */
export async function pullIfOutdated(context: Context, keyFile: string): Promise<boolean> {
  const identity = await readIdentity(resolve(keyFile));
  const fingerprints = await trustedFingerprints(context.dir, undefined, identity.comments);
  const plan = await readPlan(context);
  if (isFilesOnly(plan)) return false;
  const copies = await fetchLatestDirCopies(context, plan, plan.members, fingerprints);
  const last = await readLastDirCopy(context.dirState);
  const isNewer = ({ header }: LatestDirCopies[number]): boolean =>
    header.cluster === plan.cluster.name && (last === undefined || isSupersededBy(last, header));
  if (!copies.some(isNewer)) return false;
  await installAndReport(context, copies, identity);
  return true;
}

export async function pullCommand(
  context: Context,
  { identity: keyFile, fingerprint, from, host }: Options<'pull'>,
): Promise<CommandResult> {
  const { dir } = context;
  if (keyFile === undefined) throw usageError('which key?', 'add --identity FILE, with your age key');
  if (from !== undefined && host !== undefined) throw usageError('--from and --host exclude each other');
  if (host !== undefined && !sshArgumentSchema.safeParse(host).success)
    throw usageError(`--host ${escapeInvisible(host)} is not a host for ssh`);
  const identity = await readIdentity(resolve(keyFile));
  const fingerprints = await trustedFingerprints(dir, fingerprint, identity.comments);
  const plan = from === undefined ? await findPlan(context) : undefined;
  if (host === undefined && plan !== undefined && isFilesOnly(plan))
    throw usageError('with cluster.filesOnly, the hosts have no current copy', 'add --from with the backups');
  const hosts = host === undefined ? plan?.members : [{ name: host, host }];
  if (from === undefined && hosts === undefined)
    throw usageError(
      `${dir} has no plan that names hosts`,
      "add --host with a member's host, or --from with the backups",
    );
  const copies =
    from === undefined
      ? await fetchLatestDirCopies(context, plan ?? standalonePlan, hosts ?? [], fingerprints)
      : await findLatestDirCopies(context, resolve(from), fingerprints);
  const result = await installAndReport(context, copies, identity);
  const { cluster, sequence, by, at } = copies[0].header;
  return { json: () => ({ cluster, sequence, by, at, ...result }) };
}
