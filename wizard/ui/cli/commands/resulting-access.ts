// The prompts and output that are shared by the commands that grant a role.

import { isDeepStrictEqual } from 'node:util';
import type { AccessDifference } from '../../../access/access-difference.ts';
import { describeEnd } from '../../../access/difference.ts';
import { describeRole, type HeldRole, inheritedEndDate, type UserAccess } from '../../../access/resulting.ts';
import type { ConfirmShortening, WrittenDecision } from '../../../operations/users/commit.ts';
import type { GrantResult } from '../../../operations/users/grant.ts';
import { formatEndDate } from '../../../plan/until.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { quoteIfNeeded } from '../../../util/format.ts';
import type { Context } from '../command.ts';
import type { Fact } from '../layout.ts';
import { confirm, confirmChange } from '../prompts/ask.ts';
import type { Summary } from '../result.ts';
import { parseUntilOption } from './until.ts';

interface EndDateOptions {
  readonly until?: string | undefined;
  readonly yes?: boolean | undefined;
}

/**
 * Returns the end date of a new role, or undefined if it is permanent. Without `--until`, that is the date on which
 * the existing access ends. A user at a terminal is asked first.
 * @param present - The user's current access, or undefined if the store could not be read.
 */
export async function chooseEndDate(
  { terminal, now }: Context,
  { until, yes }: EndDateOptions,
  present: UserAccess | undefined,
): Promise<string | undefined> {
  if (until !== undefined) return parseUntilOption({ until }, { now });
  if (present === undefined) return undefined;
  if (!terminal.interactive || yes === true) return inheritedEndDate(present);
  const { name, proposedUntil, endedAt } = present;
  if (proposedUntil !== undefined) {
    const question = `The access of ${name} was granted until ${formatEndDate(proposedUntil)}. End this role then too?`;
    return (await confirm(question)) ? proposedUntil : undefined;
  }
  if (endedAt === undefined) return undefined;
  const ended = `The access of ${name} ended ${formatEndDate(endedAt)}, and this role has no end date.`;
  await requireConsent(`${ended} Grant it permanently?`);
  return undefined;
}

async function requireConsent(question: string): Promise<void> {
  if (!(await confirmChange(question))) throw new WizardError('cancelled', 'cancelled: nothing was changed');
}

/** Returns the question to ask before access is made to end sooner. A script is not asked, as for `user revoke`. */
export function shorteningPrompt({ terminal }: Context, { yes }: EndDateOptions): ConfirmShortening | undefined {
  if (!terminal.interactive || yes === true) return undefined;
  return (shortened) => {
    const lines = shortened.map((each) => `${quoteIfNeeded(each.user)} would keep ${each.access}${describeEnd(each)}.`);
    return requireConsent([...lines, 'End this access sooner?'].join('\n'));
  };
}

export const hasChanged = ({ steps, difference }: WrittenDecision): boolean => steps.length + difference.length > 0;

/** The result of a command that has changed no user and no role in the store. */
export function summaryWithoutChange({ before, workspace, verifications }: GrantResult): Summary {
  const isEdited = !isDeepStrictEqual(before.plan.access, workspace.plan.access);
  return {
    headline: isEdited ? "the plan is updated; no user's access has changed" : 'nothing changed',
    isDone: isEdited,
    // Omit confirmed verifications, because nothing changed that could be reported as verified.
    verifications: verifications.filter(({ outcome }) => outcome !== 'confirmed'),
  };
}

/** The result of a change that only the plan has, because the cluster is new. */
export function summaryOfPlannedChange({ before, workspace }: WrittenDecision, headline: string): Summary {
  const { plan, runtime } = workspace;
  if (isDeepStrictEqual(before.plan.access, plan.access)) return { headline: 'nothing changed', isDone: false };
  return { headline, notes: [`there is no store yet: ${runtime.texts.addToStore(`${plan.cluster.name} is new`)}`] };
}

/** A line for each role, with its permissions and its end date. */
export const accessFact = (roles: readonly HeldRole[]): Fact => [
  'Access',
  ...(roles.length === 0 ? ['none'] : new Set(roles.map((role) => describeRole(role)))),
];

/** Prints each role with its permissions and its end date; nothing if the store could not be read. */
export function printAccess({ terminal }: Context, access: UserAccess | undefined): void {
  if (access === undefined) return;
  terminal.say(`roles of ${quoteIfNeeded(access.name)}:${access.roles.length === 0 ? ' (none)' : ''}`);
  for (const role of access.roles) terminal.say(`  ${describeRole(role)}`);
}

/** Returns the access changes of users who existed before. A new user's access is already shown with their roles. */
export const changesOfExistingUsers = ({ before, difference }: WrittenDecision): readonly AccessDifference[] =>
  difference.filter(({ user }) => before.facts.store.users.has(user));
