// The administration pages behind nginx, on the included store with three members, and with single sign-on.

import type { ExecutionContext } from 'ava';
import { parse } from 'csv-parse/sync';
import { dayMs } from '#pki';
import { browserPage } from '../../../support/chromium.ts';
import { asUser, etcdctlFor } from '../../../support/etcdctl.ts';
import { rootClient } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { shared } from '../../../support/shared-fixture.ts';
import { shell } from '../../../support/shell.ts';
import { portalHere } from '../here.ts';
import { invitationOf, jsonOf, runOk } from '../kits.ts';
import { behindNginx } from '../nginx.ts';
import { newPublicKey } from '../pages/requests.ts';
import { heading, press, signIn } from '../pages/scene.ts';
import { runningProvider } from '../provider.ts';
import { alertsOf, signInWithLink } from './site.ts';

const siteOf = shared(async (t) => {
  const provider = await runningProvider(t, true);
  const direct = await portalHere(t, {}, { count: 3 });
  const nginx = await behindNginx(t, direct.url);
  await provider.signIn.start(`${nginx.url}sign-in/callback`);
  const caFile = provider.signIn.environment.NODE_EXTRA_CA_CERTS;
  await direct.configure({ url: nginx.url, signIn: { ...provider.signIn.settings, caFile } });
  await direct.portal.reload();
  const here = { ...direct, url: nginx.url.slice(0, -1) };
  return { ...here, ...(await signInWithLink(t, here)), directory: provider.directory };
});

async function openSite(t: ExecutionContext) {
  const site = await siteOf(t);
  const run = (line: string) => runOk(t, site.cluster, ...line.split(' '));
  async function csv(query = ''): Promise<Record<string, string>[]> {
    const response = await site.page.request.get(`${site.url}/people/history.csv${query}`);
    return parse(await response.text(), { columns: true });
  }
  /** Runs a line of the page as a shell would, and returns the arguments that `quorate` gets. */
  async function runPasted(line: string): Promise<readonly string[]> {
    const { stdout } = await shell(`quorate() { printf '%s\\0' "$@"; }\n${line}`);
    const args = stdout.split('\0').slice(0, -1);
    await runOk(t, site.cluster, ...args.slice(0, 2), '--yes', '--dir', site.cluster.dir, ...args.slice(2));
    return args;
  }
  return { ...site, run, csv, runPasted };
}

const inBrowser = requires('chromium', 'nginx', 'etcdctl', 'openssl').serial;

inBrowser('a search for a key lists who can access it, and who could, as the command does', async (t) => {
  const { page, cluster, run, open, accessTo, csv } = await openSite(t);
  await run('user add wide --readwrite /');
  await run('user add viewer --read /billing/ --write /elsewhere/');
  await run('user add clerk --write /billing/invoices/');
  await run('user add former --write /billing/');
  await run('user remove former --yes');
  await open('?q=former');
  await page.getByText('The history has events of former.').waitFor();
  await open('/roles');
  await page.getByRole('searchbox').fill('/billing/');
  await press(page, 'Search');
  await page.getByText('2 users may write it now, and 3 may read it.').waitFor();
  t.regex(await page.getByRole('row', { name: /^former / }).innerText(), /write.*ended/s);
  t.is(await page.textContent('#below'), 'clerk-writer: write keys that begin with /billing/invoices/');
  const key = '/billing/invoices/2027';
  t.deepEqual(await accessTo(key), [
    'clerk write',
    'root read',
    'root write',
    'viewer read',
    'wide read',
    'wide write',
  ]);
  const rows = await csv(`?key=${key}`);
  const printed = (await cluster.run(['access', 'history', '--key', key, '--csv'])).stdout;
  t.deepEqual(
    rows.map(({ permissions: _, ...row }) => row),
    parse(printed, { columns: true }),
  );
  t.is((await csv()).find(({ user }) => user === 'clerk')?.permissions, 'write prefix /billing/invoices/');
  await accessTo('<b>"x');
  t.is(await page.locator('h2 b').count(), 0);
  t.is(await page.getByRole('searchbox').inputValue(), '<b>"x');
});

inBrowser('a role that was granted with etcdctl is listed at once, with the time when it was noticed', async (t) => {
  const { page, cluster, run, open, accessTo, csv } = await openSite(t);
  await run('user add quiet --read /quiet/');
  await etcdctlFor(asUser(cluster, 'root'))('user', 'grant-role', 'quiet', 'writer');
  t.true((await accessTo('/app/a')).includes('quiet write'));
  t.regex(await page.getByRole('row', { name: /^quiet / }).innerText(), /noticed at/);
  const { grants = [] } = await jsonOf(t, cluster, 'access', 'history', '--key', '/app/a', '--user', 'quiet');
  t.like(grants, [{ access: 'readwrite', grantedBy: 'unknown' }]);
  t.regex((await csv()).find(({ user, role }) => user === 'quiet' && role === 'writer')?.note ?? '', /noticed/);
  await open('/history?user=quiet');
  t.regex(await alertsOf(page), /the history lacks changes in the store to quiet; quorate upkeep records them/);
  await run('upkeep');
  await page.reload();
  t.is(await alertsOf(page), '');
  t.regex(await page.getByRole('row', { name: 'granted role writer' }).innerText(), /^noticed at/);
  await page.getByRole('link', { name: 'Events of all users' }).click();
  await page.getByRole('heading', { name: /^\d+ events$/ }).waitFor();
});

inBrowser("a user's row has the state of their kit, and a role counts who can't sign in", async (t) => {
  const { page, cluster, run, open, textOf, csv } = await openSite(t);
  await run('role add jobs --read /jobs/');
  await run('user add svc-1 --role jobs');
  await run('invite absent --role jobs');
  t.regex(await textOf('svc-1'), /certificate: \d+ days left/);
  await run('cert revoke svc-1 --yes');
  t.regex(await textOf('svc-1'), /certificate: revoked\s+no valid credential/);
  const printed = (await cluster.run(['access', 'history', '--key', '/jobs/a', '--csv'])).stdout;
  for (const rows of [await csv('?key=/jobs/a'), parse<Record<string, string>>(printed, { columns: true })])
    t.deepEqual(rows.flatMap(({ user, note }) => (note === 'no valid credential' ? user : [])).sort(), [
      'absent',
      'svc-1',
    ]);
  t.like(await jsonOf(t, cluster, 'access', 'explain', 'svc-1', '/jobs/a'), { lacksCredential: true });
  await open('/roles');
  t.regex(await page.getByRole('row', { name: /^root / }).innerText(), /every key\s+manage users, roles and members/);
  await page
    .getByRole('row', { name: /^jobs / })
    .getByText('2 with no valid credential')
    .click();
  await heading(page, '2 users with the role jobs');
  await run('cert renew svc-1 --new-key --yes');
  t.regex(await textOf('svc-1'), /certificate: \d+ days left/);
});

inBrowser('the commands beside a user of single sign-on and their device end that access', async (t) => {
  const site = await openSite(t);
  const { page, row, textOf, accessTo, runPasted } = site;
  const proxy = { url: site.url, fault: undefined, seen: new Set<string>() };
  const user = await browserPage(t);
  await signIn({ ...site, proxy, t, page: user, name: 'sue' });
  await press(user, 'Create my key');
  await heading(user, 'You have access');
  t.regex(await textOf('sue'), /writer.*single sign-on.*Chrome on Linux valid/s);
  t.true((await accessTo('/app/a')).includes('sue write'));
  for (const [summary, label, effect] of [
    ['Revoke', /^Copy quorate device revoke/, async () => t.regex(await textOf('sue'), /Chrome on Linux revoked/)],
    ['End access', /^Copy quorate user remove/, async () => t.false((await accessTo('/app/a')).includes('sue write'))],
  ] as const) {
    await (await row('sue')).getByText(summary, { exact: true }).click();
    await page.getByRole('button', { name: label }).click();
    await page.getByText('Copied').waitFor();
    t.true(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'));
    await runPasted(await page.evaluate<string>('navigator.clipboard.readText()'));
    await effect();
  }
});

inBrowser('a name stays text on the page, in the CSV file, and in the commands', async (t) => {
  const { cluster, row, csv, runPasted } = await openSite(t);
  const { auth } = rootClient(t, cluster);
  const names = ["=a'b $(echo x) <i>c</i>", '--all'];
  for (const name of [...names, 'two\rlines']) {
    await auth.userAdd(name, undefined);
    await auth.userGrantRole(name, 'writer');
  }
  t.true((await csv()).some(({ user }) => user === `'${names[0]}`));
  t.is(await (await row('two lines')).locator('code').count(), 0);
  for (const name of names) {
    const [revoke = '', remove = ''] = await (await row(name)).locator('code').allTextContents();
    t.deepEqual((await runPasted(revoke)).slice(-2), [name, 'writer']);
    t.deepEqual(await auth.userGet(name), []);
    await runPasted(remove);
    t.false((await auth.userList()).includes(name));
  }
  await auth.userDelete('two\rlines');
});

inBrowser('Withdraw reports success once, and only if no link of the user works', async (t) => {
  const site = await openSite(t);
  const { page, cluster, run, open } = site;
  const withdraw = async (meanwhile: () => Promise<unknown>): Promise<string> => {
    await open('?q=wes');
    await meanwhile();
    await press(page, 'Withdraw the invitation of wes');
    return page.locator('[role=alert], [role=status]').innerText();
  };
  await run('invite wes --role writer');
  t.regex(await withdraw(() => run('invite wes')), /^Your .* changed in the meantime \(wes: invited again/);
  t.is(await withdraw(async () => {}), 'wes: invitation withdrawn');
  await page.reload();
  t.is(await page.getByRole('status').count(), 0);
  const { link, code } = await invitationOf(t, cluster, 'wes');
  const { portal } = site;
  const id = new URL(link).pathname.split('/').at(-1) ?? '';
  t.regex(await withdraw(() => portal.enrolment.join(id, { code }, { key: newPublicKey() })), /wes has already joined/);
});

inBrowser('end dates have their time, and an expired role leaves a note', async (t) => {
  const { page, portal, clock, run, open, textOf } = await openSite(t);
  await run('user add temp --role writer --until 2099-02-15T00:30Z');
  await run('user grant temp root --until 1h --yes');
  await run('user add gone --role writer');
  await run('user revoke gone writer --yes');
  t.regex(await textOf('temp'), /until 2099-02-15 00:30 UTC/);
  await open('?q=no+access');
  t.deepEqual(await page.getByRole('rowheader').allTextContents(), ['gone']);
  clock.aheadMs = dayMs / 12;
  t.teardown(() => {
    clock.aheadMs = 0;
  });
  await portal.expireGrants();
  clock.aheadMs = 0;
  t.regex(await textOf('temp'), /role root expired \d{4}-/);
});
