// etcd's HTTP gateway connects to its member with the member's server certificate. It runs a request that has neither a
// token nor an Accept header as the user named in that certificate (AuthInfoFromTLS in etcd's server/auth/store.go).
// The gateway admits only certificates without a common name, so none may exist while that user has a role.

import { join } from 'node:path';
import { withTimeout } from '#cluster';
import { authorityState, listFolder, parseCertificate, pathExists, readText, readTextIfPresent } from '#pki';
import { isAdopted } from '../../dir/adoption.js';
import { withDirLedger, withDirLedgers } from '../../dir/authority.js';
import { issuedFolder, kitFiles, kitFolder, pkiFolder } from '../../dir/layout.js';
import { readUnconfirmedRevocations } from '../../dir/unconfirmed-revocations.js';
import { tlsHandshake } from '../../members/client/handshake.js';
import { fetchPage } from '../../members/client/pages.js';
import type { Workspace } from '../../members/workspace.js';
import { isGatewayUser } from '../../plan/applications.js';
import { clientUrl, kitUsersOf, type Member, usersOf } from '../../plan/plan.js';
import { mapConcurrent } from '../../util/concurrent.js';
import { WizardError } from '../../util/errors/errors.js';
import type { NextStep } from '../../util/errors/hints.js';
import { quoteIfNeeded } from '../../util/format.js';
import { maxProbes, type Probe, type ProbedMember, probeMembers, probeTimeoutMs } from './members.js';
import { readRolesAt } from './users.js';
import { confirmed, isRefuted, refuted, unverified, type Verification } from './verification.js';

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
  const { dir, now } = workspace;
  if (!(await isAffected(workspace))) return [];
  const valid = await withDirLedgers({ dir }, (ledgers) =>
    ledgers.flatMap((ledger) => [...ledger.select({ now: now(), subject: '', states: ['issued'] })]),
  );
  const all = [...valid, ...(await readUnconfirmedRevocations(dir, now()))];
  return all.filter(({ subject }) => subject === '').map(({ serial }) => serial);
}

const explain = (user: string): string =>
  `etcd's HTTP gateway gives every certificate without a common name the permissions of the user ${quoteIfNeeded(user)}, without a password, because the members' certificate has that name`;

const separateKitStep: NextStep = {
  text: "give the clients that share the members' certificate a kit of their own",
  command: ['user', 'add', 'NAME', '--role', 'ROLE'],
};

export const gatewayUserRemedy = (user: string): readonly NextStep[] => [
  separateKitStep,
  { text: 'then', command: ['user', 'remove', user] },
];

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

/**
 * Call it before a certificate without a common name is issued.
 * @throws {@link WizardError} `answer-refused`
 */
export async function checkNamelessCertificate(workspace: Workspace): Promise<void> {
  if (!(await isAffected(workspace))) return;
  for (const user of await listGatewayUsers(workspace))
    if (await hasRole(workspace, user))
      throw new WizardError('answer-refused', `can't issue a certificate for the gateway: ${explain(user)}`, {
        hint: gatewayUserRemedy(user),
      });
}

/** The users whose certificate for the gateway is issued once auth is enabled. */
async function listWaitingGatewayUsers(workspace: Workspace): Promise<readonly string[]> {
  const { plan, dir } = workspace;
  const users = kitUsersOf(plan).filter(isGatewayUser);
  if (users.length === 0 || !(await isAdopted(dir)) || !(await isAffected(workspace))) return [];
  const waiting = await mapConcurrent(users, async ({ name }) =>
    (await pathExists(join(dir, kitFiles(name).certificate))) ? [] : name,
  );
  return waiting.flat();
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
  const user = names.find((name) => presented.has(name));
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
  return user && ((await readRolesAt(at, user)) ?? []).length > 0 ? user : undefined;
}

/** etcd shows a user's roles only to that user and to root. */
async function isServedAs({ member, tls, call }: ProbedMember, candidate: KeyPair, name: string): Promise<boolean> {
  const url = `${clientUrl(member)}/v3/auth/user/get`;
  const request = (late: AbortSignal) => fetchPage(url, { ...tls, ...candidate }, late, JSON.stringify({ name }));
  const page = await withTimeout(probeTimeoutMs, call.signal, request).catch(() => undefined);
  return page?.status === 200;
}

/** The user whose permissions the gateway gives this certificate without a password. Auth has to be enabled. */
export async function findBorrowedUser(at: ProbedMember, candidate: KeyPair): Promise<string | undefined> {
  const user = await findPrivilegedUser(at);
  return user !== undefined && (await isServedAs(at, candidate, user)) ? user : undefined;
}

/** Those in kits, those of `cert issue`, and the stand-ins for revoked ones. */
async function readNamelessKeyPairs({ plan, dir, now }: Workspace): Promise<readonly KeyPair[]> {
  const kits = plan.access.users.filter(isGatewayUser).map(({ name }) => kitFolder(name));
  const standIns = (await readUnconfirmedRevocations(dir, now())).filter(({ subject }) => subject === '');
  const pairs: KeyPair[] = standIns.map(({ cert, key }) => ({ cert, key }));
  for (const folder of [...kits, issuedFolder('proxy-client')].map((path) => join(dir, path)))
    for (const file of (await listFolder(folder)).filter((name) => name.endsWith('.key'))) {
      const cert = await readTextIfPresent(join(folder, file.replace(/key$/, 'crt')));
      if (cert !== undefined && parseCertificate(cert, file).commonName === '')
        pairs.push({ cert, key: await readText(join(folder, file)) });
    }
  return pairs.slice(0, maxProbes);
}

/** Tests for that state, however it came about. Returns nothing for a member that is safe or down. */
export async function verifyGatewayNeedsPassword(workspace: Workspace): Promise<readonly Verification[]> {
  if ((await listNamelessSerials(workspace)).length === 0) return [];
  const exposed = new Set<string | undefined>();
  const probe: Probe = {
    statement: { claim: 'gateway-needs-password', subject: workspace.plan.cluster.name },
    async run(at) {
      const user = await findPrivilegedUser(at);
      if (user === undefined || !(await at.root.auth.status(at.call)).enabled) return confirmed;
      exposed.add(at.member.name);
      for (const pair of await readNamelessKeyPairs(workspace))
        if (await isServedAs(at, pair, user)) return refuted(explain(user), gatewayUserRemedy(user));
      return unverified(`DIR has no certificate that it admits, but ${explain(user)}`);
    },
  };
  return (await probeMembers(workspace, [probe])).filter(({ member }) => exposed.has(member));
}
