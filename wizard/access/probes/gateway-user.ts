// etcd's HTTP gateway connects to its member with the member's server certificate, or with that of --client-cert-file. It
// runs a request that has neither a token nor an Accept header as the user named in that certificate (AuthInfoFromTLS in
// etcd's server/auth/store.go). The gateway admits only certificates without a common name, so none may exist while that
// user has a role. Quorate's members use the server certificate. For adopted ones, only a request shows the user.

import { join } from 'node:path';
import { ClusterError } from '#cluster';
import {
  authorityState,
  generateKey,
  keyToPem,
  listFolder,
  parseCertificate,
  pathExists,
  readText,
  readTextIfPresent,
} from '#pki';
import { isAdopted } from '../../dir/adoption.ts';
import { withDirAuthority, withDirLedger, withDirLedgers } from '../../dir/authority.ts';
import { issuedFolder, kitFiles, kitFolder, pkiFolder } from '../../dir/layout.ts';
import { readUnconfirmedRevocations } from '../../dir/unconfirmed-revocations.ts';
import { tlsHandshake } from '../../members/client/handshake.ts';
import type { Workspace } from '../../members/workspace.ts';
import { isGatewayUser } from '../../plan/applications.ts';
import { kitUsersOf, type Member, rootUserAndRole, usersOf } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';
import type { NextStep } from '../../util/errors/hints.ts';
import { formatNames, quoteIfNeeded } from '../../util/format.ts';
import { postToGateway } from './gateway-request.ts';
import { maxProbes, type Probe, type ProbedMember, probeMembers } from './members.ts';
import { readRolesAt } from './users.ts';
import {
  confirmed,
  isRefuted,
  membersOf,
  type Outcome,
  refuted,
  summarizeVerifications,
  unverified,
  type Verification,
} from './verification.ts';

interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

/** The common name of the member's server certificate; undefined if it does not respond. */
async function readGatewayUser({ host, clientPort }: Member, signal: AbortSignal): Promise<string | undefined> {
  const [leaf] = (await tlsHandshake({ endpoint: { host, port: clientPort }, signal })).chain;
  return leaf && parseCertificate(leaf.toString(), host).commonName;
}

/** A member that is down may present any known certificate for its address. */
async function listGatewayUsers({ plan, dir, signal, now }: Workspace): Promise<ReadonlySet<string>> {
  const names = await mapConcurrent(plan.members, async (member) => {
    const presented = await readGatewayUser(member, signal);
    if (presented !== undefined) return [presented];
    const valid = await withDirLedger({ dir }, (ledger) => [...ledger.select({ now: now(), states: ['issued'] })]);
    return valid.filter((entry) => entry.names.includes(member.host)).map(({ subject }) => subject);
  });
  return new Set(names.flat().filter((name) => name !== ''));
}

const isAffected = async ({ plan, dir }: Workspace): Promise<boolean> =>
  plan.cluster.engine === 'etcd' && (await authorityState(join(dir, pkiFolder))).state === 'whole';

/** The serial numbers of the certificates without a common name that a member may still admit. */
async function listNamelessSerials(workspace: Workspace): Promise<readonly string[]> {
  const { dir, dirState, now } = workspace;
  if (!(await isAffected(workspace))) return [];
  const valid = await withDirLedgers({ dir }, (ledgers) =>
    ledgers.flatMap((ledger) => [...ledger.select({ now: now(), subject: '', states: ['issued'] })]),
  );
  const all = [...valid, ...(await readUnconfirmedRevocations(dirState, now()))];
  return all.filter(({ subject }) => subject === '').map(({ serial }) => serial);
}

const explain = (user: string): string =>
  `etcd's HTTP gateway gives every certificate without a common name the permissions of the user ${quoteIfNeeded(user)}, without a password, because it signs in with a certificate of the members`;

const separateKitStep: NextStep = {
  text: "give the clients that share the members' certificate a kit of their own",
  command: ['user', 'add', 'NAME', '--role', 'ROLE'],
};

const ownCertificateStep: NextStep = {
  text: 'restart the members with a --client-cert-file whose common name is no user',
};

export const gatewayUserRemedy = (user: string): readonly NextStep[] =>
  user === rootUserAndRole
    ? [ownCertificateStep]
    : [separateKitStep, { text: 'then', command: ['user', 'remove', user] }];

async function hasRole(workspace: Workspace, user: string): Promise<boolean> {
  if (usersOf(workspace.plan).some(({ name, roles }) => name === user && roles.length > 0)) return true;
  const results = await probeMembers(workspace, [
    {
      statement: { claim: 'gateway-needs-password', subject: user },
      run: async (at) =>
        ((await readRolesAt(at, user)) ?? []).length === 0 ? confirmed : refuted('it has a role', []),
    },
  ]);
  return results.some(isRefuted);
}

/** The members that Quorate runs are left out, because their gateways use the server certificate. */
async function findUnverified(
  { dirState, runtime }: Workspace,
  results: readonly Verification[],
): Promise<Verification[]> {
  const foreign = await runtime.driver.foreignMembers(dirState);
  return results.filter(({ outcome, member = '' }) => outcome === 'unverified' && foreign.includes(member));
}

function unverifiedGatewaysError({ runtime }: Workspace, unknown: readonly Verification[]): WizardError {
  const reasons = summarizeVerifications(unknown).map(({ text }) => text);
  const silent = membersOf(unknown);
  const gone = 'if a member is gone for good, remove it with etcdctl,';
  return new WizardError('not-running', `can't issue a certificate for the gateway: ${reasons.join('; ')}`, {
    hint: [
      {
        text: `run the same command again once ${formatNames(silent)} ${silent.length === 1 ? 'responds' : 'respond'}`,
      },
      runtime.layout.hasMemberFiles
        ? { text: `${gone} delete its entry from the plan, and run`, command: ['apply'] }
        : { text: `${gone} and update the plan`, command: ['adopt'] },
    ],
  });
}

/**
 * Asks the gateway of each adopted member that has auth enabled. Undefined if none lends the permissions of a user.
 * @throws {@link WizardError} `not-running` if that is unknown for a member.
 */
async function testGateways(workspace: Workspace): Promise<string | undefined> {
  const { plan, dirState, now } = workspace;
  if (!(await isAdopted(dirState))) return undefined;
  let pair: Promise<KeyPair> | undefined;
  const createPair = async (): Promise<KeyPair> => {
    const key = await generateKey(plan.pki.keyType);
    const cert = await withDirAuthority(workspace, pkiFolder, (authority) => authority.signGatewayProbe(key, now()));
    return { cert, key: keyToPem(key) };
  };
  let user: string | undefined;
  const run = async (at: ProbedMember): Promise<Outcome> => {
    if (!(await at.root.auth.status(at.call)).enabled) return confirmed;
    pair ??= createPair();
    user = (await findBorrowedUser(at, await pair)) ?? user;
    return confirmed;
  };
  const statement = { claim: 'gateway-needs-password', subject: plan.cluster.name } as const;
  const unknown = await findUnverified(workspace, await probeMembers(workspace, [{ statement, run }]));
  // A probe hides an error of the CA, which must not let the change pass.
  await pair;
  if (user === undefined && unknown.length > 0) throw unverifiedGatewaysError(workspace, unknown);
  return user;
}

/**
 * Call it before a certificate without a common name is issued.
 * @throws {@link WizardError} `answer-refused`, or `not-running` if an adopted member does not respond.
 */
export async function checkNamelessCertificate(workspace: Workspace): Promise<void> {
  if (!(await isAffected(workspace))) return;
  const refuse = (user: string): WizardError =>
    new WizardError('answer-refused', `can't issue a certificate for the gateway: ${explain(user)}`, {
      hint: gatewayUserRemedy(user),
    });
  for (const user of await listGatewayUsers(workspace)) if (await hasRole(workspace, user)) throw refuse(user);
  const borrowed = await testGateways(workspace);
  if (borrowed !== undefined) throw refuse(borrowed);
}

/** The users whose certificate for the gateway is issued once auth is enabled. */
async function listWaitingGatewayUsers(workspace: Workspace): Promise<readonly string[]> {
  const { plan, dir, dirState } = workspace;
  const users = kitUsersOf(plan).filter(isGatewayUser);
  if (users.length === 0 || !(await isAdopted(dirState)) || !(await isAffected(workspace))) return [];
  const waiting = await mapConcurrent(users, async ({ name }) =>
    (await pathExists(join(dir, kitFiles(name).certificate))) ? [] : name,
  );
  return waiting.flat();
}

/**
 * The user among `names` as whom the gateway of an adopted member signs in. A request can show only an existing user.
 * A member that does not respond is reported, but does not block every grant.
 */
async function findOwnName(workspace: Workspace, names: readonly string[]): Promise<string | undefined> {
  const pairs = (await isAdopted(workspace.dirState)) ? await readNamelessKeyPairs(workspace) : [];
  if (pairs.length === 0) return undefined;
  let user: string | undefined;
  const run = async (at: ProbedMember): Promise<Outcome> => {
    for (const pair of pairs) {
      if ((await tryAdminRequest(at, pair)) !== 'denied') continue;
      user = (await findServedName(at, pair, names)) ?? user;
      break;
    }
    return confirmed;
  };
  const statement = { claim: 'gateway-needs-password', subject: names.join() } as const;
  const unknown = await findUnverified(workspace, await probeMembers(workspace, [{ statement, run }]));
  for (const { text } of summarizeVerifications(unknown)) workspace.report.warnOnce(text);
  return user;
}

/**
 * Call it before these users get a role.
 * @throws {@link WizardError} `answer-refused`
 */
export async function checkGatewayUsers(workspace: Workspace, names: readonly string[]): Promise<void> {
  if (names.length === 0) return;
  const [serials, [waiting]] = await Promise.all([listNamelessSerials(workspace), listWaitingGatewayUsers(workspace)]);
  if (serials.length === 0 && waiting === undefined) return;
  const presented = await listGatewayUsers(workspace);
  const user = names.find((name) => presented.has(name)) ?? (await findOwnName(workspace, names));
  if (user === undefined) return;
  const otherWay: NextStep =
    waiting === undefined
      ? { text: 'or revoke those certificates', command: ['cert', 'revoke', ...serials] }
      : { text: 'or remove the user of the gateway', command: ['user', 'remove', waiting] };
  throw new WizardError('answer-refused', `${quoteIfNeeded(user)} can't have a role: ${explain(user)}`, {
    hint: [separateKitStep, otherWay],
  });
}

/** Undefined unless the user in the member's certificate has a role. */
async function findPrivilegedUser(at: ProbedMember): Promise<string | undefined> {
  const user = await readGatewayUser(at.member, at.call.signal);
  if (user === undefined) throw new ClusterError('connection-failed', 'it has presented no certificate');
  return user && ((await readRolesAt(at, user)) ?? []).length > 0 ? user : undefined;
}

/** `allowed`: the gateway has the role root. `denied`: it is another existing user. Undefined: it is no user. */
async function tryAdminRequest(at: ProbedMember, candidate: KeyPair): Promise<'allowed' | 'denied' | undefined> {
  const page = await postToGateway(at, candidate, 'auth/user/list', {});
  if (page?.status === 200) return 'allowed';
  return page?.body.includes('permission denied') ? 'denied' : undefined;
}

/** etcd shows a user's roles only to that user and to root. */
async function findServedName(at: ProbedMember, candidate: KeyPair, names: readonly string[]) {
  for (const name of names)
    if ((await postToGateway(at, candidate, 'auth/user/get', { name }))?.status === 200) return name;
  return undefined;
}

/**
 * The user whose permissions the gateway gives this certificate without a password. Auth has to be enabled. Requests
 * can't tell apart users with the role root, so such a user is reported as root, unless the server certificate has the name.
 * @throws {@link ClusterError} if the gateway does not respond.
 */
export async function findBorrowedUser(at: ProbedMember, candidate: KeyPair): Promise<string | undefined> {
  const outcome = await tryAdminRequest(at, candidate);
  if (outcome === undefined) return undefined;
  const presented = (await readGatewayUser(at.member, at.call.signal)) ?? '';
  const rolesOf = async (user = ''): Promise<readonly string[]> => (user && (await readRolesAt(at, user))) || [];
  if (outcome === 'allowed') return (await rolesOf(presented)).includes(rootUserAndRole) ? presented : rootUserAndRole;
  const user = await findServedName(at, candidate, [presented, ...(await at.root.auth.userList(at.call))]);
  return (await rolesOf(user)).length > 0 ? user : undefined;
}

/** Those in kits, those of `cert issue`, and the stand-ins for revoked ones. */
async function readNamelessKeyPairs({ plan, dir, dirState, now }: Workspace): Promise<readonly KeyPair[]> {
  const kits = plan.access.users.filter(isGatewayUser).map(({ name }) => kitFolder(name));
  const standIns = (await readUnconfirmedRevocations(dirState, now())).filter(({ subject }) => subject === '');
  const pairs: KeyPair[] = standIns.map(({ cert, key }) => ({ cert, key }));
  for (const folder of [...kits, issuedFolder('proxy-client')].map((path) => join(dir, path)))
    for (const file of (await listFolder(folder)).filter((name) => name.endsWith('.key'))) {
      const cert = await readTextIfPresent(join(folder, file.replace(/key$/, 'crt')));
      if (cert !== undefined && parseCertificate(cert, file).commonName === '')
        pairs.push({ cert, key: await readText(join(folder, file)) });
    }
  return pairs.slice(0, maxProbes);
}

/** Tests for that state, however it came about. Returns nothing for a member that is known to be safe. */
export async function verifyGatewayNeedsPassword(workspace: Workspace): Promise<readonly Verification[]> {
  if ((await listNamelessSerials(workspace)).length === 0) return [];
  const probe: Probe = {
    statement: { claim: 'gateway-needs-password', subject: workspace.plan.cluster.name },
    async run(at) {
      const presented = await findPrivilegedUser(at);
      const isSuspect = presented !== undefined || (await isAdopted(workspace.dirState));
      if (!isSuspect || !(await at.root.auth.status(at.call)).enabled) return confirmed;
      for (const pair of await readNamelessKeyPairs(workspace)) {
        const user = await findBorrowedUser(at, pair);
        if (user !== undefined) return refuted(explain(user), gatewayUserRemedy(user));
      }
      return presented === undefined
        ? confirmed
        : unverified(`DIR has no certificate that it admits, but ${explain(presented)}`);
    },
  };
  return (await probeMembers(workspace, [probe])).filter(({ outcome }) => outcome !== 'confirmed');
}
