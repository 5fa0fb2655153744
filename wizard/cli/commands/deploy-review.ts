// Shows the steps of a deployment, and asks for confirmation.

import { WizardError } from '../../errors/errors.js';
import { usageError } from '../../errors/usage.js';
import { describeDowngrades } from '../../operations/deploy/deploy.js';
import type { Member } from '../../plan/plan.js';
import { deferredLines, rolloutLines } from '../../rollout/describe.js';
import type { PlannedRollout } from '../../rollout/rollout.js';
import { runsOnThisMachine } from '../../runtime/ssh/this-machine.js';
import type { Options } from '../catalogue/options.js';
import type { Context } from '../command.js';
import { confirmChange } from '../prompts/ask.js';

/** @param added the members that join afterwards @throws WizardError `usage`, `cancelled` */
export async function reviewRollout(
  context: Context,
  given: Options<'deploy'>,
  rollout: PlannedRollout,
  added: readonly Member[],
): Promise<void> {
  printSteps(context, given, rollout, added);
  if (given.dryRun === true || changesOf(rollout).length + added.length === 0) return;
  await requireAgreement(context, given, rollout);
}

const changesOf = ({ phases }: PlannedRollout) => phases.flat().filter(({ kind }) => kind !== 'verify');

function printSteps(
  { terminal }: Context,
  given: Options<'deploy'>,
  rollout: PlannedRollout,
  added: readonly Member[],
): void {
  // With --yes, progress messages name the steps.
  const say = given.yes === true && given.dryRun !== true ? terminal.detail : terminal.say;
  for (const line of hostLines(rollout)) say(line);
  if (changesOf(rollout).length > 0) for (const line of rolloutLines(rollout)) say(line);
  for (const { name, host } of added) say(`${name} (${host}): joins as a learner, then votes`);
  for (const line of deferredLines(rollout.deferred)) terminal.say(`deferred on ${line}`);
  if (given.replaceCa === true) terminal.say('clients with certificates of another CA will be rejected');
}

function hostLines(rollout: PlannedRollout): readonly string[] {
  const steps = [...changesOf(rollout), ...rollout.deferred.map(({ step }) => step)];
  const affected = new Set(steps.map(({ member }) => member));
  return rollout.facts.map(({ member, destination, failure }) => {
    const state = affected.has(member.name) ? 'needs changes' : 'up to date';
    return `${member.name} (${destination}): ${failure === undefined ? state : "can't be used"}`;
  });
}

async function requireAgreement(context: Context, given: Options<'deploy'>, rollout: PlannedRollout): Promise<void> {
  if (given.yes !== true && !context.terminal.interactive)
    throw usageError('there is no terminal to ask on, so nothing was changed', 'add --yes');
  const downgrades = given.allowDowngrade === true ? [] : describeDowngrades(rollout);
  const which = downgrades.join(', ');
  if (downgrades.length > 0 && given.yes === true)
    throw usageError(
      `this is a downgrade (${which}); nothing was changed`,
      'add --allow-downgrade, or use the newer version',
    );
  const how = rollout.facts.every(({ member }) => runsOnThisMachine(member)) ? '' : ' over SSH,';
  if (!(await context.confirm(`Run these steps${how} as root?`))) throw declined();
  if (downgrades.length > 0 && !(await confirmChange(`This is a downgrade (${which}). Continue?`))) throw declined();
}

const declined = (): WizardError => new WizardError('cancelled', 'no host was changed');
