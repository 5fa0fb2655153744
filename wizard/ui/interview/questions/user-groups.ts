// Converts the answers about users to the plan's `access` section. Users who were named together form a group.

import { isDeepStrictEqual } from 'node:util';
import { ownRoleName } from '../../../operations/users/own-role.ts';
import { applications } from '../../../plan/applications.ts';
import { type Plan, type Role, rootUserAndRole, type User } from '../../../plan/plan.ts';
import { rolePresets } from '../../../plan/presets.ts';
import { endDatesOf, resolveEndDate } from '../../../plan/until.ts';
import { answeredUsers, type NewUsers } from '../../cli/prompts/new-users.ts';
import { type Answers, textAnswer } from '../../cli/prompts/question.ts';

export interface UserGroup extends NewUsers {
  /** The prefix of the ids of its questions. */
  readonly id: string;
  /** Whether these users follow from "What will use it?". The others were added under the summary. */
  readonly isApplication: boolean;
}

/** The answer for the names of a group that was deleted. An empty answer means that no further group follows. */
export const deletedAnswer = '-';

/** The user of the default plan. It is also the answer to "What will use it?", and so the id of that user's group. */
export const exampleUser = 'app';

const maxAddedGroups = 100;

export const namesId = (groupId: string): string => `${groupId}Names`;

export const isAddedNamesId = (id: string): boolean => /^users\d+Names$/.test(id);

/**
 * Returns the ids of the groups so far, including deleted ones and the first that has no names yet. The application's
 * group has the application as its id, so that its answers are not reused for another application.
 */
export function groupIds(answers: Answers): readonly string[] {
  if (answers.purpose === undefined) return [];
  const added = Array.from({ length: maxAddedGroups }, (_, at) => `users${at + 1}`);
  const end = added.findIndex((id) => textAnswer(answers, namesId(id)) === '');
  return [textAnswer(answers, 'purpose'), ...(end < 0 ? added : added.slice(0, end + 1))];
}

export const userGroups = (answers: Answers): readonly UserGroup[] =>
  groupIds(answers).flatMap((id, at) =>
    ['', deletedAnswer].includes(textAnswer(answers, namesId(id)))
      ? []
      : { ...answeredUsers(answers, id), id, isApplication: at === 0 },
  );

/** Returns the role that a group needs besides root and the `earlier` roles, or the earlier role that it shares. */
function roleOf(group: UserGroup, earlier: readonly Role[]): Role | undefined {
  const { names, application, roleName, isApplication } = group;
  const preset = application && rolePresets[application];
  const permissions = [...(preset?.permissions ?? group.permissions)];
  if (permissions.length === 0) return undefined;
  if (roleName !== undefined) return { name: roleName, permissions };
  if (application !== undefined && preset !== undefined) {
    const namesake = earlier.find(({ name }) => name === application) ?? { name: application, permissions };
    if (isDeepStrictEqual(namesake.permissions, permissions)) return namesake;
  }
  const [user = ''] = names;
  const name = ownRoleName(user, permissions, new Set(earlier.map((role) => role.name)));
  // The application's role has no owner, because it is also meant for users who are added later.
  return { name, ...(!isApplication && { owner: user }), permissions };
}

function usersOfGroup(answers: Answers, group: UserGroup, role: Role | undefined): readonly User[] {
  const { id, names, application, heldRole, isApplication } = group;
  const held = application === 'kubernetes' ? rootUserAndRole : (heldRole ?? role?.name);
  const roles = held === undefined ? [] : [held];
  const until = resolveEndDate('the end date', group.until, new Date());
  const usesGateway = application !== undefined && applications[application].usesGateway === true;
  // Only applications get long-lived certificates. The other users may be people.
  const isLongLived = answers.validity === 'long' && (isApplication || application !== undefined);
  return names.map((name) => ({
    name,
    roles,
    ...(until && { until: endDatesOf(roles, until) }),
    password: usesGateway || answers[`${id}Password`] === true,
    ...(application && { application }),
    ...(isLongLived && { longLived: true }),
  }));
}

export function accessOf(answers: Answers): Plan['access'] {
  const roles: Role[] = [];
  const users: User[] = [];
  for (const group of userGroups(answers)) {
    const role = roleOf(group, roles);
    if (role !== undefined && !roles.includes(role)) roles.push(role);
    users.push(...usersOfGroup(answers, group, role));
  }
  return { roles, users };
}

/** Returns the passwords that were entered in the wizard, by user name. */
export function chosenPasswords(answers: Answers): ReadonlyMap<string, string> {
  return new Map(
    userGroups(answers).flatMap(({ id, names }) => {
      const secret = textAnswer(answers, `${id}Secret`);
      return secret === '' ? [] : names.map((name) => [name, secret] as const);
    }),
  );
}

/** The first user who was added under the summary, and is no application. */
export const firstAddedUser = (answers: Answers): string | undefined =>
  userGroups(answers).find(({ isApplication, application }) => !isApplication && application === undefined)?.names[0];
