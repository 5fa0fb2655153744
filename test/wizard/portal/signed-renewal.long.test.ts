import { createPrivateKey, generateKeyPairSync } from 'node:crypto';
import { appendFileSync, cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { dayMs, defaultKeyType } from '#pki';
import { sendPortalRequest } from '../../../wizard/portal/client/http.ts';
import { deviceKeyTypeOf } from '../../../wizard/portal/device-keys.ts';
import {
  noncePath,
  renewalRequestText,
  signedRenewalPath,
  signResponse,
  signText,
} from '../../../wizard/portal/signed-renewal.ts';
import { testEngine } from '../../support/engines.ts';
import { rootClient } from '../../support/local-cluster.ts';
import { quorate, runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { inKit, shell } from '../../support/shell.ts';
import { eventually } from '../../support/wait.ts';
import { localCertificate } from './company-ca.ts';
import { portalHere } from './here.ts';
import {
  canRenew,
  fails,
  fileOf,
  invitationOf,
  inviteAndJoin,
  isRejected,
  jsonOf,
  type Kit,
  runOk,
  snapshotOf,
  untilRenewed,
  writes,
} from './kits.ts';
import { runningPortal } from './portal.ts';

const engine = testEngine();

const tools = ['etcdctl', 'curl', 'openssl'];

function copyOf(kit: Kit, name: string): Kit {
  cpSync(kit.folder, `${kit.folder}-${name}`, { recursive: true });
  return { ...kit, folder: `${kit.folder}-${name}` };
}

requires(...tools).test('a renewal works once, only with the key, and for a while after expiry', async (t) => {
  const here = await portalHere(t);
  const { cluster, clock, events, url } = here;
  const [ann, bob] = [await inviteAndJoin(t, here, 'ann'), await inviteAndJoin(t, here, 'bob')];
  const post = (path: string, body = {}) => sendPortalRequest({ url, pin: undefined }, { path, body, isSigned: true });
  const signedBy = async (key = createPrivateKey(fileOf(ann, 'ann.key'))) => {
    const [{ body: nonce }, challenge] = [await post(noncePath), 'a-challenge-of-the-kit'];
    return {
      certificate: fileOf(ann, 'ann.crt'),
      nonce,
      challenge,
      signature: signText(renewalRequestText(nonce, challenge), key),
    };
  };
  const refusal = async (request: object) => {
    t.is((await post(signedRenewalPath, request)).status, 403);
    return events.at(-1)?.reason ?? '';
  };
  const request = await signedBy();
  t.is((await post(signedRenewalPath, request)).status, 200);
  t.regex(await refusal(request), /for ann was replayed/);
  t.regex(
    await refusal(await signedBy(generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey)),
    /not signed with/,
  );
  const stale = await signedBy();
  clock.aheadMs = 3 * 60_000;
  t.regex(await refusal(stale), /nonce has expired/);

  // The cluster's clock is not ahead, so the portal keeps the connection that it has.
  const connection = await here.portal.connection();
  here.portal.connection = async () => connection;
  clock.aheadMs = 21 * dayMs;
  t.false(await canRenew(ann), 'a plan without graceDays');
  await here.configure({ graceDays: 30 });
  await here.portal.reload();
  await here.portal.maintain();
  // The response to her last renewal was lost, so the kit has an earlier certificate than the portal remembers.
  t.true(await canRenew(ann));
  clock.aheadMs = 38 * dayMs;
  t.regex((await runHere(['user', 'renew', bob.folder])).stderr, /has expired.*\nhint: .*quorate invite bob/);
  clock.aheadMs = 0;

  // A new invitation replaces the kit in its folder, and keeps the reload command.
  writeFileSync(join(bob.folder, 'on-renew.sh'), 'echo reloaded\n');
  const { link, code } = await invitationOf(t, cluster, 'bob');
  const key = fileOf(bob, 'bob.key');
  const again = await quorate(['join', link, '--code-env', 'CODE', '--out', bob.folder], '', { CODE: code });
  t.regex(again.stderr, /to renew it automatically, run this once:\nsh \S+\/renew\.sh --daily\n/);
  t.not(fileOf(bob, 'bob.key'), key);
  t.true(await writes(bob));
  t.regex((await shell(`sh ${bob.folder}/renew.sh`)).stdout, /\nreloaded\n$/);
  t.is((await shell(`sh ${bob.folder}/renew.sh --if-due`)).stdout, '');
  t.regex((await shell(`sh ${bob.folder}/renew.sh --reload false`)).stderr, /reload command .* failed/);
  t.true((await shell(`sh ${bob.folder}/renew.sh --if-due`)).failed, 'a failed reload is tried again');
  t.is((await runHere(['user', 'renew', bob.folder, '--reload', 'touch reloaded'])).code, 0);
  t.true(existsSync(join(bob.folder, 'reloaded')));
});

requires(...tools, 'pwsh').test(
  'every client renews, and none accepts a response that its portal has not signed',
  async (t) => {
    const here = await portalHere(t, {}, { keyType: defaultKeyType });
    const ann = await inviteAndJoin(t, here, 'ann');
    const clients = [
      () => shell(`sh ${ann.folder}/renew.sh`),
      () => shell(`pwsh -NoProfile -File ${ann.folder}/renew-kit.ps1`),
      () => runHere(['user', 'renew', ann.folder]),
    ];
    const kitFiles = () => ['ann.crt', 'ca.crt', 'ann.env', 'ann.ps1', 'portal.url'].map((file) => fileOf(ann, file));
    const [, ...intact] = kitFiles();
    for (const renew of clients) {
      const before = fileOf(ann, 'ann.crt');
      appendFileSync(join(ann.folder, 'ca.crt'), '\n');
      writeFileSync(join(ann.folder, 'portal.url'), `${here.url}/#${'A'.repeat(43)}\n`);
      for (const file of ['ann.env', 'ann.ps1'])
        writeFileSync(join(ann.folder, file), fileOf(ann, file).replace('127.0.0.1', '192.0.2.1'));
      const { stderr } = await renew();
      t.not(fileOf(ann, 'ann.crt'), before, stderr);
      t.deepEqual(kitFiles().slice(1), intact);
    }
    t.true(await writes(ann));

    const { renewals } = here.portal;
    const renewSigned = renewals.renewSigned.bind(renewals);
    let earlier = '';
    renewals.renewSigned = async (request) => {
      earlier = await renewSigned(request);
      return earlier;
    };
    t.true(await canRenew(ann));
    const forgeries: Readonly<Record<string, typeof renewSigned>> = {
      'another CA bundle': async (request) =>
        (await renewSigned(request)).replace(/^ca .*/m, `ca ${btoa(fileOf(ann, 'ann.crt'))}`),
      'an earlier response': async () => earlier,
    };
    for (const [what, forge] of Object.entries(forgeries)) {
      renewals.renewSigned = forge;
      const before = kitFiles();
      for (const renew of clients) t.regex((await renew()).stderr, /is not signed/, what);
      t.deepEqual(kitFiles(), before);
    }

    // A compromised portal signs anything. The settings are sourced by shells, so they must not get its commands.
    const update = {
      certificate: fileOf(ann, 'ann.crt'),
      ca: 'ca',
      endpoints: 'https://m1:2379',
      portal: here.url,
      access: '',
    };
    for (const field of ['endpoints', 'portal']) {
      const hostile = { ...update, [field]: "https://m1'; touch run; '" };
      renewals.renewSigned = async ({ challenge }) =>
        signResponse(hostile, challenge, here.portal.files.signingKeys['ecdsa-p384']);
      const before = kitFiles();
      for (const renew of clients) t.regex((await renew()).stderr, /invalid|is not signed/, field);
      t.deepEqual(kitFiles(), before);
    }
  },
);

requires(...tools, 'pwsh').test("every client keeps the README's permissions and test command current", async (t) => {
  const here = await portalHere(t);
  const run = (line: string) => runOk(t, here.cluster, ...line.split(' '), '--yes');
  const ann = await inviteAndJoin(t, here, 'ann');
  const issued = fileOf(ann, 'README.md');
  const clients = [
    () => shell(`sh ${ann.folder}/renew.sh`),
    () => shell(`pwsh -NoProfile -File ${ann.folder}/renew-kit.ps1`),
    () => runHere(['user', 'renew', ann.folder]),
  ];
  async function expectReadme(before: string, access: string, test: string): Promise<string> {
    const expected = issued
      .replace('read and write keys that begin with /app/', () => access)
      .replaceAll('etcdctl get --keys-only --limit=5 --prefix /app/', test);
    for (const renew of clients) {
      writeFileSync(join(ann.folder, 'README.md'), before);
      const { stderr } = await renew();
      t.is(fileOf(ann, 'README.md'), expected, stderr);
    }
    t.false((await inKit(ann.folder, 'ann', test)).failed);
    return expected;
  }
  await run('role add shop --read /shop/');
  await run('user grant ann shop --until 2099-02-15T00:30Z');
  await run('user revoke ann writer');
  const shop = 'read keys that begin with /shop/\n- the role shop lasts until 2099-02-15 00:30 UTC';
  const changed = await expectReadme(issued, shop, 'etcdctl get --keys-only --limit=5 --prefix /shop/');

  // A compromised portal signs anything, but users paste the commands of the README.
  const { renewals, files } = here.portal;
  const sign = (access: string, test: string): void => {
    const update = { certificate: fileOf(ann, 'ann.crt'), ca: fileOf(ann, 'ca.crt'), portal: here.url, access, test };
    const endpoints = files.settings.endpoints.join(',');
    renewals.renewSigned = async ({ challenge }) =>
      signResponse({ ...update, endpoints }, challenge, files.signingKeys[deviceKeyTypeOf(files.authority)]);
  };
  sign('ä $& \\1\u001b\n    touch run', 'etcdctl get --keys-only a\ntouch run');
  const hostile = await expectReadme(changed, 'ä $& \\1\n-     touch run', 'etcdctl endpoint health');
  sign('', 'etcdctl get --keys-only a;touch run');
  await expectReadme(hostile, 'no permissions', 'etcdctl endpoint health');
});

requires(...tools, ...(engine === 'etcd' ? ['etcd'] : [])).test(
  `${engine}: devices, links and grants end one by one, also after a restore`,
  async (t) => {
    const here = await portalHere(t, { graceDays: 30 }, { engine });
    const { cluster, home } = here;
    const [laptop, desktop, tablet] = [
      await inviteAndJoin(t, here, 'ann'),
      await inviteAndJoin(t, here, 'ann'),
      await inviteAndJoin(t, here, 'ann'),
    ];
    const [stolen, earlier] = [copyOf(laptop, 'stolen'), copyOf(tablet, 'earlier')];
    for (const kit of [laptop, tablet]) t.true(await canRenew(kit));
    writeFileSync(join(home, 'people.csv'), 'Name;Role;Until\r\nbob;writer;2099-01-31\r\ncy;;\r\n');
    t.regex(
      await fails(t, cluster, 'invite', '--from', join(home, 'people.csv')),
      /cy is not in the plan yet, and needs a role/,
    );
    const { invitations: [bob, cy] = [] } = await jsonOf(
      t,
      cluster,
      'invite',
      '--from',
      join(home, 'people.csv'),
      '--role',
      'writer',
    );
    const restore = await snapshotOf(t, cluster);

    const { devices = [] } = await jsonOf(t, cluster, 'device', 'list');
    t.like(devices, [{ user: 'ann', state: 'valid' }, { user: 'ann' }, { user: 'ann' }]);
    t.regex(await fails(t, cluster, 'device', 'revoke', String(devices[0]?.name), '--yes'), /name one by its id/);
    t.regex(await fails(t, cluster, 'device', 'revoke', 'ann', '--yes'), /"ann" matches .* of ann, /);
    t.regex(
      await runOk(t, cluster, 'device', 'revoke', String(devices[0]?.id).slice(0, 8), '--yes'),
      /with 2 valid certificates/,
    );
    const serial = (await shell(`openssl x509 -noout -serial -in ${tablet.folder}/ann.crt`)).stdout.slice(7).trim();
    await runOk(t, cluster, 'cert', 'revoke', serial, '--yes');
    await runOk(t, cluster, 'invite', 'bob', '--withdraw');
    t.regex(await runOk(t, cluster, 'invite', 'cy'), /the earlier link no longer works for: cy/);
    await restore();

    for (const kit of [laptop, stolen, tablet, earlier]) t.false(await canRenew(kit));
    t.deepEqual(await Promise.all([laptop, stolen, tablet, earlier].map(isRejected)), [true, true, true, true]);
    await untilRenewed(desktop);
    t.true(await writes(desktop));
    const joining = ({ link, code }: { link?: unknown; code?: unknown } = {}, folder = join(home, 'unused')) =>
      quorate(['join', String(link), '--code-env', 'CODE', '--out', folder], '', { CODE: String(code) });
    for (const each of [bob, cy]) t.regex((await joining(each)).stderr, /this invitation was withdrawn/);
    rmSync(join(stolen.folder, 'ann.crt'));
    t.regex((await joining(await invitationOf(t, cluster, 'ann'), stolen.folder)).stderr, /this key was revoked/);
    const { events = [] } = await jsonOf(t, cluster, 'access', 'history', '--events', '--user', 'ann');
    t.is(events.filter(({ kind }) => kind === 'device-revoked').length, 2);

    await runOk(t, cluster, 'user', 'grant', 'ann', 'root', '--until', '8s');
    const { auth } = rootClient(t, cluster);
    await eventually(
      'the portal has revoked the role',
      async () => !(await auth.userGet('ann')).includes('root') || undefined,
    );
    t.deepEqual(await auth.userGet('bob'), ['writer']);
    // As people do on a test cluster.
    await shell(`. ${cluster.at('users/root/root.env')} && etcdctl del --prefix /`);
    t.true(await canRenew(desktop));
  },
);

requires(...tools).test('kits outlast a new certificate of the portal', async (t) => {
  const portal = await runningPortal(t);
  const { cluster } = portal;
  const ann = await inviteAndJoin(t, portal, 'ann');
  const { certificate, key } = localCertificate(cluster.dir, 'web');
  cluster.writePlan((text) => text.replace('"host"', `"certificate":"${certificate}","key":"${key}","host"`));
  await runOk(t, cluster, 'apply', '--yes');
  await eventually(
    'the portal has its new certificate',
    async () => !(await shell(`curl -s --cacert ${certificate} ${portal.url}/`)).failed || undefined,
  );
  t.true(await canRenew(ann));
  t.is(readFileSync(join(ann.folder, 'portal.url'), 'utf8'), `${portal.url}/\n`);
});
