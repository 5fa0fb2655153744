// Errors and lookups that the commands for users and roles share.

import { findUser, type Plan, type Role, type User, usersOf } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { quoteValue } from '../../util/format.ts';
import { didYouMean } from '../../util/nearest.ts';

export const invalidAnswerError = (what: string, hint: string): WizardError =>
  new WizardError('answer-refused', what, { hint });

/** Explains why a user can't be added, from the plan's validation errors. */
export function invalidUserError(error: unknown): unknown {
  if (!(error instanceof WizardError) || error.code !== 'plan-refused') return error;
  const errors = error.findings.filter(({ severity }) => severity === 'error');
  const hints = new Set(errors.flatMap(({ hint }) => (hint === undefined ? [] : [hint])));
  return invalidAnswerError(errors.map(({ what }) => what).join('; '), [...hints].join('; ') || 'check the arguments');
}

/** Returns the plan's user with this name. It throws `answer-refused` if there is none. */
export function requireUser(plan: Plan, name: string): User {
  const user = findUser(plan, name);
  if (user !== undefined) return user;
  const names = usersOf(plan).map((each) => each.name);
  throw invalidAnswerError(`the plan has no user ${JSON.stringify(name)}`, `users: ${names.join(', ')}`);
}

/** Returns the plan's role with this name. It throws `answer-refused` if there is none. */
export function requireRole({ access: { roles } }: Plan, name: string): Role {
  const role = roles.find((each) => each.name === name);
  if (role !== undefined) return role;
  const hint =
    didYouMean(
      name,
      roles.map((each) => each.name),
    ) ?? `${command('role list')} shows the roles, and ${command('role add')} creates one`;
  throw invalidAnswerError(`the plan has no role ${quoteValue(name)}`, hint);
}
