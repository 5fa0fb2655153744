import test from 'ava';
import { planFacts } from '../../../wizard/access/desired/facts.ts';
import { previewAccess } from '../../../wizard/access/preview.ts';
import { accountKey, newPortalUser } from '../../../wizard/access/records/people.ts';
import type { ApplyStep } from '../../../wizard/artifacts/apply.ts';
import { listAdmissionChanges, listPlannedAccess } from '../../../wizard/operations/apply/access-changes.ts';
import type { PortalSettings } from '../../../wizard/plan/plan.ts';
import { type Given, stateOf } from './access-state.ts';

const annHas = (grants: string): Given => ({ users: { ann: grants } });

/** Ann has the role ops, and the history has its end date. */
const granted = (until: string | undefined, source: 'plan' | 'request' | 'store' = 'plan'): Given => ({
  ...annHas('ops'),
  events: [{ kind: 'granted', user: 'ann', role: 'ops', source, until: until && new Date(until).toISOString() }],
});

function factsOf(inEffect: Given, edited: Given) {
  const { plan } = stateOf(edited);
  return { plan, facts: { ...stateOf(inEffect).facts, plan: planFacts(plan.access) } };
}

function listed(inEffect: Given, edited: Given, steps: readonly ApplyStep[] = []): string[] {
  const { plan, facts } = factsOf(inEffect, edited);
  return listPlannedAccess(plan, { facts, passwords: [] }, steps).map(({ subject, effect }) => `${subject}: ${effect}`);
}

const rows: readonly (readonly [title: string, inEffect: Given, edited: Given, line?: string, ...diff: string[]])[] = [
  ['the same end date', granted('2031-02-01'), annHas('ops 2031-01-31')],
  ['another spelling of the end date', granted('2031-02-01'), annHas('ops 2031-02-01T01:00+01:00')],
  ['an end date that only the store has', annHas('ops 2031-01-31'), annHas('ops 2031-01-31')],
  [
    'an end date that the store and the history lack',
    annHas('ops'),
    annHas('ops 2031-01-31'),
    'user ann: keeps role ops until 2031-01-31, instead of without an end date',
    '+ end date 2031-01-31 of role ops',
  ],
  [
    'a deleted end date',
    granted('2031-02-01'),
    annHas('ops'),
    'user ann: keeps role ops without an end date, instead of until 2031-01-31',
    '- end date 2031-01-31 of role ops',
  ],
  [
    'a later end date',
    granted('2031-02-01'),
    annHas('ops 2032-01-31'),
    'user ann: keeps role ops until 2032-01-31, instead of until 2031-01-31',
    '+ end date 2032-01-31 of role ops',
    '- end date 2031-01-31 of role ops',
  ],
  [
    'an end date that is an hour later',
    granted('2031-01-31T10:00Z'),
    annHas('ops 2031-01-31T11:00Z'),
    'user ann: keeps role ops until 2031-01-31 11:00 UTC, instead of until 2031-01-31 10:00 UTC',
    '+ end date 2031-01-31 11:00 UTC of role ops',
    '- end date 2031-01-31 10:00 UTC of role ops',
  ],
  [
    'a first end date',
    granted(undefined),
    annHas('ops 2031-01-31'),
    'user ann: keeps role ops until 2031-01-31, instead of without an end date',
    '+ end date 2031-01-31 of role ops',
  ],
  [
    'an end date for a direct grant',
    granted(undefined, 'store'),
    annHas('ops 2031-01-31'),
    'user ann: keeps role ops until 2031-01-31, instead of without an end date',
    '+ end date 2031-01-31 of role ops',
  ],
  [
    'the deleted end date of an overdue role',
    granted('2029-07-01'),
    annHas('ops'),
    'user ann: keeps role ops without an end date, instead of until 2029-06-30',
    '- end date 2029-06-30 of role ops',
  ],
  ['a requested role that the plan lacks', granted('2031-02-01', 'request'), annHas('')],
  [
    'a requested role that the plan takes over',
    granted('2031-02-01', 'request'),
    annHas('ops'),
    'user ann: keeps role ops without an end date, instead of until 2031-01-31',
    '- end date 2031-01-31 of role ops',
  ],
  ['an end date in the past', granted(undefined), annHas('ops 2029-06-30'), 'user ann: loses role ops', '- role ops'],
  ['a temporary role', annHas(''), annHas('ops 2031-01-31'), 'user ann: gains role ops until 2031-01-31', '+ role ops'],
  [
    'a widened role',
    {},
    { roles: { ops: 'read /ops/, write /x/' } },
    'role ops: gains write prefix /x/',
    '+ write prefix /x/',
  ],
];

for (const [title, inEffect, edited, line, ...diff] of rows)
  test(`the preview of ${title}`, (t) => {
    t.deepEqual(listed(inEffect, edited), line === undefined ? [] : [line]);
    const pending = previewAccess(factsOf(inEffect, edited).facts).changes.filter(({ action }) => action !== 'keep');
    t.deepEqual(
      pending.flatMap((change) => change.diff),
      diff,
    );
  });

test('the preview has no end dates that will not be recorded', (t) => {
  const { changes } = previewAccess(factsOf(granted('2031-02-01'), annHas('ops')).facts, { keepsEndDates: true });
  t.true(changes.every(({ action }) => action === 'keep'));
});

test('the preview has the new password of an existing user', (t) => {
  const created = (user: string) => ({ action: 'create', artifact: { kind: 'password', user } }) as ApplyStep;
  t.deepEqual(listed({}, { users: { bob: '' } }, [created('ann'), created('bob')]), [
    'user ann: gains password of the client kit',
    'user bob: missing in the cluster',
  ]);
});

for (const [ofGroups, ...lines] of [
  ['ops'],
  ['ops, team', 'user sam: gains role team'],
  ['team', 'user sam: gains role team, loses role ops'],
] as const)
  test(`the preview for a single sign-on user with the role ops, whose group gets ${ofGroups}`, (t) => {
    const at = '2029-01-01T00:00:00.000Z';
    const record = { ...newPortalUser('sam', { owner: 'sign-in', at }, 'sam'), groups: ['staff'], roles: ['ops'] };
    const common = { user: 'sam', account: accountKey(record) };
    const { plan, facts } = stateOf({
      portal: { ofGroups },
      storedUsers: { sam: 'ops' },
      events: [
        { ...common, kind: 'signed-in' },
        { ...common, kind: 'granted', role: 'ops', source: 'sign-in' },
      ],
    });
    const changes = listPlannedAccess(
      plan,
      { facts: { ...facts, records: new Map([['sam', record]]) }, passwords: [] },
      [],
    );
    t.deepEqual(
      changes.map(({ subject, effect }) => `${subject}: ${effect}`),
      lines,
    );
  });

const job = (user: string, project: string) => ({ user, claims: { project } });
const signIn = { issuer: 'https://sso.example', roles: { dev: ['ops'] }, blocked: ['eve'] };

const admissions: readonly (readonly [title: string, applied: object, planned: object, ...lines: string[]])[] = [
  ['the same settings', { jobs: [job('ci', 'a')], signIn }, { jobs: [job('ci', 'a')], signIn }],
  ['deleted settings', { jobs: [job('ci', 'a')], signIn }, {}],
  [
    'a job with other claims',
    { jobs: [job('ci', 'a'), job('cd', 'b')] },
    { jobs: [job('ci', 'a'), job('cd', '*')] },
    'portal.jobs: new or edited entries get certificates of cd',
  ],
  ['a first provider', {}, { signIn }, 'portal.signIn: accounts at https://sso.example can sign in'],
  [
    'a further group, and nobody blocked',
    { signIn },
    { signIn: { issuer: signIn.issuer, roles: { dev: ['ops'], all: ['team'] } } },
    'portal.signIn: changes roles, blocked',
  ],
];

for (const [title, applied, planned, ...lines] of admissions)
  test(`the preview of a portal with ${title}`, (t) => {
    const changes = listAdmissionChanges(applied as PortalSettings, planned as PortalSettings);
    t.deepEqual(
      changes.map(({ subject, effect }) => `${subject}: ${effect}`),
      lines,
    );
  });
