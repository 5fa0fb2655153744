import { isDeployed } from '../../../deploy/deployed.js';
import { type Stage, stageOf } from '../../../dir/rotation-stage.js';
import { type ExitCode, exitCodes, WizardError } from '../../../errors.js';
import { type Plan, usersOf } from '../../../plan/plan.js';
import { outsidePlan } from '../../../rotation/old-certificates.js';
import { rotate } from '../../../rotation/rotate.js';
import { printable } from '../../../shown.js';
import type { Context, Given } from '../command.js';
import { readPlan } from '../plan-file.js';

const words: Readonly<Record<Stage, string>> = {
  none: 'the CA is not being replaced',
  'both-trusted': 'the new CA exists, and members and client kits are being changed to trust both',
  'leaves-replaced': 'the new CA has signed all certificates, and the old one is still trusted: --finish removes it',
  'old-dropped': 'the old CA is being removed: run --finish again to continue',
};

/** `quorate cert rotate-ca` */
export async function rotateCa(context: Context, given: Given): Promise<ExitCode> {
  const { terminal, dir, now } = context;
  const plan = await readPlan(context);
  if (given.status === true) {
    const stage = await stageOf(dir);
    if (given.json === true) terminal.json({ stage, over: stage === 'none' });
    else terminal.result(words[stage]);
    return exitCodes.done;
  }
  const over = await rotate({
    ...{ ...context, plan, finish: given.finish === true },
    deliver: (await isDeployed(plan, dir)) ? () => deliver(context) : undefined,
    ...{ say: terminal.say, progress: terminal.progress },
  });
  if (given.json === true) terminal.json({ stage: await stageOf(dir), over });
  if (over) return exitCodes.done;
  for (const line of await remainingSteps(plan, dir, now())) terminal.say(line);
  return exitCodes.pending;
}

/** As on this machine, where members reload the files or are restarted. @throws WizardError `rotation` */
async function deliver(context: Context): Promise<void> {
  if ((await context.run(['deploy', '--yes'])) === exitCodes.done) return;
  const hint = 'run the same command again to continue';
  throw new WizardError('rotation', 'the certificates did not reach all hosts', { hint });
}

const reissue = 'issue these certificates again (quorate cert renew does it for those in issued/)';

/** Limits the output. */
const shownMax = 10;

/** Says what to do before the old CA is removed. */
async function remainingSteps(plan: Plan, dir: string, now: Date): Promise<string[]> {
  const users = usersOf(plan);
  const away = users.filter(({ key }) => key === 'elsewhere').map(({ name }) => name);
  const others = await outsidePlan(plan, dir, now);
  const shown = others.slice(0, shownMax).map(({ profile, subject }) => `${profile} ${printable(subject)}`);
  const more = others.length > shownMax ? ` and ${others.length - shownMax} more` : '';
  return [
    `send the new client kits in users/ to: ${users.map(({ name }) => name).join(', ')}`,
    ...(away.length === 0 ? [] : [`users who keep their own key need only NAME.crt and ca.crt: ${away.join(', ')}`]),
    ...(others.length === 0 ? [] : [`${reissue}: ${shown.join(', ')}${more}`]),
    'then run quorate cert rotate-ca --finish, after which certificates of the old CA are rejected',
  ];
}
