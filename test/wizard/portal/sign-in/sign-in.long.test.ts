import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import test, { type ExecutionContext } from 'ava';
import { unzipSync } from 'fflate';
import type { Page } from 'playwright-core';
import { Sessions } from '../../../../wizard/portal/sessions.ts';
import { browserPage } from '../../../support/chromium.ts';
import { testEngine } from '../../../support/engines.ts';
import { main, quorate, runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { shared } from '../../../support/shared-fixture.ts';
import { inKit } from '../../../support/shell.ts';
import { runPageLines } from '../kits.ts';
import { runningPortal } from '../portal.ts';
import { runningProvider } from '../provider.ts';
import { consentToRenewals, signInAs, signInAtPortal } from './pages.ts';

const engine = testEngine();

/** Makes the key in the browser, and unpacks what it downloads. */
async function downloadedKit(page: Page, home: string, name: string): Promise<string> {
  const [download] = await Promise.all([page.waitForEvent('download'), page.click('#get')]);
  const files = unzipSync(readFileSync(await download.path()));
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(home, path)), { recursive: true });
    writeFileSync(join(home, path), content, { mode: 0o600 });
  }
  return join(home, dirname(Object.keys(files).find((path) => path.endsWith(`/${name}.env`)) ?? ''));
}

async function withProvider(t: ExecutionContext, hasSecret: boolean) {
  const provider = await runningProvider(t, hasSecret);
  return { ...provider, portal: await runningPortal(t, { engine, signIn: provider.signIn }) };
}

/** By the type of the portal's OAuth client. */
const portals = { confidential: shared((t) => withProvider(t, true)), public: shared((t) => withProvider(t, false)) };

const programs = ['chromium', 'openssl', 'etcdctl', ...(engine === 'etcd' ? ['etcd'] : [])];

requires(...programs).serial(
  `${engine}: an employee signs in with a browser, and loses access with the group`,
  async (t) => {
    const { portal, directory } = await portals.public(t);
    const { cluster, home } = portal;
    directory.set('17', { name: 'ann', groups: ['dev', 'staff'] });
    const page = await browserPage(t);
    await signInAtPortal(page, portal, '17');
    await page.waitForSelector('text=You get access as ann');
    t.is(await page.textContent('[data-access]'), 'read and write keys that begin with /app/');
    const kit = await downloadedKit(page, home, 'ann');
    t.is((await inKit(kit, 'ann', 'etcdctl put /app/hello world')).stdout, 'OK\n');

    // The user is not in the plan, and stays.
    const pruned = await cluster.run(['access', 'apply', '--prune']);
    t.is(pruned.code, 0, pruned.stderr);
    t.is((await cluster.run(['plan'])).code, 0);
    const { users } = JSON.parse((await cluster.run(['user', 'list', '--json'])).stdout);
    t.like(users.at(-1), { name: 'ann', roles: ['writer'], key: 'sign-in' });

    // At once, with a refresh token that is good once.
    for (const renewed of await Promise.all([quorate(['user', 'renew', kit]), quorate(['user', 'renew', kit])]))
      t.is(renewed.code, 0, renewed.stderr);
    t.is((await inKit(kit, 'ann', 'etcdctl get --print-value-only /app/hello')).stdout, 'world\n');
    directory.set('17', { name: 'ann', groups: ['staff'] });
    const refused = await runHere(['user', 'renew', kit]);
    t.is(refused.code, 1);
    t.regex(refused.stderr, /your account no longer has access/);
    t.regex((await inKit(kit, 'ann', 'etcdctl get /app/hello')).stderr, /permission denied/);
    await signInAtPortal(page, portal, '17');
    t.regex((await page.textContent('#ended')) ?? '', /None of your groups has access/);
    const removed = await cluster.run(['user', 'remove', 'ann', '--yes']);
    t.is(removed.code, 0, removed.stderr);
    t.is((await cluster.run(['plan'])).code, 0);
    for (const name of ['ann', 'renamed']) {
      directory.set('17', { name, groups: ['dev'] });
      await signInAtPortal(page, portal, '17');
      t.regex((await page.textContent('#ended')) ?? '', /An administrator has ended your access/, name);
    }
  },
);

for (const client of ['public', 'confidential'] as const)
  requires(...programs).serial(
    `${engine}: quorate join signs in with a ${client} client, and a disabled account loses access`,
    async (t) => {
      const { portal, directory, toggle } = await portals[client](t);
      directory.set('ben', { groups: ['dev'] });
      const page = await browserPage(t);
      await page.goto(portal.url);
      const [, address = ''] = /'(.*)'/.exec((await page.textContent('code')) ?? '') ?? [];
      const kit = join(portal.home, 'ben');
      const joining = spawn(process.execPath, [main, 'join', address, '--out', kit], {
        stdio: ['ignore', 'ignore', 'pipe'],
      });
      const ended = once(joining, 'close');
      for await (const line of createInterface(joining.stderr)) {
        const [, where, code] = /account at (\S+), with the code (\S+)/.exec(line) ?? [];
        if (where === undefined || code === undefined) continue;
        await page.goto(where);
        // A client with a secret uses the portal's page, and a public one the provider's device flow.
        if (client === 'confidential') {
          await page.fill('#code', code);
          await page.click('text=Continue');
          await page.click('text="Sign in"');
          await signInAs(page, 'ben');
          await consentToRenewals(page);
        } else {
          await page.fill('[name=user_code]', code);
          await page.click('button[type=submit]');
          await page.click('button[type=submit]');
          await signInAs(page, 'ben');
        }
      }
      t.deepEqual(await ended, [0, null]);
      t.is((await inKit(kit, 'ben', 'etcdctl put /app/hello world')).stdout, 'OK\n');

      // Nobody loses anything because the provider is down.
      await toggle();
      const unanswered = await runHere(['user', 'renew', kit]);
      t.regex(unanswered.stderr, /the sign-in provider is unavailable/);
      t.is((await inKit(kit, 'ben', 'etcdctl get --print-value-only /app/hello')).stdout, 'world\n');
      await toggle();
      directory.delete('ben');
      const refused = await runHere(['user', 'renew', kit]);
      t.is(refused.code, 1);
      t.is(portal.events.findLast(({ event }) => event === 'refused')?.reason, 'ben was disabled or signed out');
      t.regex((await inKit(kit, 'ben', 'etcdctl get /app/hello')).stderr, /permission denied/);
    },
  );

requires(...programs).serial(
  `${engine}: nobody signs in under another name, or with the answer to another sign-in`,
  async (t) => {
    const { portal, directory, signIn } = await portals.public(t);
    const page = await browserPage(t);
    const listUsers = async () => JSON.parse((await portal.cluster.run(['user', 'list', '--json'])).stdout).users;
    const before = await listUsers();
    const names = {
      '<b onclick=alert(1)>ann</b>': /not a valid user name/,
      root: /root is the administrator/,
      rооt: /mixes letters|looks like/,
      m1: /the name of a member/,
      app: /app is a user already/,
    };
    for (const [name, reason] of Object.entries(names)) {
      directory.set('mallory', { name, groups: ['ops'] });
      await signInAtPortal(page, portal, 'mallory');
      t.regex((await page.textContent('#ended')) ?? '', /administrator/);
      t.regex(portal.events.at(-1)?.reason ?? '', reason);
    }
    await page.goto(portal.url);
    await page.click('text="Sign in"');
    await page.goto(`${portal.url}/sign-in/callback?code=stolen&state=wrong&iss=${signIn.settings.issuer}`);
    t.regex((await page.textContent('#ended')) ?? '', /was started in another browser/);
    t.regex(portal.events.at(-1)?.reason ?? '', /state/);
    t.deepEqual(await listUsers(), before);
  },
);

requires(...programs).serial(
  'without a refresh token, the kit says when to sign in again, and sets up no renewal',
  async (t) => {
    const { portal, directory } = await portals.confidential(t);
    directory.set('eve', { groups: ['dev'], once: true });
    const page = await browserPage(t);
    await signInAtPortal(page, portal, 'eve');
    const kit = await downloadedKit(page, portal.home, 'eve');
    const date = / by \d{4}-\d\d-\d\d \d\d:\d\d UTC/;
    t.regex(await page.innerText('#done'), date);
    t.notRegex(await page.innerText('#done'), /automatic renewal/);
    t.regex(readFileSync(join(kit, 'README.md'), 'utf8'), date);
    const setup = await runPageLines(portal, 'sh "$KIT/.setup.sh"', { KIT: kit });
    t.regex(setup.stdout, date);
    t.regex(setup.stdout, /connected to demo as eve/);
    t.notRegex(setup.stdout + setup.stderr, /renews this kit|warning|error/);
    const refused = await runHere(['user', 'renew', kit]);
    t.is(refused.code, 1);
    t.regex(
      refused.stderr,
      /this kit works until it expires, and then you have to sign in again\nhint: quorate join 'https:\/\/localhost:\d+\/#[\w-]{43}'/,
    );
    t.is((await inKit(kit, 'eve', 'etcdctl put /app/hello world')).stdout, 'OK\n');
  },
);

test('a session ticket works once and expires, and the oldest is evicted at the limit', (t) => {
  const dropped: string[] = [];
  const sessions = new Sessions<string>(1_000, 2, (content) => dropped.push(content));
  const at = (ms: number): Date => new Date(1_700_000_000_000 + ms);
  const [a, b, c] = [sessions.add('a', at(0)), sessions.add('b', at(1)), sessions.add('c', at(2))];
  t.is(sessions.take(a, at(3)), undefined);
  t.is(sessions.take(b, at(3)), 'b');
  t.is(sessions.take(b, at(3)), undefined);
  t.is(sessions.take(c, at(1_002)), undefined);
  t.deepEqual(dropped, ['a']);
});
