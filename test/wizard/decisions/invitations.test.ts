// Needs its own process: it has a top-level await.

import test, { type ExecutionContext } from 'ava';
import { dayMs } from '#pki';
import { pendingInvitations } from '../../../wizard/access/records/administration.ts';
import { synchronizePortal } from '../../../wizard/access/records/synchronize.ts';
import { recordAdoptedMembers } from '../../../wizard/dir/adoption.ts';
import { onDisk } from '../../../wizard/dir/dir-state.ts';
import { draftPlan } from '../../../wizard/dir/plan-draft.ts';
import { fromPlanPermission, toStoredPermission } from '../../../wizard/members/client/permissions.ts';
import { reopenWorkspace } from '../../../wizard/members/workspace.ts';
import { planEditOf } from '../../../wizard/operations/users/decision.ts';
import { invalidUserError } from '../../../wizard/operations/users/refusals.ts';
import type { Plan, Role } from '../../../wizard/plan/plan.ts';
import { invite, parseLinkLifetime, planInvitations } from '../../../wizard/portal/invite.ts';
import { addPortal } from '../../../wizard/portal/placement.ts';
import type { Options } from '../../../wizard/ui/cli/catalogue/options.ts';
import { chooseInvitees } from '../../../wizard/ui/cli/commands/portal/invitees.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { freePort } from '../../support/ports.ts';
import { recordPlan } from '../../support/record.ts';
import {
  createContext,
  createPlan,
  enableAuth,
  membersAt,
  prepareDir,
  readPlan,
  run,
  startStore,
  writeDir,
  writePlan,
} from './fixtures.ts';

const role = (name: string, prefix: string): Role => ({ name, permissions: [{ access: 'read', prefix }] });
const portalUser = (name: string, roles: readonly string[], until?: object) => ({
  name,
  roles,
  ...(until && { until }),
  password: false,
  key: 'portal',
});

const [past, future, later] = ['2020-01-31', '2098-01-31', '2099-01-31'];
const permanent = portalUser('permanent', ['dev', 'ops']);
const temporary = portalUser('temporary', ['dev', 'ops'], { dev: later, ops: future });
const mixed = portalUser('mixed', ['dev', 'ops'], { ops: future });
const reduced = portalUser('reduced', ['dev', 'ops'], { dev: past });
const expired = portalUser('expired', ['dev', 'ops'], { dev: past, ops: past });
const access = {
  roles: [role('dev', '/dev/'), role('ops', '/ops/')],
  users: [permanent, temporary, mixed, reduced, expired],
};

const portal = { host: 'localhost', port: await freePort() };
const stopped = membersAt([await freePort()]);
const copyDir = prepareDir(createPlan({ members: stopped, portal }));

/** The plan as `quorate invite` would leave it on 1 January 2030. */
async function previewInvitation(dir: string, given: Options<'invite'>): Promise<Plan> {
  const now = new Date('2030-01-01T12:00:00Z');
  const context = { ...createContext(dir), now: () => now };
  const { decision } = await planInvitations(
    await reopenWorkspace(context),
    await chooseInvitees(context, given, false),
  );
  return (await draftPlan(context, planEditOf(decision), invalidUserError)).plan;
}

const roleCases = [
  [{ role: ['dev'] }, ['dev']],
  [{ role: ['dev', 'ops', 'root'] }, ['dev', 'ops', 'root']],
  [{ read: ['/a/'] }, ['ann-reader']],
  [{ write: ['/a/'] }, ['ann-writer']],
  [{ role: ['ops'], read: ['/a/'], readwrite: ['/b/'] }, ['ops', 'ann-writer']],
] as const;

const endCases = [
  [{}, undefined],
  [{ until: 'never' }, undefined],
  [{ until: '2030-01-01' }, '2030-01-01'],
  [{ until: '2030-06-30T18:00+02:00' }, '2030-06-30T18:00+02:00'],
  [{ until: '8h' }, '2030-01-01T20:00:00Z'],
  [{ until: '1 day' }, '2030-01-02T12:00:00Z'],
  [{ until: '2 weeks' }, '2030-01-15T12:00:00Z'],
] as const;

/** The options, and the user's resulting entry in the plan or the error. */
type InvitationCase = readonly [Options<'invite'>, object | RegExp];

const invitationCases: readonly InvitationCase[] = [
  ...roleCases.flatMap(([roleOptions, roles]) =>
    endCases.map(
      ([endOptions, end]): InvitationCase => [
        { name: 'ann', ...roleOptions, ...endOptions },
        portalUser('ann', roles, end && Object.fromEntries(roles.map((name) => [name, end]))),
      ],
    ),
  ),
  ...[permanent, temporary, mixed].flatMap((user): InvitationCase[] => [
    [{ name: user.name }, user],
    [{ name: user.name, role: ['ops', 'dev'] }, user],
    [
      { name: user.name, role: ['ops', 'dev'], until: future },
      { ...user, until: { dev: future, ops: future } },
    ],
    [{ name: user.name, role: ['ops', 'dev'], until: 'never' }, portalUser(user.name, user.roles)],
    [{ name: user.name, until: future }, /another device changes no end date/],
    [{ name: user.name, role: ['dev'] }, /already has the user .* with the roles dev, ops/],
    [{ name: user.name, role: ['dev', 'ops', 'root'] }, /already has the user/],
    [{ name: user.name, read: ['/a/'] }, /already has the user/],
  ]),
  [{ name: 'reduced' }, reduced],
  [{ name: 'reduced', role: ['dev', 'ops'] }, reduced],
  [{ name: 'reduced', role: ['dev', 'ops'], until: future }, /role dev of reduced has ended/],
  [{ name: 'reduced', role: ['dev', 'ops'], until: 'never' }, /role dev of reduced has ended/],
  [{ name: 'temporary', until: 'never' }, /another device changes no end date/],
  [{ name: 'list' }, /invite has no subcommand "list"/],
  [{ name: 'list', role: ['dev'] }, portalUser('list', ['dev'])],
  [{ name: 'expired' }, /roles have all ended/],
  [{ name: 'expired', role: ['dev', 'ops'] }, /roles have all ended/],
  [{ name: 'expired', role: ['dev', 'ops'], until: future }, /roles have all ended/],
  [{ name: 'ann' }, /needs a role/],
  [{ name: 'ann', role: ['dev', 'unknown'] }, /unknown/],
  [{ name: 'ann', role: ['dev'], until: '2029-12-31' }, /is in the past/],
  [{ name: 'ann', role: ['dev'], until: '2030-02-30' }, /is not a date/],
  [{ name: 'ann', role: ['dev'], until: '2030-06-30T18:00' }, /is not a date/],
  [{ name: 'root', role: ['root'] }, /root can't be invited/],
  [{ name: 'Permanent', role: ['dev'] }, /is already the name/],
  [{ role: ['dev'] }, /name one user/],
  [{ name: 'ann', from: 'people.csv' }, /name one user/],
  [{ from: 'people.csv', read: ['/a/'] }, /need existing roles/],
];

for (const [given, expected] of invitationCases)
  test.serial(`invite ${expected instanceof RegExp ? 'rejects' : 'plans'} ${JSON.stringify(given)}`, async (t) => {
    const dir = temporaryFolder(t);
    writePlan(dir, createPlan({ members: stopped, access }));
    const preview = previewInvitation(dir, given);
    if (expected instanceof RegExp) await t.throwsAsync(preview, { message: expected });
    else {
      const others = access.users.filter(({ name }) => name !== given.name);
      const { users } = (await preview).access;
      t.deepEqual(
        users.filter(({ name }) => name === given.name),
        [expected],
      );
      t.deepEqual<unknown, unknown>(
        users.filter(({ name }) => name !== given.name),
        others,
      );
    }
  });

async function startWithPlan(t: ExecutionContext, sections: object) {
  const dir = copyDir(t);
  const { root, port } = await startStore(t, dir);
  await enableAuth(root);
  writePlan(dir, createPlan({ members: membersAt([port]), ...sections }));
  await recordPlan(dir);
  return { dir, root };
}

const same = role('ann-reader', '/a/');
const different = role('ann-reader', '/b/');

for (const [situation, inPlan, inStore, name] of [
  ['the name is free', [], [], 'ann-reader'],
  ['the plan has the same role', [same], [], 'ann-reader'],
  ['the store has the same role', [], [same], 'ann-reader'],
  ['a role with another name has these permissions', [role('dev', '/a/')], [], 'ann-reader'],
  ['the plan uses the name', [different], [], 'ann-reader2'],
  ['the role of that name allows more', [role('ann-reader', '/')], [], 'ann-reader2'],
  ['the store uses the name', [], [different], 'ann-reader2'],
  ['the store uses the name, and the plan has other roles', access.roles, [different], 'ann-reader2'],
  ['the role was changed in the store', [same], [different], 'ann-reader2'],
  ['the numbered role is the same', [different, role('ann-reader2', '/a/')], [], 'ann-reader2'],
  ['the numbered name is used too', [different], [role('ann-reader2', '/c/')], 'ann-reader3'],
] as const)
  test.serial(`the proposed role is ${name} if ${situation}`, async (t) => {
    const { dir, root } = await startWithPlan(t, { access: { roles: inPlan } });
    for (const stored of inStore) {
      await root.auth.roleAdd(stored.name);
      for (const each of stored.permissions)
        await root.auth.roleGrantPermission(stored.name, toStoredPermission(fromPlanPermission(each)));
    }
    const { users, roles } = (await previewInvitation(dir, { name: 'ann', read: ['/a/'] })).access;
    t.deepEqual(users[0]?.roles, [name]);
    const isNew = [...inPlan, ...inStore].every((each) => each.name !== name);
    const proposed = { ...role(name, '/a/'), ...(isNew && { owner: 'ann' }) };
    t.deepEqual(roles, [...inPlan.filter((each) => each.name !== name), proposed]);
  });

test.serial('each invitation states the roles that the store grants, and when the last of them expires', async (t) => {
  const { dir, root } = await startWithPlan(t, { access, portal });
  const cases = [
    [{ name: 'ann', roles: ['dev', 'ops'], until: future }, ['dev', 'ops'], '2098-02-01T00:00:00.000Z'],
    [{ name: 'bob', roles: ['ops'] }, ['ops'], undefined],
    [{ name: 'temporary', roles: [] }, ['dev', 'ops'], '2099-02-01T00:00:00.000Z'],
    [{ name: 'mixed', roles: [] }, ['dev', 'ops'], undefined],
    [{ name: 'reduced', roles: [] }, ['ops'], undefined],
  ] as const;
  const invitees = cases.map(([invitee]) => invitee);
  const { invited } = await invite(createContext(dir), { invitees, lifeMs: dayMs, approve: false });
  t.is(new Set(invited.map(({ code }) => code)).size, cases.length);
  for (const [at, [{ name }, roles, until]] of cases.entries()) {
    t.like(invited[at], { name, roles, until, replaces: false });
    t.deepEqual(await root.auth.userGet(name), roles);
  }
});

test.serial("an invitation is stored with its options, and replaces only the same user's link", async (t) => {
  const { dir } = await startWithPlan(t, { access, portal });
  for (const line of ['permanent', 'temporary', 'permanent --approve --for 2h']) await run(t, dir, `invite ${line}`);
  const now = new Date();
  const pending = pendingInvitations(await synchronizePortal(readPlan(dir), onDisk(dir), now), now);
  const hoursUntil = (time: string): number => Math.round((Date.parse(time) - +now) / 3_600_000);
  t.deepEqual(pending.map(({ name, approve, ends }) => [name, approve, hoursUntil(ends)]).sort(), [
    ['permanent', true, 2],
    ['temporary', false, 24],
  ]);
});

test('a link lasts for at most 30 days', (t) => {
  t.is(parseLinkLifetime('30d'), 30 * dayMs);
  for (const given of ['721h', '0m', '-1h', '24', 'never'])
    t.throws(() => parseLinkLifetime(given), { code: 'usage' }, given);
});

for (const [adopted, member] of [
  [['m1'], undefined],
  [[], 'm1'],
] as const)
  test.serial(`a first portal runs ${member ? 'beside a member after' : 'with DIR before'} the takeover`, async (t) => {
    const dir = copyDir(t);
    await writeDir(dir, createPlan({ cluster: { name: 'demo', run: 'systemd' }, members: stopped }));
    await recordAdoptedMembers(onDisk(dir), adopted);
    t.like((await addPortal(createContext(dir))).portal, { member, port: 8443 });
  });
