import { generateKeyPairSync, type KeyObject, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { ClusterError } from '#cluster';
import { hashCode } from '../../../wizard/portal/codes.ts';
import { Portal } from '../../../wizard/portal/server/portal.ts';
import { appliedCluster, rootClient } from '../../support/local-cluster.ts';
import { freePort } from '../../support/ports.ts';
import { requires } from '../../support/required-tools.ts';
import { recordsOf } from './portal.ts';

const code = 'ABCD-EFGH';
const hourMs = 3_600_000;
const refused = { code: 'not-invited', message: 'this link or code is not valid, or was used' } as const;

const pem = (key: KeyObject): string => key.export({ type: 'spki', format: 'pem' }).toString();
const newKey = (): string => pem(generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey);

/** A cluster with a portal in this process, whose clock can be set, and the user ann. */
async function portalHere(t: ExecutionContext, engine: 'included' | 'etcd' = 'included') {
  const cluster = await appliedCluster(t, { engine });
  const port = await freePort();
  cluster.writePlan((text) => `${text}portal: { host: localhost, port: ${port} }\n`);
  t.is((await cluster.run(['up', '--detach', '--yes'])).code, 0);
  const client = rootClient(t, cluster);
  await client.auth.userAdd('ann', undefined);
  await client.auth.userGrantRole('ann', 'writer');
  const records = await recordsOf(t, cluster);
  const clock = { ahead: 0 };
  const now = (): Date => new Date(Date.now() + clock.ahead);
  const portal = await Portal.open({ folder: cluster.at('portal'), now, log: () => {} });
  t.teardown(() => portal.close());
  const invite = async (id: string, store = records): Promise<void> => {
    const times = { at: now().toISOString(), ends: new Date(now().getTime() + hourMs).toISOString() };
    const state = { approve: false, tries: 0, state: 'open' } as const;
    await store.invite(id, { name: 'ann', by: 'a test', code: hashCode(code), ...times, ...state });
  };
  return { portal, client, records, clock, invite, cluster };
}

test('an invitation certifies only one key, with the granted access, before it expires', async (t) => {
  const { portal, client, records, clock, invite } = await portalHere(t);
  const issued = async (): Promise<number> => (await records.certificates()).length;

  await invite('guessed');
  for (let tries = 1; tries <= 10; tries += 1)
    await t.throwsAsync(portal.enrolment.enter('guessed', 'WRNG-CODE'), refused);
  // The response does not confirm a guess.
  for (const guess of [code, 'WRNG-CODE']) {
    const late = await t.throwsAsync(portal.enrolment.enter('guessed', guess), { message: /was cancelled/ });
    t.like(late, { code: 'not-invited', details: { reason: '10 wrong codes' } });
  }
  await t.throwsAsync(portal.enrolment.enter('unknown', code), refused);

  await invite('weak');
  const weak = pem(generateKeyPairSync('rsa', { modulusLength: 1024 }).publicKey);
  await t.throwsAsync(portal.enrolment.join('weak', { code }, { key: weak }), { code: 'request-refused' });
  await t.throwsAsync(portal.enrolment.join('weak', { code }, { key: 'no key' }), { code: 'key-unreadable' });
  await t.throwsAsync(portal.enrolment.join('weak', { ticket: 'made up' }, { key: newKey() }), refused);
  t.is(await issued(), 0);

  // Two machines at once: one of them gets it, and a repeated request the same again.
  await invite('twice');
  const keys = [newKey(), newKey()] as const;
  const both = await Promise.allSettled(keys.map((key) => portal.enrolment.join('twice', { code }, { key: key })));
  t.deepEqual(both.map(({ status }) => status).toSorted(), ['fulfilled', 'rejected']);
  const won = both.findIndex(({ status }) => status === 'fulfilled');
  const again = await portal.enrolment.join('twice', { code }, { key: keys[won] ?? '' });
  t.deepEqual(both[won], { status: 'fulfilled', value: again });
  t.is(await issued(), 1);

  await invite('ended');
  const { ticket } = await portal.enrolment.enter('ended', code);
  clock.ahead = 2 * hourMs;
  await t.throwsAsync(portal.enrolment.join('ended', { ticket }, { key: newKey() }), {
    message: 'this invitation has expired',
  });
  clock.ahead = 0;

  // What the roles allow is asked of the store each time.
  await invite('changed');
  await client.auth.userRevokeRole('ann', 'writer');
  t.deepEqual((await portal.enrolment.enter('changed', code)).access, []);
  await client.auth.userDelete('ann');
  const gone = await t.throwsAsync(portal.enrolment.join('changed', { code }, { key: newKey() }), {
    code: 'not-invited',
  });
  t.like(gone, { details: { reason: 'ann was removed' } });
  await t.throwsAsync(portal.enrolment.enter('changed', code), { code: 'not-invited' });
  await t.throwsAsync(portal.enrolment.join('twice', { code }, { key: keys[won] ?? '' }), { code: 'not-invited' });
  t.is(await issued(), 1);
});

test('the portal issues certificates under the new CA after a rotation', async (t) => {
  const { portal, cluster, invite } = await portalHere(t);
  await invite('before');
  t.true('files' in (await portal.enrolment.join('before', { code }, { key: newKey() })));
  t.is((await cluster.run(['cert', 'rotate-ca'])).code, 0);
  t.is((await cluster.run(['cert', 'rotate-ca', '--finish', '--yes'])).code, 0);
  await portal.reload();
  await invite('after', await recordsOf(t, cluster));
  const joined = await portal.enrolment.join('after', { code }, { key: newKey() });
  t.true('files' in joined);
  if (!('files' in joined)) return;
  const tls = { ca: joined.files['ca.crt'] ?? '', cert: joined.files['ann.crt'] ?? '' };
  t.is(tls.ca, readFileSync(cluster.at('pki/ca.crt'), 'utf8'));
  t.true(
    new X509Certificate(tls.cert.slice(tls.cert.lastIndexOf('-----BEGIN'))).verify(
      new X509Certificate(tls.ca).publicKey,
    ),
  );
});

test('write access to the store is not enough to forge an invitation', async (t) => {
  const { portal, client, records, invite } = await portalHere(t);
  const times = { at: new Date().toISOString(), ends: new Date(Date.now() + hourMs).toISOString() };
  const state = { approve: false, tries: 0, state: 'open', code: hashCode(code) } as const;
  await client.put('/quorate/portal/invitations/mine', JSON.stringify({ name: 'root', by: 'me', ...times, ...state }));
  await t.throwsAsync(portal.enrolment.join('mine', { code }, { key: newKey() }), refused);
  // Neither does a copy of another one.
  await invite('theirs');
  const theirs = await client.get('/quorate/portal/invitations/theirs');
  await client.put('/quorate/portal/invitations/mine', theirs?.value ?? '');
  await t.throwsAsync(portal.enrolment.join('mine', { code }, { key: newKey() }), refused);
  t.is((await records.invitations()).length, 1);
  t.false(Buffer.from(theirs?.value ?? '').includes('ann'));
});

for (const engine of ['included', 'etcd'] as const) {
  requires(...(engine === 'etcd' ? ['etcd'] : [])).test(
    `${engine}: revoking the portal's CA invalidates the certificates that it issued`,
    async (t) => {
      const { portal, cluster, invite } = await portalHere(t, engine);
      await invite('before');
      const joined = await portal.enrolment.join('before', { code }, { key: newKey() });
      t.true('files' in joined);
      const { certificates } = JSON.parse(
        (await cluster.run(['cert', 'list', '--profile', 'intermediate', '--json'])).stdout,
      );
      const revoked = await cluster.run(['cert', 'revoke', certificates[0].serial, '--yes']);
      t.is(revoked.code, 0, revoked.stderr);
      // It can't sign in with it any more. etcd asks only when a connection begins.
      const other = await Portal.open({ folder: cluster.at('portal'), now: () => new Date(), log: () => {} });
      t.teardown(() => other.close());
      await t.throwsAsync(other.enrolment.enter('before', code), { instanceOf: ClusterError });
      const { pin } = portal.files.contact;
      t.like(await cluster.run(['apply', '--yes']), { code: 0 });
      await portal.reload();
      t.not(portal.files.contact.pin, pin, 'the key that links pin was on the same machine');
      await invite('again', await recordsOf(t, cluster));
      t.true('files' in (await portal.enrolment.join('again', { code }, { key: newKey() })));
    },
  );
}
