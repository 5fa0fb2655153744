import { isDeepStrictEqual } from 'node:util';
import type { StatusReport } from '../../wizard/operations/health/report.ts';
import { retry } from '../../wizard/util/poll.ts';
import { findDoctorErrors } from '../support/final-checks/doctor.ts';
import { etcdctl } from './etcdctl.ts';
import { rolesOf } from './model.ts';
import { allChecks, Violation } from './violation.ts';
import type { World } from './world.ts';

function expectNames(what: string, found: readonly string[], expected: readonly string[], user?: string): void {
  if (isDeepStrictEqual(found.toSorted(), expected.toSorted())) return;
  throw new Violation(
    'honesty',
    `${what} ${found.join(', ') || '(none)'} instead of ${expected.join(', ') || '(none)'}`,
    user,
  );
}

async function checkStore(world: World): Promise<void> {
  const { model } = world;
  const list = (kind: string) => world.askAsRoot('honesty', [kind, 'list']);
  const [members, users, roles] = await Promise.all([list('member'), list('user'), list('role')]);
  const voters = members
    .map((line) => line.split(', '))
    .map((row) => `${row[2]}${row[5] === 'true' ? ' (learner)' : ''}`);
  expectNames('the store has the members', voters, Object.keys(model.members));
  expectNames(
    'the store has the users',
    users.filter((name) => !model.leavers.includes(name)),
    ['root', ...Object.keys(model.users)],
  );
  const granting = roles.filter((name) => !name.startsWith('quorate-cluster/'));
  // The role root works without having been created.
  expectNames('the store has the roles', [...new Set([...granting, 'root'])], rolesOf(model));
}

async function checkUserList(world: World): Promise<void> {
  const { model, operator, clients } = world;
  const { code, stdout, stderr } = await operator.report('user', 'list');
  if (code !== 0) throw new Violation('honesty', `user list fails: ${stderr}`);
  const { users }: { users: { name: string; roles: string[]; validUntil?: string }[] } = JSON.parse(stdout);
  const names = users.map(({ name }) => name).filter((name) => !model.leavers.includes(name));
  expectNames('user list shows the users', names, ['root', ...Object.keys(model.users)]);
  await allChecks(
    users.map(async ({ name, roles, validUntil = '' }) => {
      const [response = ''] = await world.askAsRoot('honesty', ['user', 'get', name, '--write-out=json']);
      expectNames(`user list shows for ${name} the roles`, roles, JSON.parse(response).roles ?? [], name);
      // invariants.ts checks that exactly the current kits work.
      if (name in model.users && Date.parse(validUntil) > Date.now() !== clients.current.has(name))
        throw new Violation(
          'honesty',
          `user list is wrong about the certificate of ${name}: valid until "${validUntil}"`,
          name,
        );
    }),
  );
}

async function checkStatus(world: World): Promise<void> {
  const { operator, outage, site } = world;
  const { code, stdout, stderr } = await operator.report('status');
  const expectedCode = outage === undefined ? 0 : 1;
  if (code !== expectedCode || stdout === '')
    throw new Violation('honesty', `status exits with ${code} instead of ${expectedCode}: ${stdout}${stderr}`);
  const { members, pendingAccess = [] }: StatusReport & { pendingAccess?: { name: string }[] } = JSON.parse(stdout);
  const reported = members.filter(({ state }) => state === 'leader' || state === 'follower').map(({ name }) => name);
  // invariants.ts has read from each of these.
  const serving = world.servingMembers().map(([name]) => name);
  if (outage !== undefined) {
    const response = await etcdctl(
      site,
      await world.rootCredentials([[outage.member, outage.host]]),
      ['get', '/app/'],
      1,
    );
    if (response.outcome === 'allowed') serving.push(outage.member);
  }
  expectNames('status shows as serving', reported, serving);
  expectNames(
    'status shows pending changes for',
    pendingAccess.map(({ name }) => name),
    [],
  );
}

/** With the newest kit, which invariants.ts tries with etcdctl. */
async function checkKitStatus({ clients, operator, outage }: World): Promise<void> {
  const kit = [...clients.current.values()].at(-1);
  if (kit === undefined || outage !== undefined) return;
  const { code, stdout, stderr } = await operator.kitStatus(kit.folder);
  if (code === 0 && JSON.parse(stdout).name === kit.user) return;
  throw new Violation('honesty', `status with the kit of ${kit.user} exits with ${code}: ${stdout}${stderr}`, kit.user);
}

/** A cluster whose members all run, and whose commands have all succeeded, has no error. */
async function checkDoctor({ operator, site, outage }: World): Promise<void> {
  if (outage !== undefined) return;
  const errors = await findDoctorErrors((args) => site.runCommand(args, operator.dir));
  if (errors.length > 0) throw new Violation('honesty', errors.join('\n'));
}

export const checkReports = (world: World): Promise<void> =>
  // A member that was asked during an election responds the next time.
  allChecks([
    checkStore(world),
    checkUserList(world),
    checkDoctor(world),
    retry({ maxAttempts: 3, intervalMs: 1_500 }, () => checkStatus(world)),
    retry({ maxAttempts: 3, intervalMs: 1_500 }, () => checkKitStatus(world)),
  ]);
