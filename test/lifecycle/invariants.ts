// The invariants of docs/reference/guarantees.md, checked with etcdctl. Hints are checked by operator.ts, which follows
// them.
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Outcome } from '../support/etcdctl.ts';
import { type Clients, credentialsOf, type EndedKit, type Kit } from './clients.ts';
import { checkConvergence } from './convergence.ts';
import { type Credentials, describeResponse, etcdctl, etcdctlWithRetries } from './etcdctl.ts';
import { mayWrite } from './model.ts';
import { checkReports } from './reports.ts';
import { allChecks, type Invariant, Violation } from './violation.ts';
import type { World } from './world.ts';

/** Every member that should be serving has every acknowledged write. */
async function checkData(world: World, unavailable: Invariant): Promise<void> {
  const acknowledged = [...world.written];
  const check = async (member: [string, number]): Promise<void> => {
    const keys = await world.keysOf(member[0], unavailable);
    const lost = acknowledged.filter((key) => !keys.has(key));
    if (lost.length > 0) throw new Violation('data', `${member[0]} lacks ${lost.length} acknowledged writes`);
  };
  await allChecks(world.servingMembers().map(check));
}

export const checkRestart = (world: World): Promise<void> => checkData(world, 'restart');

/** The store has no key that was written after the snapshot. */
async function checkRestored(world: World): Promise<void> {
  const keys = await world.askAsRoot('honesty', ['get', '--prefix', '--keys-only', '/app/key-']);
  const later = keys.find((key) => Number(/\d+$/.exec(key)) > world.lastKeyOfSnapshot);
  if (later !== undefined)
    throw new Violation('honesty', `${later} was written after the snapshot, and is still there`);
}

/** Each running member rejects a request of this size, or none does. */
export async function checkRequestLimit(world: World, size: number, isAllowed: boolean): Promise<void> {
  for (const member of world.servingMembers()) {
    const credentials = await world.rootCredentials([member]);
    const put = () => etcdctl(world.site, credentials, ['put', '/large', 'x'.repeat(size)], 10);
    await world.askAsRoot('honesty', ['get', '/large', '--keys-only'], [member]);
    const { stderr } = await put();
    if (stderr.includes('request is too large') === isAllowed)
      throw new Violation('honesty', `${member[0]} does not run with the new setting`);
  }
  if (isAllowed) await world.askAsRoot('honesty', ['del', '/large']);
}

/** The user has exactly the permissions of their role. */
async function checkAccess(world: World, kit: Kit): Promise<void> {
  const { role = 'reader' } = world.model.users[kit.user] ?? {};
  const credentials = await world.credentials(kit);
  const expect = async (expected: Outcome, ...request: readonly string[]): Promise<void> => {
    const response = await etcdctlWithRetries(world.site, credentials, request);
    if (response.outcome === expected) return;
    const what = `${kit.user}, with the role ${role}: ${request[0]} is ${describeResponse(response)}`;
    throw new Violation(response.outcome === 'allowed' ? 'revocation' : 'access', what, kit.user);
  };
  const key = world.newKey();
  if (!mayWrite(world.model, role))
    return allChecks([expect('allowed', 'get', key), expect('denied', 'put', key, 'x')]);
  await allChecks([
    expect('allowed', 'put', key, 'x'),
    expect(role === 'root' ? 'allowed' : 'denied', 'get', '/other'),
  ]);
  world.written.add(key);
}

/**
 * The certificates that the holder of an ended kit can get for its key: its own, a renewed one, and the public one in
 * DIR.
 */
async function* certificatesFor(world: World, kit: EndedKit, own: Credentials): AsyncGenerator<string> {
  // Before the renewal, which makes the portal check an SSO user.
  yield own.certificate;
  if (kit.endedWith === 'ca') return;
  if (kit.invited) {
    if ((await world.portal.runRenewalScript(kit)).code === 0) yield own.certificate;
    return;
  }
  const inDir = join(world.operator.dir, 'users', kit.user, `${kit.user}.crt`);
  const pem = await readFile(inDir, 'utf8').catch(() => undefined);
  if (pem === undefined || pem === (await readFile(own.certificate, 'utf8'))) return;
  const fits = new X509Certificate(pem).checkPrivateKey(createPrivateKey(await readFile(own.key)));
  if (fits) yield inDir;
}

async function readWithEndedKit({ site }: World, credentials: Credentials, mayBeDown: boolean) {
  const request = ['get', '/app/'];
  const response = await etcdctl(site, credentials, request, 1);
  if (response.outcome !== 'unavailable') return response;
  return mayBeDown ? etcdctl(site, credentials, request, 4) : etcdctlWithRetries(site, credentials, request);
}

/**
 * Members deny or reject a kit whose access has ended. Its holder knows the present endpoints and CA.
 * A failed command may leave the cluster down: the proof is then left to the check at the end of the step.
 */
async function checkEnded(world: World, kit: EndedKit, { mayBeDown = false } = {}): Promise<void> {
  const { ca, endpoints } = await world.rootCredentials();
  const own = await credentialsOf(kit);
  for await (const certificate of certificatesFor(world, kit, own)) {
    const credentials = { ca, endpoints, certificate, key: own.key };
    const response = await readWithEndedKit(world, credentials, mayBeDown);
    if (response.outcome === 'unavailable' && !mayBeDown)
      throw new Violation('honesty', `a former kit of ${kit.user} is not refused, but ${describeResponse(response)}`);
    if (response.outcome !== 'allowed') continue;
    const why = kit.endedWith === 'ca' ? 'its CA was replaced' : 'the user was removed or revoked';
    const what = `a kit of ${kit.invited ? 'the invited ' : ''}${kit.user} works, although ${why}`;
    throw new Violation('revocation', what, kit.user);
  }
}

/** A password works with any valid certificate, until its user is removed or their kit has leaked. */
async function checkPassword(world: World, { user, password, hasEnded }: Clients['passwords'][number]): Promise<void> {
  // A revoked user gets no new kit, and so does not learn of a new password.
  if (!hasEnded && world.model.users[user]?.revoked) return;
  const credentials = { ...(await world.rootCredentials()), login: `${user}:${password}` };
  const response = await etcdctlWithRetries(world.site, credentials, ['get', '/app/']);
  if (response.outcome === (hasEnded ? 'denied' : 'allowed')) return;
  const what = `${hasEnded ? 'a former' : 'the'} password of ${user} is ${describeResponse(response)}`;
  throw new Violation(hasEnded ? 'revocation' : 'access', what, user);
}

/** Data, access, revocation, honest results and convergence. */
export async function checkState(world: World): Promise<void> {
  const { clients } = world;
  if (world.isRestoring) await checkRestored(world);
  world.isRestoring = false;
  // First: a revocation has to be in force when its command has exited.
  await allChecks([
    ...clients.ended.map((kit) => checkEnded(world, kit)),
    ...clients.passwords.map((each) => checkPassword(world, each)),
    checkData(world, 'honesty'),
  ]);
  await allChecks([
    ...[...clients.current.values()].map((kit) => checkAccess(world, kit)),
    checkReports(world),
    checkConvergence(world),
  ]);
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
  await allChecks(
    [...clients.current.values()].filter(({ user }) => model.users[user] === target.users[user]).map(check),
  );
}

/** What holds even while a command has failed or was interrupted. */
export const checkAfterFailure = (world: World): Promise<void> =>
  allChecks([
    checkNotRejected(world, 'after a failed command'),
    ...world.clients.ended.map((kit) => checkEnded(world, kit, { mayBeDown: true })),
  ]);

/** Each takes three seconds. Together they allow for an election or a member's restart on a busy machine. */
const maxUnansweredWrites = 8;

/**
 * Writes on new connections until the signal is aborted. Members never reject the client, and are only briefly
 * unavailable.
 */
export async function checkContinuously(world: World, signal: AbortSignal): Promise<void> {
  for (let [rejections, failures] = [0, 0]; ;) {
    await delay(1_000, undefined, { signal }).catch(() => undefined);
    if (signal.aborted) return;
    const key = world.newKey();
    const response = await etcdctl(world.site, await world.credentials(world.bystanderKit()), ['put', key, 'x']);
    if (response.outcome === 'allowed') world.written.add(key);
    failures = response.outcome === 'allowed' ? 0 : failures + 1;
    rejections = response.outcome === 'rejected' || response.outcome === 'denied' ? rejections + 1 : 0;
    if (rejections === 3 || failures === maxUnansweredWrites)
      throw new Violation('access', `during the step, ${failures} writes in a row fail: ${describeResponse(response)}`);
  }
}
