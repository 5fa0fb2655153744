// What `quorate user show` prints.

import { join } from 'node:path';
import { type RoleReport, roleRemarks } from '../../../../access/desired/report.ts';
import { describeRole } from '../../../../access/resulting.ts';
import { kitFolder } from '../../../../dir/layout.ts';
import { type Credential, describeCredential, isOpenConnection } from '../../../../operations/credentials/list.ts';
import { type EndDateFormat, formatEndDate } from '../../../../plan/until.ts';
import { formatTimestamp, quoteIfNeeded } from '../../../../util/format.ts';
import type { Context } from '../../command.ts';
import type { Fact } from '../../layout.ts';
import { endDateFormatOf } from '../until.ts';
import type { ListedUser } from './list.ts';

interface ShownUser {
  readonly user: ListedUser;
  readonly permissionsOf: (role: string) => readonly string[];
  /** When the last role ended, for a user who has none. */
  readonly ended: readonly string[];
  readonly credentials: readonly Credential[];
  readonly storeProblem: string | undefined;
}

const failingChecksWarning = (since: string): string =>
  `the checks with the provider have failed since ${formatTimestamp(since)} UTC`;

function describeGrant({ user, permissionsOf }: ShownUser, grant: RoleReport, formatDate: EndDateFormat): string {
  const line = describeRole({ ...grant, permissions: permissionsOf(grant.role) }, formatDate);
  // The line has the end date already, and a warning says why a role is unverified.
  const state = grant.state === 'unverified' ? 'active' : grant.state;
  const remarks = roleRemarks(user, { ...grant, state, until: undefined });
  return remarks.length === 0 ? line : `${line} (${remarks.join(', ')})`;
}

function keyFact({ terminal, dir }: Context, { name, key }: ListedUser): Fact {
  if (key === 'here') return ['Kit', terminal.resultPath(join(dir, kitFolder(name)))];
  return ['Key', key === 'unknown' ? 'unknown, because the user is not in the plan' : 'kept by the user'];
}

const describeBriefly = (credential: Credential): string =>
  credential.kind === 'certificate'
    ? `certificate, valid until ${formatEndDate(credential.validUntil)}`
    : describeCredential(credential);

const outlastsRevocation = (credential: Credential): boolean =>
  credential.kind === 'revoked-certificate' || isOpenConnection(credential);

export function printUser(context: Context, shown: ShownUser): void {
  const { terminal } = context;
  const { user, ended, credentials, storeProblem } = shown;
  const access = [...user.grants.map((grant) => describeGrant(shown, grant, endDateFormatOf(terminal))), ...ended];
  const valid = credentials
    .filter((each) => !outlastsRevocation(each))
    .map(terminal.isBrief ? describeBriefly : describeCredential);
  const warnings = [
    ...credentials.filter(outlastsRevocation).map(describeCredential),
    ...(user.failingSince === undefined ? [] : [failingChecksWarning(user.failingSince)]),
    ...(storeProblem === undefined ? [] : [storeProblem]),
  ];
  terminal.result(`${quoteIfNeeded(user.name)}${user.roles.length === 0 ? ' has no role' : ''}`);
  terminal.resultFacts([
    ['Access', ...(access.length === 0 ? ['none'] : access)],
    keyFact(context, user),
    ['Credentials', ...(valid.length === 0 ? ['none'] : valid)],
  ]);
  for (const warning of warnings) terminal.warn(warning);
}
