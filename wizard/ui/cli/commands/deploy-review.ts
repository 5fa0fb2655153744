// Shows the steps of a deployment, and asks for confirmation.

import { deferredLines, rolloutLines } from '../../../members/rollout/describe.ts';
import type { PlannedRollout } from '../../../members/rollout/rollout.ts';
import { runsOnThisMachine } from '../../../members/runtime/ssh/this-machine.ts';
import type { CheckOptions, RolloutPreview } from '../../../operations/apply/members/check-first.ts';
import { describeDowngrades } from '../../../operations/deploy/deploy.ts';
import { formatFields } from '../../../plan/differences.ts';
import type { Member } from '../../../plan/plan.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { formatNames } from '../../../util/format.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import { confirmChange } from '../prompts/ask.ts';

interface DeployPreview extends RolloutPreview {
  /** The fields with pending edits. Some of them, such as those of roles, change no host. */
  readonly edits: readonly string[];
}

/**
 * Creates the callbacks of a deployment. At a terminal, it asks about the preview, so that declining changes nothing.
 * @param outdated - The members whose files in DIR are outdated when the rollout is reviewed.
 */
export function createReviews(
  context: Context,
  given: Options<'deploy'>,
  edits: readonly string[],
  outdated: () => readonly Member[],
): Pick<CheckOptions, 'checkPreview' | 'confirmPreview' | 'review'> {
  let isConfirmed = false;
  const confirmPreview = async (preview: RolloutPreview): Promise<void> => {
    if (!needsAgreement(given, { ...preview, edits })) return;
    await reviewRollout(context, given, { ...preview, edits });
    isConfirmed = true;
  };
  return {
    checkPreview: (preview) => checkPreview(context, given, { ...preview, edits }),
    confirmPreview: given.yes !== true && context.terminal.interactive ? confirmPreview : undefined,
    async review(rollout, added) {
      if (!isConfirmed)
        await reviewRollout(context, given, { rollout, added, outdated: outdated(), revoke: [], edits });
    },
  };
}

/** Prints the steps and fails if they need `--yes` or `--allow-downgrade`, and that option is missing. */
function checkPreview(context: Context, given: Options<'deploy'>, preview: DeployPreview): void {
  const refusal = needsAgreement(given, preview) ? findRefusal(context, given, preview.rollout) : undefined;
  if (refusal === undefined) return;
  printSteps(context, given, preview);
  throw refusal;
}

/** Prints the steps, and asks for confirmation if they change anything and this is not a dry run. */
async function reviewRollout(context: Context, given: Options<'deploy'>, preview: DeployPreview): Promise<void> {
  checkPreview(context, given, preview);
  printSteps(context, given, preview);
  if (needsAgreement(given, preview)) await askForAgreement(context, given, preview.rollout);
}

const needsAgreement = ({ dryRun }: Options<'deploy'>, { rollout, added, outdated, edits }: DeployPreview): boolean =>
  dryRun !== true && changesOf(rollout).length + added.length + outdated.length + edits.length > 0;

const changesOf = ({ phases }: PlannedRollout) => phases.flat().filter(({ kind }) => kind !== 'verify');

function printSteps(
  { terminal }: Context,
  given: Options<'deploy'>,
  { rollout, added, outdated, revoke, edits }: DeployPreview,
): void {
  // With --yes, progress messages name the steps.
  const say = given.yes === true && given.dryRun !== true ? terminal.detail : terminal.say;
  for (const line of hostLines(rollout, outdated)) say(line);
  if (changesOf(rollout).length > 0) for (const line of rolloutLines(rollout)) say(line);
  if (outdated.length > 0)
    say(`${outdated.map(({ name }) => name).join(', ')}: upload new certificates or other files`);
  if (edits.length > 0) say(`apply the edits of ${formatFields(edits)}`);
  if (revoke.length > 0) say(`revoke the certificates of ${formatNames(revoke)}, whom the plan no longer has`);
  for (const { name, host } of added) say(`${name} (${host}): joins as a learner, then votes`);
  for (const line of deferredLines(rollout.deferred)) terminal.say(`deferred on ${line}`);
  if (given.replaceCa === true) terminal.say('clients with certificates of another CA will be rejected');
}

function hostLines(rollout: PlannedRollout, outdated: readonly Member[]): readonly string[] {
  const steps = [...changesOf(rollout), ...rollout.deferred.map(({ step }) => step)];
  const affected = new Set([...steps.map(({ member }) => member), ...outdated.map(({ name }) => name)]);
  return rollout.facts.map(({ member, destination, failure }) => {
    const state = affected.has(member.name) ? 'needs changes' : 'up to date';
    return `${member.name} (${destination}): ${failure === undefined ? state : "can't be used"}`;
  });
}

/** Describes the rollout's downgrades. Empty if there are none, or `--allow-downgrade` was given. */
const describeDowngrade = ({ allowDowngrade }: Options<'deploy'>, rollout: PlannedRollout): string =>
  allowDowngrade === true ? '' : describeDowngrades(rollout).join(', ');

function findRefusal(
  { terminal }: Context,
  given: Options<'deploy'>,
  rollout: PlannedRollout,
): WizardError | undefined {
  if (given.yes !== true && !terminal.interactive) return noTerminalError();
  const downgrade = describeDowngrade(given, rollout);
  if (downgrade === '' || given.yes !== true) return undefined;
  return usageError(`this is a downgrade (${downgrade})`, 'add --allow-downgrade, or use the newer version');
}

async function askForAgreement(context: Context, given: Options<'deploy'>, rollout: PlannedRollout): Promise<void> {
  const downgrade = describeDowngrade(given, rollout);
  const how = rollout.facts.every(({ member }) => runsOnThisMachine(member)) ? '' : ' over SSH,';
  if (!(await context.confirm(`Run these steps${how} as root?`))) throw declined();
  if (downgrade !== '' && !(await confirmChange(`This is a downgrade (${downgrade}). Continue?`))) throw declined();
}

const declined = (): WizardError => new WizardError('cancelled', 'no host was changed');

const noTerminalError = (): WizardError =>
  usageError('there is no terminal to ask on, so nothing was changed', 'add --yes');

export function requireTerminalOrYes({ terminal }: Context, { yes }: Options<'deploy'>): void {
  if (yes !== true && !terminal.interactive) throw noTerminalError();
}
