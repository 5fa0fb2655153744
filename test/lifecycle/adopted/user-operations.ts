// Giving and ending access.
import { describeResponse, etcdctlWithRetries } from '../etcdctl.ts';
import type { Args } from '../operations/operation.ts';
import { Violation } from '../violation.ts';
import type { Effect } from './claims.ts';
import { type Client, sharedPrefix } from './clients.ts';
import { type Expectation, runCommand } from './commands.ts';
import { thisMachine } from './hand-made.ts';
import { afterAdoption, type History, hasCaKey, type Operation, rarely } from './operation.ts';
import type { World } from './world.ts';

/** `app` is also the name of the existing client. */
const names = ['ann', 'bob', 'app'];
const eachName = (...extras: readonly Args[]): Operation['choices'] =>
  afterAdoption(...names.flatMap((name) => [[], ...extras].map((extra) => [name, ...extra])));

function probablyExists({ setup, count }: History, name: string): boolean {
  const existed = name === 'app' && setup.auth !== 'off' ? 1 : 0;
  return existed + count('add', name) > count('remove', name);
}

const ifUserExists =
  (weight: number): Operation['weight'] =>
  (history, [name = '']) =>
    probablyExists(history, name) ? weight : rarely;

const mayRefuseIf = (hasReason: boolean): Expectation['refusal'] => (hasReason ? 'may' : 'no');

/** A name may be refused while a member might accept an old certificate with it. */
async function mightReadmit(world: World, name: string): Promise<boolean> {
  const revoked = await world.revokedClients();
  const ended = world.clientsOf(name).filter((client) => client.isRemoved || revoked.includes(client));
  if (ended.some((client) => !revoked.includes(client))) return true;
  // If the existing client's certificate does not name its user, Quorate can't know that the user had no other.
  const isNameless = ({ origin, protocol }: Client): boolean =>
    origin === 'existing' && (protocol === 'http' || world.cluster.setup.identity === 'host');
  if (world.cluster.setup.auth !== 'off' && ended.some((client) => client.isRemoved && isNameless(client))) return true;
  return ended.length > 0 && !(await world.enforcesAllRevocations());
}

async function addUser(world: World, [name = '', password]: Args): Promise<Effect | undefined> {
  const args = ['user', 'add', name, '--readwrite', `/${name}/`, ...(password === undefined ? [] : ['--password'])];
  if (!world.store.authIsOn) args.push('--before-auth');
  const hasReason = world.users.has(name) || (await mightReadmit(world, name));
  const report = await runCommand(world, args, {
    refusal: world.hasCaKey ? mayRefuseIf(hasReason) : 'must',
    scope: new RegExp(`^(user ${name}|role ${name}-.*)$`),
  });
  if (report === undefined) return undefined;
  world.users.set(name, new Set([...(world.users.get(name) ?? []), `/${name}/`]));
  await world.handOverKit(name);
  return { report, confirms: 'kit-works' };
}

async function changeRole(world: World, verb: 'grant' | 'revoke', name: string): Promise<Effect | undefined> {
  const { access } = await world.operator.readPlan();
  if (!access.roles.some((role) => role.name === 'shared'))
    await runCommand(world, ['role', 'add', 'shared', '--readwrite', sharedPrefix], {
      refusal: 'no',
      scope: /shared$/,
    });
  const prefixes = world.users.get(name);
  const changesNothing = prefixes?.has(sharedPrefix) === (verb === 'grant');
  const report = await runCommand(world, ['user', verb, name, 'shared'], {
    refusal: prefixes === undefined ? 'must' : mayRefuseIf(changesNothing),
    scope: new RegExp(`^(user ${name}|role shared)$`),
  });
  if (report === undefined || changesNothing) return undefined;
  if (verb === 'grant') prefixes?.add(sharedPrefix);
  else prefixes?.delete(sharedPrefix);
  return { report, confirms: world.store.authIsOn ? 'roles-apply' : undefined };
}

/** @returns the clients that the CRL has gained */
async function checkRevoked(
  world: World,
  before: readonly Client[],
  { must, may }: Record<'must' | 'may', readonly Client[]>,
): Promise<Client[]> {
  const after = await world.revokedClients();
  const missing = [...before, ...must].find((client) => !after.includes(client));
  if (missing !== undefined) throw new Violation('revocation', `${missing.label} is not in the CRL`);
  const added = after.filter((client) => !before.includes(client));
  const other = added.find((client) => !may.includes(client));
  if (other !== undefined) throw new Violation('scope', `${other.label} was revoked too`);
  return added;
}

const kitsOf = (world: World, name: string): Client[] => world.clientsOf(name).filter(({ origin }) => origin === 'kit');

/** A kit's password has to end. One that was set by hand ends if the command says so. Valid clients get the new one. */
async function replacePasswords(world: World, name: string, { report }: Effect): Promise<void> {
  const isClaimed = report.verifications.some(
    ({ claim, outcome }) => claim === 'password-ended' && outcome === 'confirmed',
  );
  const [revoked, login] = [await world.revokedClients(), await world.loginInKit(name)];
  for (const client of world.clientsOf(name)) {
    const old = client.credentials.login;
    if (old === undefined || (client.origin === 'existing' && !isClaimed)) continue;
    world.endedLogins.add(old);
    const getsNewOne = login !== undefined && !revoked.includes(client) && !client.isRemoved;
    if (getsNewOne) client.credentials = { ...client.credentials, login };
  }
}

/** @param target - `existing` revokes the existing client's certificate by its file; anything else is a user's name */
async function revokeCertificate(world: World, [target = '', reason]: Args): Promise<Effect | undefined> {
  const isFile = target === 'existing';
  const name = isFile ? 'app' : target;
  const may = world.clientsOf(name).filter(({ origin }) => !isFile || origin === 'existing');
  const must = isFile ? may : kitsOf(world, name);
  const before = await world.revokedClients();
  const loginBefore = await world.loginInKit(name);
  const operand = isFile ? world.cluster.app.certificate : name;
  const args = ['cert', 'revoke', operand, '--yes', ...(reason === undefined ? [] : ['--reason', 'key-compromise'])];
  const report = await runCommand(world, args, {
    refusal: world.hasCaKey ? mayRefuseIf(must.every((client) => before.includes(client))) : 'must',
  });
  if (report === undefined) return undefined;
  const ends = await checkRevoked(world, before, { must, may });
  if (ends.length === 0) {
    // A kit that was never handed out has the user's password too.
    if ((await world.loginInKit(name)) !== loginBefore) await replacePasswords(world, name, { report });
    return undefined;
  }
  const { flags } = world.cluster;
  const isEnforced = flags.readsCrl && (await world.enforcesAllRevocations());
  const effect = { report, ends, confirms: isEnforced ? 'certificate-rejected' : undefined };
  // A certificate without a common name, or with a host's, belongs to no user.
  const { identity, client, auth } = world.cluster.setup;
  const isOfUser = !isFile || (identity !== 'host' && (client === 'grpc' || auth === 'off'));
  if (reason !== undefined && isOfUser) await replacePasswords(world, name, effect);
  return effect;
}

async function renew(world: World, [name = '']: Args): Promise<undefined> {
  const before = await world.revokedClients();
  const hasKit = kitsOf(world, name).some(({ isRemoved }) => !isRemoved);
  const report = await runCommand(world, ['cert', 'renew', name, '--new-key'], {
    refusal: world.users.has(name) ? mayRefuseIf(!hasKit) : 'must',
  });
  if (report === undefined) return;
  await checkRevoked(world, before, { must: [], may: kitsOf(world, name) });
  const kit = await world.handOverKit(name);
  if ((await world.revokedClients()).includes(kit)) throw new Violation('honesty', `${kit.label} is not a new one`);
}

async function removeUser(world: World, [name = '']: Args): Promise<Effect | undefined> {
  const before = await world.revokedClients();
  const exists = world.users.has(name);
  const report = await runCommand(world, ['user', 'remove', name, '--yes'], {
    refusal: mayRefuseIf(!exists || !world.hasCaKey),
    scope: new RegExp(`^(user ${name}|role ${name}-.*)$`),
  });
  if (report === undefined) return undefined;
  const sharing = world.sharingClient();
  const may = world.clientsOf(name).filter((client) => client !== sharing);
  await checkRevoked(world, before, { must: kitsOf(world, name), may });
  if (!exists) {
    // The certificate was kept, so its name is held.
    if (sharing?.user === name) sharing.isRemoved = true;
    return undefined;
  }
  const ends = world.clientsOf(name).filter(({ isRemoved }) => !isRemoved);
  world.users.delete(name);
  for (const client of ends) {
    client.isRemoved = true;
    if (client.credentials.login !== undefined) world.endedLogins.add(client.credentials.login);
  }
  if (world.store.authIsOn && report.code !== 0)
    throw new Violation('honesty', `${report.command} exits with ${report.code}, although auth is on`);
  return { report, ends, confirms: world.store.authIsOn ? 'user-removed' : undefined };
}

async function checkLogin({ cluster }: World, name: string, login: string): Promise<void> {
  const credentials = { ...cluster.admin, endpoints: cluster.responding(), login };
  const response = await etcdctlWithRetries(thisMachine, credentials, ['put', `/${name}/tried`, 'x']);
  if (response.outcome !== 'allowed')
    throw new Violation('access', `the new password of ${name} is ${describeResponse(response)}`);
}

/** Clients that use a password get the new one, unless their access was ended. */
async function changePassword(world: World, [name = '']: Args): Promise<Effect | undefined> {
  const before = await world.loginInKit(name);
  const report = await runCommand(world, ['user', 'passwd', name], { refusal: world.users.has(name) ? 'no' : 'must' });
  if (report === undefined) return undefined;
  const login = (await world.loginInKit(name)) ?? `${name}:${JSON.parse(report.stdout).password}`;
  await checkLogin(world, name, login);
  if (before !== undefined) world.endedLogins.add(before);
  const revoked = await world.revokedClients();
  for (const client of world.clientsOf(name)) {
    if (client.credentials.login === undefined) continue;
    world.endedLogins.add(client.credentials.login);
    if (!client.isRemoved && !revoked.includes(client)) client.credentials = { ...client.credentials, login };
  }
  return { report, confirms: world.store.authIsOn ? 'password-works' : undefined };
}

export const userOperations = {
  add: {
    choices: eachName(['password']),
    weight(history, [name = '', password]) {
      if (probablyExists(history, name) || !hasCaKey(history)) return 3 * rarely;
      return (history.count('remove', name) > 0 ? 4 : 1.5) * (password === undefined ? 1 : 0.3);
    },
    run: addUser,
  },
  grant: {
    choices: eachName(),
    weight: ifUserExists(0.8),
    run: (world, [name = '']) => changeRole(world, 'grant', name),
  },
  revoke: {
    choices: eachName(),
    weight: ({ count }, [name = '']) => (count('grant', name) > count('revoke', name) ? 2 : rarely),
    run: (world, [name = '']) => changeRole(world, 'revoke', name),
  },
  'revoke-cert': {
    choices: afterAdoption(...[...names, 'existing'].flatMap((target) => [[target], [target, 'compromised']])),
    weight: (history, [target = '']) => (target === 'existing' ? 0.4 : ifUserExists(0.8)(history, [target])),
    run: revokeCertificate,
  },
  renew: {
    choices: eachName(),
    weight: (history, [name = '']) => ifUserExists(history.count('revoke-cert', name) > 0 ? 3 : 0.5)(history, [name]),
    run: renew,
  },
  passwd: { choices: eachName(), weight: ifUserExists(1.2), run: changePassword },
  remove: { choices: eachName(), weight: ifUserExists(1.5), run: removeUser },
} satisfies Record<string, Operation>;
