import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import test from 'ava';
import type { PortalFile } from '../../../../wizard/artifacts/portal.ts';
import { replaceAt, withValue } from '../../../../wizard/plan/yaml-edit.ts';
import { readYamlValue } from '../../../../wizard/plan/yaml-text.ts';
import { userNameFromClaims } from '../../../../wizard/portal/enrolment/sign-in/account.ts';
import { testEngine } from '../../../support/engines.ts';
import { rootClient } from '../../../support/local-cluster.ts';
import { startProgram } from '../../../support/programs.ts';
import { main, runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { eventually } from '../../../support/wait.ts';
import {
  canRenew,
  fails,
  isRejected,
  runOk,
  shownPin,
  signedIn,
  signInPage,
  snapshotOf,
  statusOf,
  writes,
} from '../kits.ts';
import { runningPortal } from '../portal.ts';
import { runningProvider } from '../provider.ts';

const engine = testEngine();

const { serial } = requires('etcdctl', 'curl', 'openssl', ...(engine === 'etcd' ? ['etcd'] : []));

serial(`${engine}: revocations and changed roles of groups are in force when the command ends`, async (t) => {
  const { directory, signIn } = await runningProvider(t, false);
  const portal = await runningPortal(t, { engine, signIn, prepare: () => ({ requests: { roles: ['root'] } }) });
  const { cluster, url } = portal;
  for (const name of ['ann', 'bob', 'vic']) directory.set(name, { groups: ['ops'] });
  const [ann, vic] = [await signedIn(t, portal, 'ann'), await signedIn(t, portal, 'vic')];
  t.is(await statusOf(vic, `${url}/people`), '200');
  await runOk(t, cluster, 'cert', 'revoke', 'vic', '--reason', 'key-compromise', '--yes');
  t.is(await statusOf(vic, `${url}/people`), '403');
  t.false(await canRenew(vic));

  const { auth } = rootClient(t, cluster);
  cluster.writePlan((text) => text.replace('"ops":["writer","root"]', '"ops":["writer"]'));
  await runOk(t, cluster, 'access', 'apply');
  t.deepEqual(await auth.userGet('ann'), ['root', 'writer']);
  t.regex((await cluster.run(['status'])).stderr, /pending edits of portal\.signIn\.roles\.ops/);
  t.regex(await runOk(t, cluster, 'apply', '--yes'), /the groups of ann, vic now give the roles writer\n/);
  t.deepEqual(await auth.userGet('ann'), ['writer']);
  t.regex(
    (await cluster.run(['access', 'history', '--events'])).stdout,
    new RegExp(`ann +${userInfo().username} +revoked role root`),
  );
  t.true(await canRenew(ann));
  const bob = await signedIn(t, portal, 'bob');
  for (const name of ['ann', 'bob']) t.deepEqual(await auth.userGet(name), ['writer']);

  t.like(await runHere(['user', 'request', bob.folder, '--role', 'root', '--reason', 'on call']), { code: 0 });
  await runOk(t, cluster, 'user', 'approve', 'bob');
  t.deepEqual(await auth.userGet('bob'), ['root', 'writer']);
  cluster.writePlan((text) => text.replace('"roles":{', '"blocked":["bob","nna"],$&'));
  t.regex(await runOk(t, cluster, 'apply', '--yes'), / blocked bob\n.*nobody has signed in as nna;/ms);
  t.deepEqual(await auth.userGet('bob'), []);
  // Up to 0.8.0, the requested role stayed, and was recorded as a direct grant.
  await auth.userGrantRole('bob', 'root');
  await runOk(t, cluster, 'up', '--detach');
  await runOk(t, cluster, 'access', 'apply', '--yes');
  t.deepEqual(await auth.userGet('bob'), []);

  // A portal that runs from a copy of its folder gets no updates.
  await portal.stop();
  cpSync(cluster.at('portal'), cluster.at('copy'), { recursive: true });
  startProgram(t, [process.execPath, main, 'portal', '--folder', cluster.at('copy')]);
  await eventually('the copy responds', () => shownPin(portal));
  cluster.writePlan((text) => text.replace('"nna"', '"ann"'));
  const { code, stderr } = await cluster.run(['apply', '--yes']);
  t.regex(stderr, /still uses the previous portal\.signIn/);
  t.is(code, 2, 'the folder has to be copied');
});

requires('etcdctl', 'curl', 'openssl').serial('signed-in users after a restore, and after new keys', async (t) => {
  const { directory, signIn } = await runningProvider(t, false);
  const portal = await runningPortal(t, { signIn });
  const { cluster } = portal;
  for (const name of ['ann', 'vic', 'tia']) directory.set(name, { groups: ['dev'] });
  directory.set('leo', { groups: ['ops'] });
  const [vic, tia, leo] = [
    await signedIn(t, portal, 'vic'),
    await signedIn(t, portal, 'tia'),
    await signedIn(t, portal, 'leo'),
  ];
  const restore = await snapshotOf(t, cluster);
  await runOk(t, cluster, 'user', 'remove', 'vic', '--yes');
  const ann = await signedIn(t, portal, 'ann');
  t.true(await canRenew(tia), 'this uses up the refresh token in the snapshot');
  directory.delete('leo');
  t.false(await canRenew(leo));
  await portal.stop();
  await restore();
  t.false(await writes(vic));
  t.false(await writes(leo));
  t.true(await writes(ann));

  const file = cluster.at(`portal-state/accounts/${readdirSync(cluster.at('portal-state/accounts'))[0]}`);
  const saved = readFileSync(file, 'utf8');
  t.notRegex(Buffer.from(JSON.parse(saved).account, 'base64').toString(), /refreshToken/);
  writeFileSync(file, saved.slice(0, 40));
  t.regex(await fails(t, cluster, 'portal'), /accounts\/\w+\.json is damaged\nhint: delete it/);
  writeFileSync(file, saved);
  await portal.restart();
  for (const kit of [tia, ann, tia]) t.true(await canRenew(kit), kit.name);
  directory.set('impostor', { name: 'ann', groups: ['dev'] });
  t.regex(await signInPage(portal, 'impostor'), /get access here/);
  t.regex(await signInPage(portal, 'vic'), /An administrator has ended your access/);
  cluster.writePlan((text) =>
    withValue(text, replaceAt(readYamlValue(text), ['portal', 'signIn', 'blocked'], undefined)),
  );
  await runOk(t, cluster, 'apply', '--yes');
  t.true(await writes(await signedIn(t, portal, 'vic')));
  t.true(await isRejected(vic));

  const pinBefore = await shownPin(portal);
  t.is((await cluster.run(['cert', 'rotate-ca', '--new-keys'])).code, 0);
  await eventually(
    'the portal has loaded its new key',
    async () => (await shownPin(portal)) !== pinBefore || undefined,
  );
  t.true(await writes(await signedIn(t, portal, 'vic')));
});

test('an email address becomes a user name only if it is verified', (t) => {
  const accepts = (verified: unknown, assumeEmailVerified = false): boolean => {
    const signIn = { issuer: '', clientId: '', user: 'email', groups: 'groups', roles: {}, assumeEmailVerified };
    const portal: PortalFile = { cluster: 'demo', endpoints: [], host: 'localhost', port: 8443, days: 7, signIn };
    const claims = { email: 'ann@example.org', email_verified: verified };
    try {
      return userNameFromClaims({ subject: '1', idToken: claims }, portal) === claims.email;
    } catch {
      return false;
    }
  };
  for (const verified of [true, 'true']) t.true(accepts(verified));
  for (const verified of [false, 'false', undefined, null, 1, 'yes', '']) t.false(accepts(verified), String(verified));
  t.true(accepts(undefined, true));
  for (const verified of [false, 'false']) t.false(accepts(verified, true));
});
