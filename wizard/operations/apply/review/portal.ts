// Lists who gains and who loses access through the portal: groups and accounts of single sign-on, CI jobs, and requests.

import { isDeepStrictEqual } from 'node:util';
import { itemsMissingFrom } from '../../../plan/differences.ts';
import { invitedUsersOf, type JobSettings, type Plan, type PortalSettings } from '../../../plan/plan.ts';
import { toFlowYaml } from '../../../plan/yaml-cuts.ts';
import { escapeInvisible, quoteIfNeeded } from '../../../util/format.ts';
import { automaticChange, type Change } from '../../edits/change.ts';
import { listAdmissionChanges } from '../access-changes.ts';
import type { ListedChange } from './fields.ts';

type Admission = Pick<PortalSettings, 'signIn' | 'jobs' | 'requests'>;

function portalChange(action: Change['action'], field: string, effect: string): ListedChange {
  const path = `portal.${field}`;
  return { ...automaticChange('portal', action, escapeInvisible(path), escapeInvisible(effect)), fields: [path] };
}

/** Describes the names that a list gains and loses. Returns nothing if it has the same names. */
function compareNames(
  field: string,
  [before = [], after = []]: readonly (readonly string[] | undefined)[],
  describeAdded: (name: string) => string,
  describeRemoved: (name: string) => string,
): ListedChange[] {
  const effects = [
    ...after.filter((name) => !before.includes(name)).map((name) => describeAdded(quoteIfNeeded(name))),
    ...before.filter((name) => !after.includes(name)).map((name) => describeRemoved(quoteIfNeeded(name))),
  ];
  return effects.length === 0 ? [] : [portalChange('change', field, effects.join(', '))];
}

function compareSignIn({ signIn: before }: Admission, { signIn: after }: Admission): ListedChange[] {
  const [oldGroups, groups] = [
    new Map(Object.entries(before?.roles ?? {})),
    new Map(Object.entries(after?.roles ?? {})),
  ];
  const ofGroups = [...new Set([...groups.keys(), ...oldGroups.keys()])].flatMap((group) =>
    compareNames(
      `signIn.roles.${group}`,
      [oldGroups.get(group), groups.get(group)],
      (role) => `the group gains role ${role}`,
      (role) => `the group loses role ${role}`,
    ),
  );
  if (after === undefined)
    return before
      ? [portalChange('remove', 'signIn', `accounts at ${before.issuer} can no longer sign in`), ...ofGroups]
      : [];
  const enabled = before === undefined ? listAdmissionChanges({}, { signIn: after }) : [];
  return [
    ...enabled.map(({ effect }) => portalChange('add', 'signIn', effect)),
    ...ofGroups,
    ...compareNames(
      'signIn.blocked',
      [before?.blocked, after.blocked],
      (user) => `${user} loses all access`,
      (user) => `${user} can sign in again`,
    ),
  ];
}

const describeJob = ({ issuer, claims, user, ...others }: JobSettings, verb: string): string =>
  `jobs at ${issuer} with the claims ${toFlowYaml(claims)} ${verb} certificates of ${quoteIfNeeded(user)}, with ${toFlowYaml(others)}`;

/** A token gets the user of the first entry that it matches, so the order of the entries that stay can give access. */
function compareJobOrder(before: readonly JobSettings[], after: readonly JobSettings[]): ListedChange[] {
  const sharedWith = (other: readonly JobSettings[], jobs: readonly JobSettings[]) =>
    jobs.filter((job) => other.some((each) => isDeepStrictEqual(each, job)));
  if (isDeepStrictEqual(sharedWith(after, before), sharedWith(before, after))) return [];
  const format = (jobs: readonly JobSettings[]): string =>
    jobs.map(({ user, claims }) => `${quoteIfNeeded(user)} for ${toFlowYaml(claims)}`).join(', then ');
  const effect = `the first match decides, so a job may gain another user: ${format(after)} (was ${format(before)})`;
  return [portalChange('change', 'jobs', effect)];
}

function compareJobs({ jobs: before = [] }: Admission, { jobs: after = [] }: Admission): ListedChange[] {
  const onlyIn = (jobs: readonly JobSettings[], other: readonly JobSettings[]) =>
    itemsMissingFrom(other, jobs) as readonly JobSettings[];
  return [
    ...onlyIn(after, before).map((job) => portalChange('add', 'jobs', describeJob(job, 'get'))),
    ...onlyIn(before, after).map((job) => portalChange('remove', 'jobs', describeJob(job, 'no longer get'))),
    ...compareJobOrder(before, after),
  ];
}

function findRemoval(base: Plan, plan: Plan): ListedChange[] {
  const users = invitedUsersOf(base).map(({ name }) => quoteIfNeeded(name));
  if (base.portal === undefined || plan.portal !== undefined) return [];
  const effect = users.length === 0 ? 'is deleted' : `is deleted, so the kits of ${users.join(', ')} can't be renewed`;
  return [{ ...automaticChange('portal', 'remove', 'portal', effect), fields: [] }];
}

export function comparePortals(base: Plan, plan: Plan): readonly ListedChange[] {
  const [before = {}, after = {}]: readonly (Admission | undefined)[] = [base.portal, plan.portal];
  return [
    ...findRemoval(base, plan),
    ...compareSignIn(before, after),
    ...compareJobs(before, after),
    ...compareNames(
      'requests.roles',
      [before.requests?.roles, after.requests?.roles],
      (role) => `anyone who reaches the portal can request role ${role}`,
      (role) => `role ${role} can no longer be requested`,
    ),
  ];
}
