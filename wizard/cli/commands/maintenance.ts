import { type ExitCode, exitCodes, WizardError } from '../../errors.js';
import { chosenMembers } from '../../operations/deploy/deploy.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import { inMegabytes, visible } from '../../shown.js';
import { compactTo, currentRevision, defragmentInTurn, respondingMembers } from '../../store/maintenance.js';
import { usage } from '../../usage.js';
import { report } from '../report.js';
import type { Context } from './command.js';
import { confirmed } from './confirm.js';
import type { Options } from './options.js';
import { readPlan } from './plan-file.js';
import { withClient } from './store-connection.js';

function wholeNumber(what: string, text: string, max: number): number {
  if (/^\d{1,16}$/.test(text) && Number(text) >= 1 && Number(text) <= max) return Number(text);
  throw usage(`${what} ${visible(text)}: must be a whole number from 1 to ${max}`);
}

/** `quorate compact` */
export async function compact(context: Context, given: Options): Promise<void> {
  const { terminal, signal } = context;
  await withClient(context, given, async (client) => {
    const current = await currentRevision(client, signal);
    const revision = given.revision === undefined ? current : wholeNumber('revision', given.revision, current);
    await confirmed(context, given, `Delete the history of all keys before revision ${revision}? Current values stay.`);
    const isChanged = await compactTo(client, revision, signal);
    if (given.json === true) terminal.json({ revision, isChanged });
    terminal.say(
      isChanged
        ? `compacted to revision ${revision}; quorate defrag returns the space to the disks`
        : `the store is already compacted to revision ${revision} or later`,
    );
  });
}

/** `quorate defrag` */
export async function defrag(context: Context, given: Options): Promise<void> {
  const { terminal, signal } = context;
  await withClient(context, given, async (client) => {
    // Says why, if no member responds.
    await currentRevision(client, signal);
    const defragmented = [];
    for await (const each of defragmentInTurn(client, await respondingMembers(client, signal), signal)) {
      defragmented.push(each);
      if (given.json !== true) terminal.result(`${each.endpoint}  ${inMegabytes(each.freedBytes)} freed`);
    }
    if (given.json === true) terminal.json({ defragmented });
  });
}

const maxLines = 10_000;

/** `quorate logs` */
export async function logs(context: Context, given: Options): Promise<ExitCode> {
  const { terminal } = context;
  const lines = wholeNumber('--lines', given.lines ?? '20', maxLines);
  const plan = await readPlan(context);
  const members = chosenMembers(plan, given.members ?? []);
  const runtime = runtimeFor(plan);
  const control = await runtime.openControl(context);
  if (control === undefined)
    throw usage('Quorate has not started these members', runtime.texts.restartMember(context.dir));
  let code: ExitCode = exitCodes.done;
  for (const member of members) {
    const text = await control.log(member, lines).catch((error: unknown) => {
      if (!(error instanceof WizardError)) throw error;
      code = report(terminal, error);
      return '';
    });
    for (const line of text.split('\n').filter((each) => each !== ''))
      terminal.result(members.length === 1 ? line : `${member.name}  ${line}`);
  }
  return code;
}
