// The CSV files of the administration pages. They have the columns of `quorate access history --csv`, with the permissions.

import { grantColumns, keyAccessColumns, noteOn, toCsv } from '../../access/history/csv.ts';
import type { AccessHistory } from '../../access/history/events.ts';
import { describeRanges } from '../../access/history/format.ts';
import { grantsFromHistory, type RoleGrant } from '../../access/history/grants.ts';
import { findKeyAccess } from '../../access/history/permissions.ts';
import { rootUserAndRole } from '../../plan/plan.ts';
import type { Person } from './people.ts';

/** Describes what the role allowed at the start of a period, and each change during it. */
function describePermissionsDuring({ role, from, to }: RoleGrant, changes: AccessHistory): string {
  if (role === rootUserAndRole) return 'everything';
  const first = changes.findLast(({ at }) => at <= from);
  const later = changes.filter(({ at }) => at > from && (to === undefined || at < to));
  const texts = later.map((event) => `from ${event.at}: ${describeRanges(event)}`);
  return [...(first === undefined ? [] : [describeRanges(first)]), ...texts].join('; ') || 'unknown';
}

/** @param key - Selects the access to this key. If it is empty, all grants are listed. */
export function grantsCsv(history: AccessHistory, key: string, people: readonly Person[]): string {
  const lacking = new Set(people.flatMap(({ name, lacksCredential }) => (lacksCredential ? name : [])));
  const changes = Map.groupBy(
    history.filter(({ kind }) => kind === 'role-changed'),
    ({ role }) => role,
  );
  const complete = <Grant extends RoleGrant>(grant: Grant) => ({
    ...grant,
    permissions: describePermissionsDuring(grant, changes.get(grant.role) ?? []),
    note: noteOn(grant, lacking),
  });
  return key === ''
    ? toCsv(grantsFromHistory(history).map(complete), [...grantColumns, 'permissions', 'note'])
    : toCsv(findKeyAccess(history, key).map(complete), [...keyAccessColumns, 'permissions', 'note']);
}
