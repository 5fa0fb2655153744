// Probes of what a user can do. They send no request that should be denied, which would show up in `access denied`.

import { join } from 'node:path';
import { type EtcdClient, hasCode } from '#cluster';
import type { DirState } from '../../dir/dir-state.ts';
import { kitFiles } from '../../dir/layout.ts';
import { readPassword } from '../../dir/passwords.ts';
import { type LoadedKit, loadKit } from '../../members/client/client.ts';
import {
  arePermissionsEqual,
  type EffectivePermissions,
  readFirstKey,
  readRolePermissions,
} from '../../members/client/permissions.ts';
import type { Hint } from '../../util/errors/hints.ts';
import { quoteIfNeeded } from '../../util/format.ts';
import { type Candidate, tryAs, unlessRejected } from './admission.ts';
import { isDenial, type Probe, type ProbedMember } from './members.ts';
import { confirmed, type Outcome, refuted, unverified } from './verification.ts';

const doctor: Hint = [{ command: ['doctor'] }];
const enableAuth: Hint = [{ text: 'to enable auth', command: ['bootstrap'] }];

interface SignIn {
  readonly name: string;
  /** Names the credentials in a refutation. */
  readonly what: string;
  readonly hint: Hint;
}

/** Signs in, and makes a read that the user's roles allow. Asking for the roles makes the member catch up first. */
async function trySignIn(client: EtcdClient, at: ProbedMember, { name, what, hint }: SignIn): Promise<Outcome> {
  try {
    const roles = await client.auth.userGet(name, at.call);
    const [readable] = (await readRolePermissions(client, roles, at.call.signal)).read;
    if (readable !== undefined) await readFirstKey(client, readable, at.call);
    return confirmed;
  } catch (error) {
    if (isDenial(error)) return refuted(`${what} does not sign in (${error.message})`, hint);
    throw error;
  }
}

const orRejection = (result: Outcome | 'rejected', { what, hint }: SignIn): Outcome =>
  result === 'rejected' ? refuted(`${what} is rejected`, hint) : result;

/** Signs in with a certificate alone. */
export const tryCertificateSignIn = async (at: ProbedMember, candidate: Candidate, signIn: SignIn): Promise<Outcome> =>
  orRejection(await tryAs(at, candidate, (client) => trySignIn(client, at, signIn)), signIn);

async function tryPassword({ root, call }: ProbedMember, name: string, password: string): Promise<Outcome> {
  try {
    await root.auth.authenticate(name, password, call);
    return confirmed;
  } catch (error) {
    if (hasCode(error, 'auth-not-enabled')) return confirmed;
    if (!isDenial(error)) throw error;
    return refuted(`the password of ${name} is rejected`, [{ text: 'to set it', command: ['access', 'apply'] }]);
  }
}

/** Tries the user's kit in DIR. */
export function kitProbe(dirState: DirState, name: string): Probe {
  let kit: Promise<LoadedKit> | undefined;
  return {
    statement: { claim: 'kit-works', subject: name },
    async run(at) {
      kit ??= loadKit(name, dirState);
      const { connect } = await kit;
      const signIn = { name, what: `the kit of ${name}`, hint: doctor };
      const attempt = async (): Promise<Outcome> => {
        const client = await connect([at.member], { isNew: true });
        return trySignIn(client, at, signIn).finally(() => client.close());
      };
      const outcome = orRejection(await unlessRejected(at, attempt), signIn);
      const password = await readPassword(join(dirState.dir, kitFiles(name).password));
      return outcome === confirmed && password !== undefined ? tryPassword(at, name, password) : outcome;
    },
  };
}

/** @returns undefined if the member does not have the user */
export async function readRolesAt({ root, call }: ProbedMember, name: string): Promise<readonly string[] | undefined> {
  try {
    return await root.auth.userGet(name, call);
  } catch (error) {
    if (hasCode(error, 'user-not-found')) return undefined;
    throw error;
  }
}

type RoleChangeKind = 'granted' | 'revoked';

/** While auth is disabled, a grant changes nothing yet, and a revocation leaves all access as it was. */
async function whileAuthIsOn({ root, call }: ProbedMember, kind: RoleChangeKind): Promise<Outcome> {
  if ((await root.auth.status(call)).enabled) return confirmed;
  if (kind === 'granted') return unverified('auth is disabled');
  return refuted('auth is disabled, so every client still has all permissions', enableAuth);
}

/** The member enforces roles, and the user has gained or lost these. */
export const userRolesProbe = (name: string, kind: RoleChangeKind, roles: readonly string[]): Probe => ({
  statement: { claim: 'roles-apply', subject: name },
  async run(at) {
    const held = (await readRolesAt(at, name)) ?? [];
    const wrong = roles.filter((role) => held.includes(role) !== (kind === 'granted')).map(quoteIfNeeded);
    if (wrong.length === 0) return whileAuthIsOn(at, kind);
    return refuted(`${name} ${kind === 'granted' ? 'lacks' : 'still has'} the role ${wrong.join(', ')}`, doctor);
  },
});

/** The member enforces roles, and the role has exactly these permissions. */
export const rolePermissionsProbe = (role: string, kind: RoleChangeKind, wanted: EffectivePermissions): Probe => ({
  statement: { claim: 'roles-apply', subject: role },
  async run(at) {
    const found = await readRolePermissions(at.root, [role], at.call.signal);
    if (arePermissionsEqual(found, wanted)) return whileAuthIsOn(at, kind);
    return refuted(`the role ${quoteIfNeeded(role)} has other permissions`, doctor);
  },
});

/** @param hasUnknownCertificates - whether the user may have certificates that were not revoked */
export const userRemovedProbe = (name: string, hasUnknownCertificates: boolean): Probe => ({
  statement: { claim: 'user-removed', subject: name },
  usesRootOnly: true,
  async run(at) {
    if ((await readRolesAt(at, name)) !== undefined) return refuted(`${name} is still a user`, doctor);
    if (!hasUnknownCertificates || (await at.root.auth.status(at.call)).enabled) return confirmed;
    return refuted(`auth is disabled, so the unrevoked certificates of ${name} still give access`, enableAuth);
  },
});
