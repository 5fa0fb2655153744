import test from 'ava';
import { byName } from '../../../wizard/access/desired/facts.ts';
import { unknownAuthor } from '../../../wizard/access/history/events.ts';
import { unsetRevision } from '../../../wizard/dir/password-record.ts';
import { fromPlanPermission } from '../../../wizard/members/client/permissions.ts';
import { permissionsIn } from './access-state.ts';
import { outcomeOf, type Situation } from './restore-situation.ts';

const granted = (user: string, role: string, source: 'store' | 'sign-in' | 'plan' = 'store') =>
  ({ kind: 'granted', user, role, source }) as const;
const changed = (role: string, text: string) =>
  ({ kind: 'role-changed', user: '', role, ranges: permissionsIn(text).map(fromPlanPermission) }) as const;
const revoked = { kind: 'revoked', user: 'ann', role: 'team' } as const;
const lostTool = { kind: 'revoked', user: 'old', role: 'tool', by: unknownAuthor } as const;
const temporary = { ...granted('ann', 'team', 'plan'), until: '2029-02-01T00:00:00.000Z' };
const replaced = { kind: 'password-replaced', user: 'old' } as const;
const recorded = (revision: number, hash = 'new') => ({
  recordedPasswords: byName([{ name: 'old', hash, at: '2029-06-01T00:00:00.000Z', revision }]),
});

/** A user and a role that were created with etcdctl. */
const direct = {
  storedUsers: { old: 'tool, ops' },
  storedRoles: { tool: 'readwrite /t/' },
  passwords: { old: 'leaked' },
};
const kept = 'ann team; old:leaked tool ops; role tool readwrite /t/';
const signedIn = {
  storedUsers: { sam: 'team' },
  events: [{ kind: 'signed-in', user: 'sam', account: 'idp 1' }, granted('sam', 'team', 'sign-in')],
} as const;

const withoutOld = 'ann team; role tool readwrite /t/';
const adopted = { keepsDirectGrants: true };
const removedBefore = (name: string, fromStore: boolean) => ({
  removals: byName([{ name, at: '2028-01-01T00:00:00.000Z', roles: ['ops'], fromStore }]),
});

const kit = { kitPasswords: new Map([['ann', 'kit']]) };
/** A stopped cluster, to which Quorate has written the plan's grant. */
const stopped = { stopped: [], events: [granted('ann', 'team', 'plan')] } as const;
const withRole = (planned: string, logged: string, stored: string): Situation => ({
  ...stopped,
  roles: { team: planned },
  storedRoles: { team: stored },
  events: [...stopped.events, changed('team', logged)],
  shownRoles: ['team'],
});

const cases: Readonly<Record<string, readonly [Situation, string]>> = {
  'a user from etcdctl stays': [direct, kept],
  "the plan's users get exactly their roles": [
    { users: { bob: 'ops' }, storedUsers: { ann: 'team, ops', bob: null } },
    'ann team; bob ops',
  ],
  'on an adopted cluster, they keep direct grants': [
    { storedUsers: { ann: 'team, ops' }, facts: { keepsDirectGrants: true } },
    'ann team ops',
  ],
  'a role whose end date has passed is gone': [
    { users: { ann: 'team 2029-06-01' }, storedUsers: { ann: 'team' } },
    'ann',
  ],
  'a removed user is gone': [{ ...direct, removed: ['old'] }, withoutOld],
  'so is one whose removal only the history has': [
    { ...direct, events: [{ kind: 'removed', user: 'old' }] },
    withoutOld,
  ],
  'so is a user whom the plan once had': [
    { ...direct, declared: { users: { old: 'ops' } }, events: [granted('old', 'ops', 'plan')] },
    withoutOld,
  ],
  'and one whose grants from etcdctl precede the removal': [
    { ...direct, events: [granted('old', 'tool')], removed: ['old'] },
    withoutOld,
  ],
  'a user who was created with etcdctl after a removal stays, without the old password': [
    { ...direct, events: [granted('old', 'tool'), granted('old', 'ops')], facts: removedBefore('old', false) },
    kept.replace(':leaked', ''),
  ],
  'on an adopted cluster, a removed user is gone': [
    { ...direct, events: [{ kind: 'removed', user: 'old' }], facts: adopted },
    withoutOld,
  ],
  'but not one who has only left the plan': [{ ...direct, declared: { users: { old: 'ops' } }, facts: adopted }, kept],
  "a new user of a removed name does not inherit the former user's role": [
    { storedUsers: { ann: 'team, ops' }, facts: { ...adopted, ...removedBefore('ann', true) } },
    'ann team',
  ],
  'a role that the plan once had is gone': [
    { storedRoles: { tool: 'read /t/' }, declared: { roles: { tool: '' } } },
    'ann team',
  ],
  'unless a user still has it': [{ ...direct, declared: { roles: { tool: '' } } }, kept],
  'a revoked role is gone': [
    { ...direct, events: [granted('old', 'ops'), { kind: 'revoked', user: 'old', role: 'ops' }] },
    'ann team; old:leaked tool; role tool readwrite /t/',
  ],
  'a removed role is gone': [
    { ...direct, events: [{ kind: 'role-removed', user: '', role: 'tool' }] },
    'ann team; old:leaked ops',
  ],
  'unless it was created and granted again': [
    { ...direct, events: [{ kind: 'role-removed', user: '', role: 'tool' }, granted('old', 'tool')] },
    kept,
  ],
  'a narrowed role stays narrow': [
    {
      ...direct,
      events: [changed('tool', 'readwrite /t/'), changed('tool', 'read /t/'), changed('ops', 'read /ops/')],
    },
    'ann team; old:leaked tool ops; role tool read /t/',
  ],
  'a role that was widened with etcdctl stays wide': [{ ...direct, events: [changed('tool', 'read /t/')] }, kept],
  "a kit's password replaces the snapshot's": [
    { passwords: { ann: 'leaked' }, facts: { kitPasswords: new Map([['ann', 'new']]) } },
    'ann:new team',
  ],
  'a kit without a password has none': [
    { passwords: { ann: 'leaked' }, facts: { kitPasswords: new Map([['ann', '']]) } },
    'ann team',
  ],
  'on an adopted cluster, it keeps one that was set with etcdctl': [
    { passwords: { ann: 'own' }, facts: { ...adopted, kitPasswords: new Map([['ann', '']]) } },
    'ann:own team',
  ],
  "but a kit's password replaces it": [{ passwords: { ann: 'leaked' }, facts: { ...adopted, ...kit } }, 'ann:kit team'],
  'a password that was replaced after the snapshot holds': [
    { ...direct, events: [replaced], facts: recorded(10) },
    kept.replace('leaked', 'new'),
  ],
  'a password that was removed after the snapshot is gone': [
    { ...direct, facts: recorded(10, '') },
    kept.replace(':leaked', ''),
  ],
  'a later snapshot keeps its password': [{ ...direct, events: [replaced], facts: recorded(9) }, kept],
  "another cluster's revision does not make a snapshot later": [
    { ...direct, facts: { ...recorded(9), origin: 'foreign', keepsUsers: true } },
    kept.replace('leaked', 'new'),
  ],
  'a replaced password without a recorded hash is dropped': [
    { ...direct, events: [replaced] },
    `${kept.replace(':leaked', '')}; withoutPassword old`,
  ],
  'a new user of a removed name inherits no password': [{ passwords: { ann: 'leaked' }, removed: ['ann'] }, 'ann team'],
  'a signed-in user has the roles of the history': [{ ...signedIn, record: {} }, 'ann team; sam team; record: team'],
  'but none while the history may be outdated': [
    { ...signedIn, record: {}, facts: { isLogCurrent: false } },
    'ann team; sam; record: ; awaitingPortal sam',
  ],
  'the record of a removed user is gone': [{ ...signedIn, record: {}, removed: ['sam'] }, 'ann team; record: deleted'],
  "another cluster's users and roles are left out": [
    { ...direct, passwords: { ann: 'theirs' }, facts: { origin: 'foreign' } },
    'ann team; leftOut old',
  ],
  "so are its portal's users": [
    { storedUsers: { sam: 'team' }, record: { issuer: 'request' }, facts: { origin: 'foreign' } },
    'ann team; record: deleted',
  ],
  'unless they are asked for': [{ ...direct, facts: { origin: 'foreign', keepsUsers: true } }, kept],
  'of an unknown origin, a user whom the history lacks is left out': [
    { ...direct, facts: { origin: 'unknown' } },
    'ann team; role tool readwrite /t/; leftOut old',
  ],
  'and another one keeps only the recorded roles': [
    { ...direct, events: [granted('old', 'tool'), granted('old', 'team')], facts: { origin: 'unknown' } },
    'ann team; old:leaked tool; role tool readwrite /t/',
  ],
  "the plan's users are known without the history": [
    { storedUsers: { ann: 'team, ops' }, facts: { ...adopted, origin: 'unknown' } },
    'ann team ops',
  ],
  'a running cluster keeps what etcdctl has changed': [
    { ...direct, running: { storedUsers: { ann: 'team, ops', old: 'ops' }, passwords: { old: 'new' } } },
    'ann team ops; old:new ops',
  ],
  'so does a stopped one': [{ ...direct, ...stopped }, kept],
  "stopped: a plan's user who was deleted with etcdctl stays deleted": [{ ...stopped, storedUsers: { ann: null } }, ''],
  'stopped: a role that was revoked with etcdctl stays revoked': [{ ...stopped, storedUsers: { ann: '' } }, 'ann'],
  'stopped: a permission that was revoked with etcdctl stays revoked': [
    withRole('read /a/, read /b/', 'read /a/, read /b/', 'read /a/'),
    'ann team; role team read /a/',
  ],
  "stopped: a password that was set with etcdctl replaces the kit's": [
    { ...stopped, passwords: { ann: 'new' }, facts: kit },
    'ann:new team',
  ],
  'stopped: a role that etcdctl has revoked and granted again stays': [
    { ...direct, ...stopped, events: [...stopped.events, granted('old', 'tool'), lostTool] },
    kept,
  ],
  'stopped: so does one that Quorate has removed, and etcdctl has created again': [
    { ...direct, ...stopped, events: [...stopped.events, { kind: 'role-removed', user: '', role: 'tool' }] },
    kept,
  ],
  'stopped: the next user with a name gets no role from etcdctl': [
    {
      ...stopped,
      storedUsers: { ann: 'team, ops' },
      removed: ['ann'],
      events: [...stopped.events, granted('ann', 'ops'), { kind: 'removed', user: 'ann' }],
    },
    'ann team',
  ],
  'stopped: a user who was removed meanwhile is gone': [{ ...direct, ...stopped, removed: ['old'] }, withoutOld],
  'stopped: a role that has ended meanwhile is gone': [
    { ...stopped, users: { ann: 'team 2029-06-01' }, storedUsers: { ann: 'team' } },
    'ann',
  ],
  'stopped: a password that was replaced meanwhile is gone': [
    {
      ...stopped,
      passwords: { ann: 'leaked' },
      facts: { ...kit, recordedPasswords: byName([{ name: 'ann', hash: 'kit', at: '', revision: unsetRevision }]) },
    },
    'ann:kit team',
  ],
  'stopped: so is one that the plan has dropped': [
    { ...stopped, passwords: { ann: 'old' }, stopped: ['ann'] },
    'ann team',
  ],
  'stopped: what the plan has gained meanwhile is added': [
    { ...stopped, users: { ann: 'team, ops', bob: 'ops' }, storedUsers: { ann: 'team', bob: null } },
    'ann team ops; bob ops',
  ],
  'stopped: so is a new permission': [
    withRole('read /a/, read /b/', 'read /a/', 'read /a/'),
    'ann team; role team read /a/, read /b/',
  ],
  'stopped: and a new role': [
    {
      ...stopped,
      users: { ann: 'team, ops' },
      storedUsers: { ann: 'team' },
      storedRoles: { ops: null },
      shownRoles: ['ops'],
    },
    'ann team ops; role ops read /ops/',
  ],
  'stopped: a role that was deleted with etcdctl stays deleted': [
    {
      ...withRole('read /a/', 'read /a/', ''),
      users: { bob: 'team' },
      storedRoles: { team: null },
      storedUsers: { ann: '', bob: null },
    },
    'ann; bob',
  ],
  'stopped: a permission that was revoked with etcdctl stays revoked without a history': [
    { ...stopped, storedRoles: { team: 'read /b/' }, shownRoles: ['team'] },
    'ann team; role team read /b/',
  ],
  'stopped: a permission that the plan has withdrawn is gone': [
    { ...withRole('read /a/', 'read /a/, read /b/', 'read /a/, read /b/'), declared: {} },
    'ann team; role team read /a/',
  ],
  'stopped: a permission that is left of a wider one stays': [
    { ...withRole('read /a/', 'read /a/', 'read /a/b/'), declared: { roles: { team: 'read /a/b/' } } },
    'ann team; role team read /a/b/',
  ],
  'stopped: the rest of a permission that the plan has narrowed stays': [
    { ...withRole('read /a/', 'readwrite /a/', 'readwrite /a/'), declared: {} },
    'ann team; role team read /a/',
  ],
  'stopped: a deletion with etcdctl holds after the history has recorded it': [
    {
      ...stopped,
      storedUsers: { ann: null },
      events: [...stopped.events, { ...revoked, by: unknownAuthor }],
    },
    '',
  ],
  'stopped: so does a revocation with etcdctl': [
    { ...stopped, storedUsers: { ann: '' }, events: [...stopped.events, { ...revoked, by: unknownAuthor }] },
    'ann',
  ],
  'stopped: a role that Quorate had revoked is added if the plan has it again': [
    { ...stopped, storedUsers: { ann: '' }, events: [...stopped.events, revoked] },
    'ann team',
  ],
  'stopped: so is one that had expired': [
    { ...stopped, storedUsers: { ann: '' }, events: [temporary, { ...temporary, kind: 'expired' }] },
    'ann team',
  ],
  'stopped: also before the history has recorded the expiry': [
    { ...stopped, storedUsers: { ann: '' }, events: [temporary] },
    'ann team',
  ],
  'stopped: a new date gives back no role that was revoked with etcdctl before the old one': [
    { ...stopped, storedUsers: { ann: '' }, events: [{ ...temporary, until: '2099-01-01T00:00:00.000Z' }] },
    'ann',
  ],
  'stopped: a user without a history keeps the password from etcdctl': [
    { stopped: [], passwords: { ann: 'new' }, facts: kit },
    'ann:new team',
  ],
  "stopped: a user without a password gets the kit's": [{ ...stopped, facts: kit }, 'ann:kit team'],
  'stopped: a user who was removed and added again has only the new password': [
    { ...stopped, passwords: { ann: 'leaked' }, removed: ['ann'], facts: kit },
    'ann:kit team',
  ],
  'stopped: a user who has only left the plan stays': [
    { ...direct, ...stopped, declared: { users: { old: 'ops' } } },
    kept,
  ],
  'stopped: the roles that stay keep their end dates': [
    {
      ...stopped,
      users: { ann: 'team 2030-12-31, ops 2030-12-31' },
      storedUsers: { ann: 'ops' },
      dates: 'ann team 2031, ann ops 2031',
    },
    'ann ops; dates: ann ops 2031',
  ],
  'a user whom a running cluster lacks is left out': [{ ...direct, running: {} }, 'ann team; leftOut old'],
  'or added on request, with their roles': [{ ...direct, running: {}, facts: { keepsUsers: true } }, kept],
  'with their end dates, while the other users keep their present access': [
    {
      users: { ann: 'team 2030-12-31' },
      storedUsers: { old: 'team' },
      passwords: { ann: 'leaked' },
      dates: 'ann team 2031, old team 2033',
      running: { storedUsers: { ann: 'ops' }, passwords: { ann: 'new' }, dates: 'ann ops 2032' },
      facts: { keepsUsers: true },
    },
    'ann:new ops; old team; dates: ann ops 2032, old team 2033',
  ],
  'but not after a removal': [{ ...direct, running: {}, removed: ['old'], facts: { keepsUsers: true } }, withoutOld],
};

for (const [title, [situation, expected]] of Object.entries(cases))
  test(`restored access: ${title}`, (t) => t.is(outcomeOf(situation), expected));
