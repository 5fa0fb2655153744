import { join } from 'node:path';
import { authorityFiles, readTextIfPresent } from '#pki';
import { syncPortalRecords } from '../../../../access/records/administration.ts';
import { droppedPkiFolder, pkiFolder } from '../../../../dir/layout.ts';
import { recordApplied } from '../../../../dir/record-write.ts';
import {
  hasCaMarker,
  type RotationStage,
  readRotationStage,
  rotationReplacesKeys,
  serverCaFolder,
} from '../../../../dir/rotation-stage.ts';
import { openWorkspace } from '../../../../members/workspace.ts';
import { requireNoMissingUsers } from '../../../../operations/credentials/missing-users.ts';
import { cancelCaRotation } from '../../../../operations/rotation/cancel.ts';
import { readLeakedPasswords } from '../../../../operations/rotation/passwords.ts';
import { runCaRotation } from '../../../../operations/rotation/rotate.ts';
import { type Plan, usersOf } from '../../../../plan/plan.ts';
import { exitCodes, WizardError } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { isBeforeWork } from '../../../../util/errors/work.ts';
import { formatNames } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { confirmChange } from '../../prompts/ask.ts';
import type { CommandResult } from '../../result.ts';
import { requireConfirmation } from '../confirm.ts';
import { readPlan } from '../plan-file.ts';
import { refusePendingAdminRemovals, refusePendingKeyTypes, withCaEdits } from './pending-edits.ts';
import {
  afterLeakLines,
  clientRotationInstructions,
  findRotationLockouts,
  lockoutLines,
  type RotationLockouts,
} from './rotation-notes.ts';
import { confirmWarnings, readSuppliedCa } from './supplied-ca.ts';

const words: Readonly<Record<RotationStage, string>> = {
  none: 'the CA is not being replaced',
  'both-trusted': 'the new CA exists, and members and client kits are being changed to trust both',
  'leaves-replaced': 'the new CA has signed the client kits, and the old one is still trusted: --finish removes it',
  'old-dropped': 'the old CA is being removed: run --finish again to continue',
};

function checkOptions(given: Options<'cert rotate-ca'>): void {
  if (given.cert === undefined && (given.key ?? given.root ?? given.passwordFd ?? given.passwordEnv) !== undefined)
    throw usageError(
      '--key, --root, --password-fd and --password-env need --cert',
      "add --cert with the new CA's certificate",
    );
  if (given.cancel === true && (given.cert ?? given.finish ?? given.newKeys ?? given.status) !== undefined)
    throw usageError('--cancel takes no other actions', [{ command: ['cert', 'rotate-ca', '--cancel'] }]);
  if (given.selfSigned === true && (given.cert ?? given.cancel ?? given.status) !== undefined)
    throw usageError(
      "--self-signed creates the next CA, so it can't be used with --cert, --cancel or --status",
      'omit it',
    );
}

/** Runs `quorate cert rotate-ca`. */
export async function rotateCa(session: Context, given: Options<'cert rotate-ca'>): Promise<CommandResult> {
  const begins = given.cancel !== true && given.status !== true && (await readRotationStage(session.dir)) === 'none';
  const context = begins ? await withCaEdits(session) : session;
  const { terminal, dir, dirState, now } = context;
  checkOptions(given);
  const plan = await readPlan(context);
  if (given.status === true) return showStatus(context, plan);
  const workspace = openWorkspace(context, plan);
  // Users who are missing from the plan would get no certificate from the new CA, and lose their access.
  await requireNoMissingUsers(workspace);
  if (begins) await refusePendingKeyTypes(workspace);
  if (begins) await refusePendingAdminRemovals(workspace);
  if (given.cancel === true) return cancel(context, given, plan);
  const hadNewKeys = await rotationReplacesKeys(dir);
  const leaked = new Set((await readLeakedPasswords(dir))?.map(({ name }) => name));
  let lockedOut: RotationLockouts['clients'] | undefined;
  const readProgress = async (): Promise<string> =>
    `${await readRotationStage(dir)} ${await readTextIfPresent(join(dir, pkiFolder, authorityFiles.certificate))}`;
  const before = await readProgress();
  terminal.holdMessages();
  const over = await runCaRotation(workspace, {
    finish: given.finish === true,
    newKeys: given.newKeys === true,
    selfSigned: given.selfSigned === true,
    supplied: given.cert === undefined ? undefined : await readSuppliedCa(context, given.cert, given),
    confirmWarnings: (warnings) =>
      warnings.length > 0 ? confirmWarnings(context, given)(warnings) : confirmStart(context, given),
    checkFinish: async () => {
      if (given.yes !== true && !terminal.interactive)
        refuseLockouts(context, await findRotationLockouts(plan, context));
    },
    confirmFinish: async () => {
      lockedOut = await confirmFinish(context, given, plan);
    },
    syncPortal: () => syncPortalRecords(plan, dirState, now()),
  }).finally(async () => {
    if ((await readProgress()) !== before) await recordApplied(context);
  });
  const json = async () => ({ ...(await stateJson(dir)), over, ...(lockedOut && { lockedOut }) });
  if (!over)
    return {
      json,
      summary: { headline: 'the rotation of the CA has begun, and is not finished yet', isDone: false },
      async afterwards() {
        terminal.checklist('Before you finish the rotation', await clientRotationInstructions(plan, context));
        terminal.next('then reject certificates of the old CA', command('cert rotate-ca --finish'));
      },
      // The first stage is all that a run without --finish was asked for.
      exitCode: given.finish === true ? exitCodes.pending : exitCodes.done,
    };
  if ((await readProgress()) === before) return { json, summary: { headline: 'nothing changed', isDone: false } };
  const notes = hadNewKeys ? afterLeakLines(usersOf(plan).filter(({ name }) => leaked.has(name))) : [];
  return { json, summary: { headline: 'replaced the CA', notes } };
}

async function confirmStart({ terminal }: Context, { yes }: Options<'cert rotate-ca'>): Promise<void> {
  if (yes === true || !terminal.interactive) return;
  terminal.endProgress();
  if (!(await confirmChange('Replace the CA? Every client will need a new kit.')))
    throw new WizardError('cancelled', 'cancelled: the CA was not changed');
}

async function cancel(context: Context, given: Options<'cert rotate-ca'>, plan: Plan): Promise<CommandResult> {
  const { terminal, dir, dirState, now } = context;
  terminal.holdMessages();
  const cancelled = await cancelCaRotation({
    ...openWorkspace(context, plan),
    syncPortal: () => syncPortalRecords(plan, dirState, now()),
    async confirmCancel(hasNewKits) {
      if (!hasNewKits) return;
      terminal.endProgress();
      terminal.warn('kits that were handed out since the rotation began stop working: send those again afterwards');
      await requireConfirmation(context, given, 'Return to the old CA?');
    },
  });
  const state = await stateJson(dir);
  const headline = cancelled ? 'cancelled the rotation: kits from before it keep working' : words.none;
  return { json: () => ({ ...state, over: true, cancelled }), summary: { headline, isDone: cancelled } };
}

const stateJson = async (dir: string) => ({
  stage: await readRotationStage(dir),
  ...((await rotationReplacesKeys(dir)) && { newKeys: true }),
});

async function showStatus(context: Context, plan: Plan): Promise<CommandResult> {
  const { terminal, dir } = context;
  const state = await stateJson(dir);
  const { stage, newKeys = false } = state;
  const lockouts = stage === 'leaves-replaced' ? await findRotationLockouts(plan, context) : undefined;
  return {
    json: () => ({ ...state, over: stage === 'none' && !newKeys, ...(lockouts && { lockedOut: lockouts.clients }) }),
    async text() {
      const isCancelling = await hasCaMarker(dir, droppedPkiFolder, 'cancelled');
      terminal.result(isCancelling ? 'the new CA is being removed: run --cancel again to continue' : words[stage]);
      if (stage === 'both-trusted') terminal.say(`to continue, run ${command('cert rotate-ca')}`);
      if (!newKeys && (stage === 'both-trusted' || (await serverCaFolder(dir)) !== pkiFolder))
        terminal.say(`to return to the old CA: ${command('cert rotate-ca --cancel')}`);
      if (newKeys)
        terminal.say(`all keys are being replaced (--new-keys); ${command('cert rotate-ca')} shows what is left to do`);
      if (lockouts !== undefined) for (const line of lockoutLines(lockouts)) terminal.say(line);
    },
  };
}

/** Refuses to lock out a known client without a confirmation, because `--finish` can't be undone. */
function refuseLockouts({ terminal }: Context, lockouts: RotationLockouts): void {
  if (lockouts.clients.length === 0) return;
  for (const line of lockoutLines(lockouts)) terminal.say(line);
  const names = formatNames([...new Set(lockouts.clients.map(({ name }) => name))]);
  const unchanged = isBeforeWork() ? '; nothing was changed' : '';
  throw usageError(`--finish would lock out ${names}, and there is no terminal to ask for confirmation${unchanged}`, [
    {
      text: 'follow those remedies first, or lock them out with',
      command: ['cert', 'rotate-ca', '--finish', '--yes'],
    },
  ]);
}

/** Lists the clients that `--finish` will lock out and returns them, after asking for confirmation at a terminal. */
async function confirmFinish(
  context: Context,
  given: Options<'cert rotate-ca'>,
  plan: Plan,
): Promise<RotationLockouts['clients']> {
  const { terminal, dir } = context;
  const lockouts = await findRotationLockouts(plan, context);
  terminal.endProgress();
  // A client may have got a certificate of the old CA from the portal since the first check.
  if (given.yes !== true && !terminal.interactive) refuseLockouts(context, lockouts);
  const isDecided = given.yes === true || !terminal.interactive;
  for (const line of lockoutLines(lockouts, isDecided)) terminal.say(line);
  if (isDecided) return lockouts.clients;
  if (await confirmChange('Stop trusting the old CA? Clients with an old kit can no longer connect.'))
    return lockouts.clients;
  const works = (await serverCaFolder(dir)) === pkiFolder ? '' : ', and old kits still work';
  throw new WizardError('cancelled', `cancelled: both CAs are still trusted${works}`);
}
