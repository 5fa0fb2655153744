import test from 'ava';
import type { AccessFilter } from '../../../wizard/access/desired/filter.ts';
import { desiredRoles, roleRemovalEvents } from '../../../wizard/access/desired/roles.ts';
import { formatPermissions, type Given, stateOf } from './access-state.ts';

interface Situation extends Given {
  /** The roles as the plan once had them. */
  readonly declared?: Given['roles'];
  readonly formerRoles?: readonly string[];
}

/** Lists the roles that change. */
function changesOf({ declared = {}, formerRoles, ...given }: Situation, filter: AccessFilter): string {
  const { facts } = stateOf(given);
  const plan = facts.plan && { ...facts.plan, everDeclared: stateOf({ roles: declared }).facts.store };
  const [before, after] = [facts.store.roles, desiredRoles({ ...facts, plan, formerRoles }, filter)];
  const format = (roles: typeof before, name: string): string =>
    `${name}: ${roles.has(name) ? formatPermissions(roles.get(name) ?? []) : 'deleted'}`;
  return [...new Set([...before.keys(), ...after.keys()])]
    .flatMap((name) => (format(before, name) === format(after, name) ? [] : format(after, name)))
    .join('; ');
}

const widened = { storedRoles: { ops: 'read /ops/, read /x/' } };
const lacksBoth = { storedRoles: { team: null, ops: null } };
const team = 'team: readwrite /a/, read /b/';
const update = { level: 'update' } as const;
const withdrawal = { ...update, onlyWithdraws: true };

const rows: Readonly<Record<string, readonly [Situation, AccessFilter, string]>> = {
  'an update revokes a permission that has left the plan': [
    { ...widened, declared: { ops: 'read /x/' } },
    update,
    'ops: read /ops/',
  ],
  'it keeps one that was granted with etcdctl': [widened, update, ''],
  'also if the plan once had less of that range': [{ ...widened, declared: { ops: 'write /x/' } }, update, ''],
  'the level exact revokes that too': [widened, { level: 'exact' }, 'ops: read /ops/'],
  'a role that has left the plan is deleted': [
    { storedRoles: { old: '' }, formerRoles: ['old'] },
    update,
    'old: deleted',
  ],
  "the role root keeps the store's permissions": [{ storedRoles: { root: 'read /x/' } }, { level: 'prune' }, ''],
  'a withdrawal creates no role': [lacksBoth, withdrawal, ''],
  'it gives back no permission, and revokes one that has left the plan': [
    { storedRoles: { team: 'read /a/, read /x/, read /y/' }, declared: { team: 'read /x/' } },
    withdrawal,
    'team: read /a/, read /y/',
  ],
  'the level decisions creates no role': [lacksBoth, { level: 'decisions' }, ''],
  'a selected user gets their missing roles': [lacksBoth, { level: 'add', users: ['ann', 'kim'] }, team],
  'or only the selected ones': [lacksBoth, { level: 'add', users: ['ann'], roles: ['ops'] }, 'ops: read /ops/'],
  'but only at the level add': [lacksBoth, { level: 'exact', users: ['ann'] }, ''],
  "a selected user's role that was narrowed with etcdctl stays so": [
    { storedRoles: { team: 'read /a/' } },
    { level: 'add', users: ['ann'] },
    '',
  ],
};

for (const [title, [situation, filter, expected]] of Object.entries(rows))
  test(`desired roles: ${title}`, (t) => t.is(changesOf(situation, filter), expected));

test('deleting a role ends each grant of it in the history', (t) => {
  const granted = (user: string, role: string) => ({ kind: 'granted', user, role, source: 'request' }) as const;
  const { facts } = stateOf({ events: [granted('kim', 'team'), granted('kim', 'ops'), granted('sam', 'team')] });
  t.deepEqual(roleRemovalEvents(facts, 'ops', 'admin'), [
    { kind: 'revoked', user: 'kim', role: 'ops', by: 'admin' },
    { kind: 'role-removed', user: '', role: 'ops', by: 'admin' },
  ]);
});
