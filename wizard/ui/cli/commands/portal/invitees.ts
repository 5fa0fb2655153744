// Determines which users `quorate invite` invites, and with which roles.

import { pathExists } from '#pki';
import { synchronizePortal } from '../../../../access/records/synchronize.ts';
import { reopenWorkspace } from '../../../../members/workspace.ts';
import { ownersOutsidePlan } from '../../../../operations/credentials/name-owner.ts';
import type { Invitee } from '../../../../operations/users/invitees.ts';
import { findUser, type Plan } from '../../../../plan/plan.ts';
import { userNameRule } from '../../../../plan/rules.ts';
import { WizardError } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { quoteValue } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import { portalCommands } from '../../catalogue/portal.ts';
import type { Context } from '../../command.ts';
import { type Answers, backAnswer, textAnswer } from '../../prompts/question.ts';
import { findMisreadArgument } from '../../suggestions/command-words.ts';
import { requirePlanFile } from '../plan-file.ts';
import { parsePrefixOptions } from '../role/permissions.ts';
import { noEndDate, parseUntilOption } from '../until.ts';
import { readUserList } from './user-list.ts';

async function isUser({ dirState, now }: Context, plan: Plan, name: string): Promise<boolean> {
  if (findUser(plan, name) !== undefined) return true;
  return ownersOutsidePlan(plan, await synchronizePortal(plan, dirState, now())).has(name);
}

/** Prompts for the new user's name and access, and returns them as options of `invite`. */
async function askForOptions({ terminal }: Context, plan: Plan, given: Options<'invite'>): Promise<Options<'invite'>> {
  const { askForCommands } = await import('../../prompts/dialogue.ts');
  const { withForm } = await import('../../prompts/form.ts');
  const { invitationDialogue, invitationOptions } = await import('../../prompts/user-dialogues.ts');
  const { name, until, ...others } = given;
  const dialogue = invitationDialogue(plan);
  const typed = [...(given.for === undefined ? [] : ['--for', given.for]), ...(given.approve ? ['--approve'] : [])];
  const wordsOf = (answers: Answers): readonly string[] => [...dialogue.command(answers), ...typed];
  const answers = { ...(name !== undefined && { name }), ...(until !== undefined && { userUntil: until }) };
  const hasValidName = name !== undefined && userNameRule(name) === undefined;
  const commands = await withForm(terminal, (form) =>
    askForCommands({ ...dialogue, command: wordsOf }, { terminal, form, answers, first: hasValidName ? 1 : 0 }),
  );
  if (commands === backAnswer) throw new WizardError('cancelled', 'cancelled: no one was invited');
  return { ...others, name: textAnswer(answers, 'name'), ...invitationOptions(plan, answers) };
}

/**
 * Prompts for the missing access if the options invite a new user without any. Also rejects a name that looks like a
 * subcommand, as in `invite list`.
 */
async function completeOptions(
  context: Context,
  given: Options<'invite'>,
  mayAsk: boolean,
): Promise<Options<'invite'>> {
  const { name, from, role, read, write, readwrite } = given;
  if ((from ?? role ?? read ?? write ?? readwrite) !== undefined) return given;
  const isSubcommand =
    name !== undefined && findMisreadArgument({ ...portalCommands.invite, name: 'invite' }, [name]) !== undefined;
  if (!mayAsk && !isSubcommand) return given;
  await requirePlanFile(context);
  const { plan } = await reopenWorkspace(context);
  if (name !== undefined && (await isUser(context, plan, name))) return given;
  if (!isSubcommand) return askForOptions(context, plan, given);
  throw usageError(`invite has no subcommand "${name}"`, [
    { text: 'to list users and their open invitations', command: ['user', 'list'] },
    { text: 'to withdraw one', command: ['invite', 'NAME', '--withdraw'] },
  ]);
}

/** Returns the users to invite, from the options, the prompts or a CSV file. Changes nothing. */
export async function chooseInvitees(
  context: Context,
  typed: Options<'invite'>,
  mayAsk: boolean,
): Promise<readonly Invitee[]> {
  const given = await completeOptions(context, typed, mayAsk);
  const { name = '', from, role: roles = [] } = given;
  const until = parseUntilOption(given, context);
  const permissions = parsePrefixOptions(context, given);
  if ((from === undefined) === (given.name === undefined))
    throw usageError(
      'name one user, or a file with several',
      `the name comes before the options: ${command('invite NAME --role ROLE')}, or ${command('invite --from people.csv')}`,
    );
  if (/\.csv$/i.test(name) && (await pathExists(name)))
    throw usageError(`${quoteValue(name)} is a file, not a user`, command('invite --from', name));
  if (from !== undefined) return readUserList(context, given, from);
  await requirePlanFile(context);
  return [{ name, roles, until, permissions, isPermanent: given.until === noEndDate }];
}
