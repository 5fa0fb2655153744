// A DIR with a store and a portal in this process. Like an adopted etcd, the store reads no revocation list.

import { AssertionError } from 'node:assert';
import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { createCertificateRequest, dayMs } from '#pki';
import { stopBackgroundPortal } from '../../../../wizard/operations/portal/background.ts';
import type { JoinResult } from '../../../../wizard/portal/enrolment/enrolment.ts';
import { invite } from '../../../../wizard/portal/invite.ts';
import { Portal } from '../../../../wizard/portal/server/portal.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { freePort } from '../../../support/ports.ts';
import { runHere } from '../../../support/quorate.ts';
import { createContext, createPlan, membersAt, run, startStore, writeDir } from '../../decisions/fixtures.ts';
import { tokenIssuer } from '../../portal/token-issuer.ts';

export interface Site {
  readonly t: ExecutionContext;
  readonly dir: string;
}

export type World = Awaited<ReturnType<typeof createWorld>>;

const roles = [{ name: 'dev', permissions: [{ access: 'read', prefix: '/dev/' }] }];
const users = ['app', 'other'].map((name) => ({ name, roles: ['dev'] }));

export const newKey = (): KeyObject => generateKeyPairSync('ec', { namedCurve: 'prime256v1' }).privateKey;

export const readKey = ({ dir }: Site, path: string): KeyObject => createPrivateKey(readFileSync(join(dir, path)));

export const deviceOf = (key: KeyObject): { key: string } => ({
  key: createPublicKey(key).export({ type: 'spki', format: 'pem' }).toString(),
});

/**
 * Runs a command that may fail.
 * @returns its messages
 */
export const attempt = async ({ dir }: Site, line: string, daysAhead = 0): Promise<string> =>
  (await runHere([...line.split(' '), '--dir', dir], daysAhead)).stderr;

/** @returns the path */
export async function writeCsr({ t }: Site, commonName: string, key: KeyObject): Promise<string> {
  const path = join(temporaryFolder(t), 'request.csr');
  writeFileSync(path, await createCertificateRequest({ commonName, key }));
  return path;
}

export const approveCsr = async (site: Site, name: string, key: KeyObject): Promise<string> =>
  attempt(site, `user approve ${await writeCsr(site, name, key)} --role dev --yes`);

/** A DIR whose cluster is stopped. */
export async function createSite(t: ExecutionContext, sections: object = {}): Promise<Site> {
  const dir = temporaryFolder(t);
  await writeDir(dir, createPlan({ members: membersAt([await freePort()]), access: { roles, users }, ...sections }));
  return { t, dir };
}

export async function createWorld(t: ExecutionContext) {
  const { dir } = await createSite(t);
  const { root, port } = await startStore(t, dir);
  const { issuer, caFile, sign } = await tokenIssuer(t);
  const settings = {
    host: 'localhost',
    port: await freePort(),
    requests: { roles: ['dev'] },
    signIn: { issuer, caFile, clientId: 'quorate', user: 'login', roles: { staff: ['dev'] } },
    jobs: [{ user: 'ci', issuer, caFile, audience: 'demo', claims: { repository: 'example/shop' } }],
  };
  const access = { roles, users: [...users, { name: 'ci', roles: ['dev'], key: 'portal' }] };
  await writeDir(dir, createPlan({ members: membersAt([port]), access, portal: settings }));
  await run(t, dir, 'bootstrap --yes');
  // It does not listen, and its journal is elsewhere, so it learns of changes only from the store.
  const journalFolder = temporaryFolder(t);
  const portal = await Portal.open({
    folder: join(dir, 'portal'),
    journalFolder,
    now: () => new Date(),
    log: () => {},
  });
  t.teardown(() => portal.close());
  // `apply --live` starts another portal, because this one does not respond.
  t.teardown(async () => void (await stopBackgroundPortal(dir)));
  return { t, dir, root, portal, sign };
}

export async function joinByInvitation({ dir, portal }: World, name: string, key: KeyObject): Promise<JoinResult> {
  const options = { invitees: [{ name, roles: ['dev'] }], lifeMs: dayMs, approve: false };
  const { id = '', code = '' } = (await invite(createContext(dir), options)).invited[0] ?? {};
  return portal.enrolment.join(id, { code }, deviceOf(key));
}

export async function joinByRequest(world: World, name: string, key: KeyObject): Promise<JoinResult> {
  const { t, dir, portal } = world;
  const request = { name, role: 'dev', reason: 'work', from: '127.0.0.1', ...deviceOf(key) };
  const { id, secret } = await portal.requests.authorize(request);
  await run(t, dir, `user approve ${name} --yes`);
  return portal.enrolment.join(id, { ticket: secret }, deviceOf(key));
}

export async function joinBySignIn({ portal }: World, name: string, key: KeyObject): Promise<JoinResult | undefined> {
  const admission = await portal.signIn?.authorize({ subject: name, idToken: { login: name, groups: ['staff'] } });
  return admission && portal.enrolment.certify(admission, deviceOf(key));
}

export async function joinByToken({ portal, sign }: World, key: KeyObject): Promise<JoinResult | undefined> {
  const admission = await portal.jobs?.authorize(await sign());
  return admission && portal.enrolment.certify(admission, deviceOf(key));
}

/** The messages of a command, or the error of a function with its logged reason. */
export const outcomeOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    (result) => (typeof result === 'string' ? result : 'accepted'),
    (error: Error & { details?: { reason?: string } }) => {
      // `runHere` throws this if a refused command has changed DIR. Its message quotes the refusal.
      if (error instanceof AssertionError) throw error;
      return `${error.message}: ${error.details?.reason}`;
    },
  );
