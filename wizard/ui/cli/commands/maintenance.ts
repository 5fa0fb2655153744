import { alarmKinds, compactTo, currentRevision, defragmentSequentially } from '../../../members/client/maintenance.ts';
import { respondingMembers } from '../../../members/client/survey.ts';
import { canStartMembers } from '../../../members/runtime/runtime.ts';
import { runtimeFor } from '../../../members/runtime/runtimes.ts';
import { selectMembersByName } from '../../../operations/deploy/deploy.ts';
import { warnOfAlarms } from '../../../operations/start/alarms.ts';
import { type ExitCode, exitCodes, WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { escapeInvisible, formatMegabytes } from '../../../util/format.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import { reportError } from '../report.ts';
import type { CommandResult } from '../result.ts';
import { requireConfirmation } from './confirm.ts';
import { refuseOnHost } from './on-host.ts';
import { readPlan } from './plan-file.ts';
import { withClient } from './store-connection.ts';

function wholeNumber(what: string, text: string, max: number): number {
  if (/^\d{1,16}$/.test(text) && Number(text) >= 1 && Number(text) <= max) return Number(text);
  throw usageError(`${what} ${escapeInvisible(text)}: must be a whole number from 1 to ${max}`);
}

export async function compactCommand(context: Context, given: Options<'compact'>): Promise<CommandResult> {
  const { signal } = context;
  return withClient(context, given, async (client) => {
    const current = await currentRevision(client, signal);
    const revision = given.revision === undefined ? current : wholeNumber('revision', given.revision, current);
    await requireConfirmation(
      context,
      given,
      `Delete the history of all keys before revision ${revision}? Current values stay.`,
    );
    const isChanged = await compactTo(client, revision, signal);
    const outcome = isChanged
      ? `compacted to revision ${revision}; ${command('defrag')} returns the space to the disks`
      : `the store is already compacted to revision ${revision} or later`;
    return { json: () => ({ revision, isChanged }), footer: [outcome] };
  });
}

export async function defragCommand(context: Context, given: Options<'defrag'>): Promise<CommandResult> {
  const { terminal, signal } = context;
  return withClient(context, given, async (client) => {
    // This request is only a connection check. It fails with the actual cause if no member responds.
    await currentRevision(client, signal);
    const members = await respondingMembers(client, signal);
    const defragmented: object[] = [];
    for await (const each of defragmentSequentially(client, members, signal)) {
      defragmented.push(each);
      if (given.json !== true) terminal.result(`${each.endpoint}  ${formatMegabytes(each.freedBytes)} freed`);
    }
    warnOfAlarms(context, alarmKinds(members));
    return { json: () => ({ defragmented }) };
  });
}

const maxLines = 10_000;

export async function logsCommand(context: Context, given: Options<'logs'>): Promise<ExitCode> {
  const { terminal } = context;
  const lines = wholeNumber('--lines', given.lines ?? '20', maxLines);
  await refuseOnHost(context);
  const plan = await readPlan(context);
  const members = selectMembersByName(plan, given.members ?? []);
  const { driver, texts } = runtimeFor(plan);
  if (!canStartMembers(driver) || (await driver.manager(context.dirState)) === 'user')
    throw usageError('Quorate has not started these members', texts.restartMember());
  let code: ExitCode = exitCodes.done;
  for (const member of members) {
    const text = await driver.readLog(context, member, lines).catch((error: unknown) => {
      if (!(error instanceof WizardError)) throw error;
      code = reportError(terminal, error);
      return '';
    });
    for (const line of text.split('\n').filter((each) => each !== ''))
      terminal.result(members.length === 1 ? line : `${member.name}  ${line}`);
  }
  return code;
}
