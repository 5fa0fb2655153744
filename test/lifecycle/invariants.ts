// The invariants of docs/guarantees.md, checked with etcdctl. Hints are checked by operator.ts, which follows them.
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { credentialsOf, type EndedKit, type Kit } from './clients.js';
import { type Credentials, describeResponse, etcdctl, etcdctlWithRetries, type Outcome } from './etcdctl.js';
import { throwUnlessExpected, unrecordedNote } from './expected-failures.js';
import { mayWrite } from './model.js';
import type { Scope } from './operations/operation.js';
import { type Invariant, Violation } from './violation.js';
import type { World } from './world.js';

async function rootCredentials(world: World, members = world.servingMembers()): Promise<Credentials> {
  const root = await credentialsOf({ user: 'root', folder: join(world.operator.dir, 'users', 'root') });
  return { ...root, endpoints: members.map(([, host]) => world.site.endpoint(host)) };
}

/** @returns the lines of the response */
async function askAsRoot(
  world: World,
  invariant: Invariant,
  args: readonly string[],
  members = world.servingMembers(),
): Promise<string[]> {
  const response = await etcdctlWithRetries(world.site, await rootCredentials(world, members), args);
  if (response.outcome === 'allowed') return response.stdout.split('\n').filter((line) => line !== '');
  const asked = members.map(([name]) => name).join(', ');
  throw new Violation(invariant, `etcdctl ${args[0]} as root at ${asked}: ${describeResponse(response)}`);
}

/** Waits for all checks, so that none still runs when the first violation is reported. */
async function all(checks: readonly Promise<unknown>[]): Promise<void> {
  for (const result of await Promise.allSettled(checks)) if (result.status === 'rejected') throw result.reason;
}

/** Every member that should be serving has every acknowledged write. */
async function checkData(world: World, unavailable: Invariant): Promise<void> {
  const acknowledged = [...world.written];
  const check = async (member: [string, number]): Promise<void> => {
    const keys = new Set(await askAsRoot(world, unavailable, ['get', '--prefix', '--keys-only', '/app/'], [member]));
    const lost = acknowledged.filter((key) => !keys.has(key));
    if (lost.length > 0) throw new Violation('data', `${member[0]} lacks ${lost.length} acknowledged writes`);
  };
  await all(world.servingMembers().map(check));
}

export const checkRestart = (world: World): Promise<void> => checkData(world, 'restart');

/** The store has no key that was written after the snapshot. */
export async function checkRestored(world: World): Promise<void> {
  const keys = await askAsRoot(world, 'honesty', ['get', '--prefix', '--keys-only', '/app/key-']);
  const later = keys.find((key) => Number(/\d+$/.exec(key)) > world.lastKeyOfSnapshot);
  if (later !== undefined)
    throw new Violation('honesty', `${later} was written after the snapshot, and is still there`);
}

/** Each running member rejects a request of this size, or none does. */
export async function checkRequestLimit(world: World, size: number, isAllowed: boolean): Promise<void> {
  for (const member of world.servingMembers()) {
    const credentials = await rootCredentials(world, [member]);
    const put = () => etcdctl(world.site, credentials, ['put', '/large', 'x'.repeat(size)], 10);
    await askAsRoot(world, 'honesty', ['get', '/large', '--keys-only'], [member]);
    const { stderr } = await put();
    if (stderr.includes('request is too large') === isAllowed)
      throw new Violation('honesty', `${member[0]} does not run with the new setting`);
  }
  if (isAllowed) await askAsRoot(world, 'honesty', ['del', '/large']);
}

/** The user has exactly the permissions of their role. */
async function checkAccess(world: World, kit: Kit): Promise<void> {
  const { role = 'reader' } = world.model.users[kit.user] ?? {};
  const credentials = await credentialsOf(kit);
  const expect = async (expected: Outcome, ...request: readonly string[]): Promise<void> => {
    const response = await etcdctlWithRetries(world.site, credentials, request);
    if (response.outcome === expected) return;
    const what = `${kit.user}, with the role ${role}: ${request[0]} is ${describeResponse(response)}`;
    throw new Violation(response.outcome === 'allowed' ? 'revocation' : 'access', what);
  };
  const key = world.newKey();
  if (!mayWrite(world.model, role)) return all([expect('allowed', 'get', key), expect('denied', 'put', key, 'x')]);
  await all([expect('allowed', 'put', key, 'x'), expect(role === 'root' ? 'allowed' : 'denied', 'get', '/other')]);
  world.written.add(key);
}

/** The certificates that the holder of an ended kit can get for its key: its own, a renewed one, and the public one in DIR. */
async function certificatesFor(world: World, kit: EndedKit, own: Credentials): Promise<string[]> {
  if (kit.endedWith === 'ca') return [own.certificate];
  if (kit.invited) {
    await world.runRenewalScript(kit);
    return [own.certificate];
  }
  const inDir = join(world.operator.dir, 'users', kit.user, `${kit.user}.crt`);
  const pem = await readFile(inDir, 'utf8').catch(() => undefined);
  if (pem === undefined || pem === (await readFile(own.certificate, 'utf8'))) return [own.certificate];
  const fits = new X509Certificate(pem).checkPrivateKey(createPrivateKey(await readFile(own.key)));
  return fits ? [own.certificate, inDir] : [own.certificate];
}

/** No member serves a kit whose access has ended. Its holder knows the present endpoints and CA. */
async function checkEnded(world: World, kit: EndedKit): Promise<void> {
  const { ca, endpoints } = await rootCredentials(world);
  const own = await credentialsOf(kit);
  for (const certificate of await certificatesFor(world, kit, own)) {
    const credentials = { ca, endpoints, certificate, key: own.key };
    let response = await etcdctl(world.site, credentials, ['get', '/app/'], 1);
    if (response.outcome === 'unavailable') response = await etcdctl(world.site, credentials, ['get', '/app/'], 4);
    if (response.outcome !== 'allowed') continue;
    const why = kit.endedWith === 'ca' ? 'its CA was replaced' : 'the user was removed or revoked';
    const note = world.unrecordedCertificates.has(await readFile(certificate, 'utf8')) ? unrecordedNote : '';
    const what = `a kit of ${kit.invited ? 'the invited ' : ''}${kit.user} works, although ${why}${note}`;
    throwUnlessExpected(new Violation('revocation', what), world);
  }
}

/** The store has the members and users that the commands have reported, and `status` says whether it is healthy. */
async function checkHonesty(world: World): Promise<void> {
  const { model, operator, outage } = world;
  const expectNames = (what: string, found: readonly string[], expected: readonly string[]): void => {
    if (isDeepStrictEqual(found.toSorted(), expected.toSorted())) return;
    throw new Violation('honesty', `the store has the ${what} ${found.join(', ')} instead of ${expected.join(', ')}`);
  };
  const [members, users, status] = await Promise.all([
    askAsRoot(world, 'honesty', ['member', 'list']),
    askAsRoot(world, 'honesty', ['user', 'list']),
    operator.status(),
  ]);
  const voters = members
    .map((line) => line.split(', '))
    .map((row) => `${row[2]}${row[5] === 'true' ? ' (learner)' : ''}`);
  expectNames('members', voters, Object.keys(model.members));
  expectNames('users', users, ['root', ...Object.keys(model.users)]);
  const expectedCode = outage === undefined ? 0 : 1;
  // A member that was asked during an election responds the next time.
  const { code, stdout, stderr } = status.code === expectedCode ? status : await operator.status();
  if (code !== expectedCode)
    throw new Violation('honesty', `status exits with ${code} instead of ${expectedCode}: ${stdout}${stderr}`);
}

/** Data, access, revocation and honest results. */
export async function checkState(world: World): Promise<void> {
  const { clients } = world;
  // First: a revocation has to be in force when its command has exited.
  await all([...clients.ended.map((kit) => checkEnded(world, kit)), checkData(world, 'honesty')]);
  await all([...[...clients.current.values()].map((kit) => checkAccess(world, kit)), checkHonesty(world)]);
}

/** No member rejects the kits that users have now. The cluster may be unavailable. */
export async function checkNotRejected(world: World, when: string): Promise<void> {
  const { clients, model, target, site } = world;
  const check = async (kit: Kit): Promise<void> => {
    const credentials = await credentialsOf(kit);
    if ((await etcdctl(site, credentials, ['get', '/app/'])).outcome !== 'rejected') return;
    const response = await etcdctl(site, credentials, ['get', '/app/']);
    if (response.outcome === 'rejected')
      throw new Violation('access', `${when}, ${kit.user} is ${describeResponse(response)}`);
  };
  await all([...clients.current.values()].filter(({ user }) => model.users[user] === target.users[user]).map(check));
}

/** What holds even while a command has failed or was interrupted. */
export const checkAfterFailure = (world: World): Promise<void> =>
  all([checkNotRejected(world, 'after a failed command'), ...world.clients.ended.map((kit) => checkEnded(world, kit))]);

/** Writes on new connections until the signal is aborted. Members may be unavailable meanwhile, but never reject the client. */
export async function checkContinuously(world: World, signal: AbortSignal): Promise<void> {
  for (let rejections = 0; ; ) {
    await delay(1_000, undefined, { signal }).catch(() => undefined);
    if (signal.aborted) return;
    const key = world.newKey();
    const response = await etcdctl(world.site, await credentialsOf(world.bystanderKit()), ['put', key, 'x']);
    if (response.outcome === 'allowed') world.written.add(key);
    rejections = response.outcome === 'rejected' || response.outcome === 'denied' ? rejections + 1 : 0;
    if (rejections === 3) throw new Violation('access', `during the step, a client is ${describeResponse(response)}`);
  }
}

/** What only some steps may change. */
export type Footprint = Readonly<Record<Scope, ReadonlyMap<string, string>>> & { readonly foreign: string };

export async function footprintOf(world: World): Promise<Footprint> {
  const { site, model } = world;
  const [version, settings] = [new Map<string, string>(), new Map<string, string>()];
  for (const [member, host] of Object.entries(model.members)) {
    const installation = await site.installation(member, host);
    if (installation === undefined) continue;
    version.set(member, installation.version);
    settings.set(member, installation.settings);
  }
  const rows = (await askAsRoot(world, 'honesty', ['member', 'list'])).map((line) => line.split(', '));
  const membership = new Map(rows.map(([id = '', , name = '']) => [name, id]));
  return { version, settings, membership, foreign: await site.foreignState() };
}

/** The variables whose lines differ between two environment files. */
function changedVariables(before: string, after: string): string[] {
  const [oldLines, newLines] = [before.split('\n'), after.split('\n')];
  const changed = [...oldLines, ...newLines].filter((line) => oldLines.includes(line) !== newLines.includes(line));
  return [...new Set(changed.map((line) => line.replace(/=.*/, '')))];
}

/** Ownership and scope. @returns all violations, so that an expected one hides no other */
export function footprintViolations(before: Footprint, after: Footprint, allowed: readonly Scope[]): Violation[] {
  const violations: Violation[] = [];
  if (before.foreign !== after.foreign)
    violations.push(
      new Violation('ownership', `files of others changed from\n${before.foreign}\nto\n${after.foreign}`),
    );
  for (const scope of ['membership', 'version', 'settings'] as const) {
    if (allowed.includes(scope)) continue;
    for (const [member, value] of after[scope]) {
      const old = before[scope].get(member) ?? value;
      if (value === old) continue;
      const details = scope === 'settings' ? `: ${changedVariables(old, value).join(', ')}` : '';
      violations.push(new Violation('scope', `the step changed the ${scope} of ${member}${details}`));
    }
  }
  return violations;
}
