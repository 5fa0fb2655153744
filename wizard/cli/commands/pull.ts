import { resolve } from 'node:path';
import { ensureFolder } from '#pki';
import {
  fetchNewestDirCopy,
  findNewestDirCopy,
  fixModesAndKitPaths,
  installDirCopy,
} from '../../operations/sharing/pull.js';
import { readIdentity } from '../../packaging/age.js';
import { sshArgumentSchema } from '../../plan/operation-schema.js';
import { standalonePlan } from '../../plan/plan.js';
import { escapeInvisible } from '../../shown.js';
import { usageError } from '../../usage.js';
import { fingerprintPattern, signingKeyFingerprint } from '../../workspace/dir-copy.js';
import { protectFromGit } from '../../workspace/gitignore.js';
import { withLock } from '../../workspace/lock.js';
import type { Context } from './command.js';
import type { Options } from './options.js';
import { findPlan, readPlan } from './plan-file.js';

/** The fingerprint from the command line, else those in the key file, else DIR's own. @throws WizardError `usage` */
async function trustedFingerprints(
  dir: string,
  typed: string | undefined,
  comments: string,
): Promise<readonly string[]> {
  const own = typed === undefined ? await signingKeyFingerprint(dir) : undefined;
  const found = [...((typed ?? comments).match(fingerprintPattern) ?? []), ...(own === undefined ? [] : [own])];
  if (found.length > 0) return found;
  throw usageError(
    typed === undefined
      ? 'without a fingerprint, a forged copy would not be noticed'
      : '--fingerprint must be "SHA256:" followed by 43 characters',
    'quorate status shows it to an administrator who has DIR; give it with --fingerprint, or in a comment of your key file',
  );
}

export async function pullCommand(
  context: Context,
  { identity: keyFile, fingerprint, from, host, json }: Options,
): Promise<void> {
  const { terminal, dir, signal } = context;
  if (keyFile === undefined) throw usageError('which key?', 'add --identity FILE, with your age key');
  if (from !== undefined && host !== undefined) throw usageError('--from and --host exclude each other');
  if (host !== undefined && !sshArgumentSchema.safeParse(host).success)
    throw usageError(`--host ${escapeInvisible(host)} is not a host for ssh`);
  const identity = await readIdentity(resolve(keyFile));
  const fingerprints = await trustedFingerprints(dir, fingerprint, identity.comments);
  const plan = from === undefined ? await findPlan(context) : undefined;
  const hosts = host === undefined ? plan?.members : [{ name: host, host }];
  if (from === undefined && hosts === undefined)
    throw usageError(
      `${dir} has no plan that names hosts`,
      "add --host with a member's host, or --from with the backups",
    );
  const copy =
    from === undefined
      ? await fetchNewestDirCopy(context, plan ?? standalonePlan, hosts ?? [], fingerprints)
      : await findNewestDirCopy(resolve(from), fingerprints);
  await ensureFolder(dir);
  const { isChanged, former } = await withLock(dir, { command: 'pull', signal }, async () => {
    const pulled = await installDirCopy(context, copy, identity);
    const next = await readPlan(context);
    await fixModesAndKitPaths(context, next);
    await protectFromGit(dir, next);
    return pulled;
  });
  const { cluster, sequence, by, at } = copy.header;
  if (json === true) terminal.json({ cluster, sequence, by, at, isChanged, former });
  terminal.say(
    `${dir} ${isChanged ? 'now has' : 'already has'} copy ${sequence} of ${escapeInvisible(cluster)}, stored by ${escapeInvisible(by)} at ${at}; verified`,
  );
  if (former !== undefined) terminal.say(`its former files are in ${former}`);
}
