// What holds after every step.
import { etcdctlWithRetries } from '../etcdctl.ts';
import { lastLines } from '../operator.ts';
import { Violation } from '../violation.ts';
import { type Client, prefixesOf } from './clients.ts';
import { withoutHang } from './commands.ts';
import { thisMachine } from './hand-made.ts';
import { describeObservation, type Observation } from './observation.ts';
import type { World } from './world.ts';

/** What the client can write to unless its certificate is revoked. */
function promisedPrefixes({ store, users, cluster }: World, client: Client): string[] {
  if (!store.authIsOn) return prefixesOf(client);
  const { origin, protocol, credentials, isRemoved, user } = client;
  const signsInByName = protocol === 'grpc' && cluster.flags.certificates === 'required';
  // A kit has to work on every cluster.
  const signsIn = origin === 'kit' || credentials.login !== undefined || signsInByName;
  if (isRemoved || !signsIn) return [];
  return prefixesOf(client).filter((prefix) => users.get(user)?.has(prefix));
}

function checkAccess(world: World, observation: Observation): void {
  const { client, prefixes, isRevoked } = observation;
  const promised = promisedPrefixes(world, client);
  const found = describeObservation(observation);
  if (prefixes.some((prefix) => !promised.includes(prefix)))
    throw client.isRemoved
      ? new Violation('revocation', `${found}, although its user was removed`)
      : new Violation('scope', `${found}, which is more than it was given`);
  const isEnded = isRevoked || client.isRemoved || client.user === 'retired';
  if (!isEnded && prefixes.length < promised.length)
    throw new Violation('access', `${found}, but should have ${promised.join(' and ')}`);
}

/**
 * @param isByHand - the administrator may disable auth, or make common names count; no command may readmit a
 * certificate
 */
function checkNotRegained(now: Observation, earlier: readonly Observation[], isByHand: boolean): void {
  const before = earlier.find(({ client, member }) => client === now.client && member.name === now.member.name);
  if (before === undefined) return;
  if (!before.connects && now.connects)
    throw new Violation('revocation', `${describeObservation(now)}, where it was rejected before`);
  if (!isByHand && before.isRevoked && before.prefixes.length === 0 && now.prefixes.length > 0)
    throw new Violation('revocation', `${describeObservation(now)}, although it was revoked and had no access`);
}

async function checkEndedLogins({ cluster, store, endedLogins }: World): Promise<void> {
  if (!store.authIsOn) return;
  for (const login of endedLogins) {
    const credentials = { ...cluster.admin, endpoints: cluster.responding(), login };
    const { stderr } = await etcdctlWithRetries(thisMachine, credentials, ['get', '/app/seed']);
    if (!stderr.includes('authentication failed'))
      throw new Violation('revocation', `an ended password of ${login.split(':')[0]} still signs in`);
  }
}

function checkUsers({ store, users }: World): void {
  const found = Object.keys(store.users).filter((name) => name !== 'root');
  const [actual, expected] = [found.toSorted().join(', '), [...users.keys()].toSorted().join(', ')];
  if (actual !== expected) throw new Violation('honesty', `the store has the users [${actual}], not [${expected}]`);
}

interface Status {
  readonly healthy: boolean;
  readonly members: readonly { readonly name: string; readonly state: string }[];
  readonly findings: readonly { readonly code: string }[];
}

async function checkStatus(world: World, observations: readonly Observation[]): Promise<void> {
  const output = await withoutHang('quorate status', world.operator.report('status'));
  if (output.stdout === '') throw new Violation('honesty', `status has no result: ${lastLines(output)}`);
  const { healthy, members, findings }: Status = JSON.parse(output.stdout);
  const wrong = (what: string): Violation => {
    world.operator.transcript.push(`$ quorate status --json\n${output.stdout}${output.stderr}`);
    return new Violation('honesty', `status ${what}`);
  };
  const hasLostAuth = world.hasUndoneAuth && !world.store.authIsOn;
  if (hasLostAuth && healthy) throw wrong('calls the cluster healthy, although its auth was disabled');
  if (world.silent().length === 0 && !hasLostAuth && !healthy) throw wrong('calls the cluster unhealthy');
  const serving = members.filter(({ state }) => state === 'leader' || state === 'follower').map(({ name }) => name);
  const responding = world.responding().map(({ name }) => name);
  if (serving.toSorted().join() !== responding.join())
    throw wrong(`shows [${serving}] as running, not [${responding}]`);
  const isReported = findings.some(({ code }) => code === 'revocation-not-enforced');
  const failed = observations.find(({ revocationFails }) => revocationFails);
  if (failed !== undefined && !isReported) throw wrong(`reports no revocation, but ${describeObservation(failed)}`);
  if (isReported && (await world.enforcesAllRevocations())) throw wrong('reports a revocation that is enforced');
}

export async function checkState(
  world: World,
  observations: readonly Observation[],
  earlier: readonly Observation[],
  isByHand: boolean,
): Promise<void> {
  for (const observation of observations) {
    checkAccess(world, observation);
    checkNotRegained(observation, earlier, isByHand);
  }
  checkUsers(world);
  await checkEndedLogins(world);
  if (world.isAdopted) await checkStatus(world, observations);
}
