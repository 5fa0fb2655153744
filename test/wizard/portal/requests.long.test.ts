import { generateKeyPairSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import test, { type ExecutionContext } from 'ava';
import type { Page } from 'playwright-core';
import { sendPortalRequest } from '../../../wizard/portal/client/http.ts';
import { browserWindow } from '../../support/chromium.ts';
import { testEngine } from '../../support/engines.ts';
import { rootClient } from '../../support/local-cluster.ts';
import { requires } from '../../support/required-tools.ts';
import { shell } from '../../support/shell.ts';
import { portalHere } from './here.ts';
import {
  canRenew,
  fails,
  isRejected,
  jsonOf,
  pageKitFolder,
  runOk,
  runPageLines,
  saveDownload,
  snapshotOf,
  writes,
} from './kits.ts';
import { behindNginx } from './nginx.ts';

const engine = testEngine();

const requests = { roles: ['writer'], contact: '#platform <b>' };
const hostileReason = '=1+1 <img src=x onerror="document.title=1"> $(touch x) \u202e';

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

/** The page fits a phone, and axe-core finds nothing. */
async function checkLayout(t: ExecutionContext, page: Page): Promise<void> {
  t.true(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'), page.url());
  const found = await page.evaluate(
    `${axe}; axe.run().then(({ violations }) => violations.map(({ id, nodes }) => id + ' ' + nodes[0].html))`,
  );
  t.deepEqual(found, [], page.url());
}

async function sendRequest(page: Page, url: string, name: string, reason: string): Promise<void> {
  await page.goto(url);
  await page.getByRole('link', { name: 'Request access' }).click();
  await page.getByLabel('User name').fill(name);
  await page.getByLabel('What do you need it for?').fill(reason);
  await page.getByRole('button', { name: 'Send request' }).click();
  await page.getByRole('heading', { name: 'Waiting for an administrator' }).waitFor();
}

requires('chromium', 'nginx', 'unzip', 'etcdctl', 'openssl', 'curl', ...(engine === 'etcd' ? ['etcd'] : [])).serial(
  `${engine}: from a request to the first put in a browser, behind nginx under a path`,
  async (t) => {
    const here = await portalHere(t, {}, { engine });
    const { cluster } = here;
    const { url } = await behindNginx(t, here.url);
    await here.configure({ requests, url });
    const restore = await snapshotOf(t, cluster);
    const window = await browserWindow(t);
    const page = await window.newPage();
    // nginx passes the path on unless its upstream ends with a slash.
    const stripping = await behindNginx(t, `${here.url}/`);
    t.is((await page.goto(`${stripping.url}request`))?.status(), 200);
    await sendRequest(page, url, 'ann', hostileReason);
    const fingerprint = (await page.textContent('[data-fingerprint]')) ?? '';
    await page.reload();
    await page.getByText(fingerprint).waitFor();

    const admin = await window.newPage();
    t.is((await admin.goto(`${url}people`))?.status(), 403);
    const expired = await jsonOf<{ link: string }>(t, cluster, 'portal', 'admin');
    here.clock.aheadMs = 5 * 60_000;
    await admin.goto(expired.link);
    await admin.getByText('this link was used, or has expired').waitFor();
    here.clock.aheadMs = 0;
    t.is((await admin.goto(`${url}people`))?.status(), 403);
    const { link } = await jsonOf<{ link: string }>(t, cluster, 'portal', 'admin');
    await admin.goto(link);
    await admin.getByText(fingerprint).waitFor();
    t.is(await admin.textContent('blockquote'), hostileReason.slice(0, -2));
    await checkLayout(t, admin);
    const downloaded = page.waitForEvent('download', { timeout: 90_000 });
    await admin.getByLabel('Last day of access').fill('2099-01-31');
    await admin.getByRole('button', { name: 'Approve the request of ann' }).click();
    await admin.getByRole('status').getByText('ann: granted role writer until 2099-01-31').waitFor();
    await saveDownload(here, await downloaded);
    await page.reload();
    await page.getByRole('heading', { name: 'You have access' }).waitFor();
    await checkLayout(t, page);
    t.notRegex(await page.evaluate('JSON.stringify([localStorage, sessionStorage])'), /PRIVATE KEY/);
    await runOk(t, cluster, 'kv', 'put', '/app/first', 'value');
    const lines = (await page.textContent('[data-lines=sh]')) ?? '';
    const ann = { name: 'ann', folder: pageKitFolder(here, lines) };
    const { stdout, stderr } = await runPageLines(here, lines);
    t.regex(stdout, /renews this kit.*^\/app\/first\n+connected to demo as ann$/ms, stderr);
    t.true(await writes(ann));

    await admin.getByRole('link', { name: 'History' }).click();
    await admin.getByRole('searchbox').fill('ann granted');
    await admin.keyboard.press('Enter');
    await admin.getByRole('heading', { name: '1 event' }).waitFor();
    t.regex((await cluster.run(['access', 'history', '--csv'])).stdout, /,request,"'=1\+1 <img/);
    await admin.getByRole('button', { name: 'Sign out' }).click();
    await admin.goto(link);
    await admin.getByRole('alert').getByText('this link was used').waitFor();
    t.is((await admin.goto(`${url}people`))?.status(), 403);

    await runOk(t, cluster, 'access', 'apply', '--prune');
    await restore();
    t.true(await writes(ann));
    t.like((await jsonOf(t, cluster, 'user', 'list')).users?.at(-1), {
      name: 'ann',
      key: 'request',
      until: { writer: '2099-02-01T00:00:00.000Z' },
    });
    await runOk(t, cluster, 'user', 'revoke', 'ann', 'writer');
    await here.portal.maintain();
    t.false(await writes(ann));
    await runOk(t, cluster, 'user', 'grant', 'ann', 'writer');
    t.true(await writes(ann));
    await runOk(t, cluster, 'user', 'remove', 'ann', '--yes');
    await here.portal.maintain();
    t.false((await rootClient(t, cluster).auth.userList()).includes('ann'));
    t.true(await isRejected(ann));
    t.false(await canRenew(ann));

    await sendRequest(await window.newPage(), url, 'bob', 'curiosity');
    await runOk(t, cluster, 'user', 'reject', 'bob', '--reason', 'ask <your> lead');
    await window.pages().at(-1)?.locator('#ended').getByText('ask <your> lead').waitFor();
  },
);

const newKey = (): string =>
  generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ type: 'spki', format: 'pem' }).toString();

test.serial('requests are opt-in, limited, and give only what was offered and approved', async (t) => {
  const here = await portalHere(t);
  const { cluster, url, events, portal, clock } = here;
  const post = async (path: string, body: object) => {
    const response = await sendPortalRequest({ url, pin: undefined }, { path, body, isSigned: true });
    return { ...JSON.parse(response.body), status: response.status };
  };
  const key = newKey();
  const ask = (fields: object) => post('/request', { name: 'ann', role: 'writer', reason: 'work', key, ...fields });
  t.is((await ask({})).status, 403);
  t.is((await sendPortalRequest({ url, pin: undefined }, { path: '//', body: {}, isSigned: true })).status, 404);
  await here.configure({ requests });
  const refusals: readonly [object, RegExp][] = [
    [{ role: 'root' }, /requested the role "root", which is not offered/],
    [{ name: 'app' }, /app is a user already/],
    [{ name: 'root' }, /administrator/],
    [{ name: 'm1' }, /name of a member/],
    [{ name: '$(id)' }, /not a valid user name/],
    [{ reason: ' \n' }, /reason is missing/],
  ];
  for (const [fields, reason] of refusals) {
    t.not((await ask(fields)).status, 200);
    t.regex(events.at(-1)?.reason ?? '', reason);
  }
  const { id, ticket, waiting } = await ask({});
  t.regex((await ask({ key: newKey() })).error, /already waiting/);
  const fetchKit = (fields = {}) => post(`/join/${id}/certificate`, { ticket, key, ...fields });
  t.is((await fetchKit()).waiting, waiting);
  t.is((await fetchKit({ key: newKey() })).status, 403);
  t.like((await jsonOf(t, cluster, 'access', 'requests')).requests, [
    { name: 'ann', roles: ['writer'], fingerprint: waiting },
  ]);
  t.is(
    (
      await shell(`curl -sk -o /dev/null -w '%{http_code}' -d id=${id} --data-urlencode "key=$KEY" ${url}/people`, {
        KEY: key,
      })
    ).stdout,
    '403',
  );
  await fails(t, cluster, 'user', 'approve', 'ann', '--fingerprint', '0000 0000 0000 0000 0000');
  const { auth } = rootClient(t, cluster);
  t.false((await auth.userList()).includes('ann'));
  await runOk(t, cluster, 'user', 'approve', 'ann', '--fingerprint', waiting, '--until', '1h');
  t.is((await fetchKit({ key: newKey() })).status, 403);
  t.truthy((await fetchKit()).files['ann.crt']);
  clock.aheadMs = 3_601_000;
  await portal.expireGrants();
  t.deepEqual(await auth.userGet('ann'), []);

  const statuses = [];
  for (let count = 0; count < 21; count += 1) statuses.push((await ask({ name: `user${count}` })).status);
  t.deepEqual(statuses.slice(-2), [200, 429]);
  const direct = (count: number) =>
    portal.requests.authorize({ name: `user${count}`, role: 'writer', reason: 'work', key, from: '::1' });
  for (let count = 20; count < 100; count += 1) await direct(count);
  await t.throwsAsync(direct(100), { message: 'too many requests are waiting' });
  const guesses = await Promise.all(
    Array.from({ length: 60 }, () => post('/join/unknown/certificate', { ticket: 'a', key })),
  );
  t.is(guesses[0]?.status, 403);
  t.is((await post('/join/unknown/code', { code: 'AAAA-AAAA' })).status, 429);
});
