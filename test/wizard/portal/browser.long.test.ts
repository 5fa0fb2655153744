import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import type { BrowserContext, Page } from 'playwright-core';
import { defaultKeyType } from '#pki';
import { quoteShell } from '#templates';
import { kitFolderName } from '../../../wizard/operations/portal/kit-name.ts';
import { browserWindow } from '../../support/chromium.ts';
import { testEngine } from '../../support/engines.ts';
import { keyTypesIn } from '../../support/keys.ts';
import { main } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { shared } from '../../support/shared-fixture.ts';
import { shell } from '../../support/shell.ts';
import { answer, openPane } from '../../support/tmux.ts';
import { fileOf, pageKitFolder, runOk, runPageLines, saveDownload, writes } from './kits.ts';
import { type Invitation, runningPortal, type TestPortal } from './portal.ts';

const engine = testEngine();

/** Opens the link, and types the code, by keyboard alone. */
async function enter(window: BrowserContext, { link, code }: Invitation, opened?: Page): Promise<Page> {
  const page = opened ?? (await window.newPage());
  await page.bringToFront();
  await page.goto(link);
  await page.locator('h1 + p').getByText('You are invited to').waitFor();
  await page.locator('#code').focus();
  await page.keyboard.type(code.toLowerCase().replace('-', ' '));
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: 'You get access as' }).waitFor();
  return page;
}

/**
 * Creates the key, and saves the download.
 * @returns the lines that the page shows
 */
async function download(page: Page, portal: TestPortal): Promise<string> {
  const downloaded = page.waitForEvent('download');
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await saveDownload(portal, await downloaded);
  await page.getByRole('heading', { name: 'You have access' }).waitFor();
  return (await page.locator('[data-lines=sh]').textContent()) ?? '';
}

requires('chromium', 'unzip', 'etcdctl', ...(engine === 'etcd' ? ['etcd'] : [])).test(
  `${engine}: from the link to the first put in a browser, by keyboard alone, with the lines of the page`,
  async (t) => {
    const portal = await runningPortal(t, { engine, keyType: defaultKeyType });
    const invitation = await portal.invite('ann');
    const page = await enter(await browserWindow(t), invitation);
    t.regex((await page.textContent('[data-access]')) ?? '', /read and write keys that begin with \/app\//);
    t.regex((await page.textContent('[data-by]')) ?? '', /^\S+ has invited you/);
    const lines = await download(page, portal);
    t.notRegex(lines, /sh -c|[;$]/);
    const folder = pageKitFolder(portal, lines);
    await runOk(t, portal.cluster, 'kv', 'put', '/app/first', 'value');
    const { stdout, stderr } = await runPageLines(portal, lines);
    t.regex(stdout, /renews this kit.*^\/app\/first\n+connected to demo as ann$/ms, stderr);
    t.true(await writes({ name: 'ann', folder }));
    t.deepEqual(keyTypesIn(folder), ['secp384r1']);
    t.regex(fileOf({ name: 'ann', folder }, 'ann.env'), /^#.*\n(export ETCDCTL_.*\n){4}/);
    const elsewhere = await shell(`bash -c '. ${folder}/ann.env && test -f "$ETCDCTL_CERT"'`);
    t.false(elsewhere.failed, elsewhere.stderr);
    await runOk(t, portal.cluster, 'user', 'kit', folder);
    // Nothing is wider than a phone.
    t.true(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'));
  },
);

const sharedPortal = shared(runningPortal);

/** Two clusters with the same name, each with a key of its own. */
const twoPortals = shared(async (t) => {
  const portals = { first: await sharedPortal(t), second: await runningPortal(t) };
  for (const [key, { cluster }] of Object.entries(portals)) await runOk(t, cluster, 'kv', 'put', `/app/${key}`, '1');
  return portals;
});

/**
 * Installs a kit by the printed lines.
 * @returns their output
 */
type Install = (t: ExecutionContext, portal: TestPortal, invitation: Invitation) => Promise<string>;

const ways: Readonly<Record<string, Install>> = {
  async browser(t, portal, invitation) {
    const lines = await download(await enter(await browserWindow(t), invitation), portal);
    const { stdout } = await runPageLines(portal, lines);
    t.deepEqual(readdirSync(join(portal.home, 'Downloads')), []);
    return stdout;
  },
  async join(t, { home }, { link, code, name }) {
    const pane = openPane(t, `cd ${quoteShell(home)} && '${process.execPath}' '${main}' join '${link}'`);
    await pane.shows(/Enter the code/);
    answer(pane, code);
    await pane.shows(/Renew it automatically\?/);
    answer(pane, 'n');
    const screen = await pane.shows(/ended with 0/);
    t.regex(screen, new RegExp(`connected to demo as ${name}`));
    const [, lines = ''] = /next:\s+(.*\n.*)/.exec(screen) ?? [];
    return (await shell(lines)).stdout;
  },
  async curl(t, { home }, { terminal, code, name }) {
    const environment = { HOME: home, LINE: terminal };
    const { stdout } = await shell(`cd && printf '${code}\\nn\\n' | script -qec "$LINE" /dev/null`, environment);
    t.regex(stdout, new RegExp(`Renew it automatically.*^/app/\\w+\\s+connected to demo as ${name}\\s`, 'ms'));
    const [line] = /cd .+ && \. \S+/.exec(stdout) ?? [];
    return (await shell(`${line} && etcdctl get --prefix /app/`, environment)).stdout;
  },
};

for (const [way, install] of Object.entries(ways))
  requires('chromium', 'unzip', 'etcdctl', 'tmux', 'curl', 'openssl', 'script').serial(
    `${way}: one person joins two clusters and replaces one kit, and each kit reaches its own cluster`,
    async (t) => {
      const portals = await twoPortals(t);
      const name = `kim-${way}`;
      const home = join(portals.first.home, `${way}'s R&D`);
      mkdirSync(home);
      const folders = () =>
        readdirSync(home).flatMap((each) => (['Downloads', 'Library'].includes(each) ? [] : join(home, each)));
      const joinOne = async (key: keyof typeof portals): Promise<string[]> => {
        const output = await install(t, { ...portals[key], home }, await portals[key].invite(name));
        t.regex(output, new RegExp(`^/app/${key}$`, 'm'));
        return folders().map((folder) => fileOf({ name, folder }, `${name}.key`));
      };
      const [firstKey] = await joinOne('first');
      const both = await joinOne('second');
      const replaced = await joinOne('first');
      t.deepEqual(
        both.filter((key) => !replaced.includes(key)),
        [firstKey],
      );
      t.is(replaced.length, 2);
      for (const [key, { url }] of Object.entries(portals)) {
        const SETTINGS = join(home, kitFolderName('demo', name, url), `${name}.env`);
        const read = await shell(`bash -c '. "$SETTINGS" && etcdctl get --prefix /app/'`, { SETTINGS });
        t.is(read.stdout, `/app/${key}\n1\n`, read.stderr);
      }
    },
  );

requires('chromium', 'pwsh', 'etcdctl').serial(
  'the lines for PowerShell install a kit that works from any folder',
  async (t) => {
    const { second: portal } = await twoPortals(t);
    const page = await enter(await browserWindow(t), await portal.invite('win'));
    const folder = pageKitFolder(portal, await download(page, portal));
    const lines = await page.textContent('[data-lines=powershell]');
    const LINES = `${lines}\ncd /; . ${folder}/win.ps1; etcdctl get /app/second`;
    const { stdout, stderr } = await runPageLines(portal, 'pwsh -NoProfile -Command "$LINES"', { LINES });
    t.regex(stdout, /renews this kit.*\n\/app\/second\n\nconnected to demo as win\n\/app\/second\n1\n$/s, stderr);
  },
);

requires('chromium').test("an invitation's page leads with what works on the device", async (t) => {
  const { link, terminal } = await (await sharedPortal(t)).invite('lee');
  for (const [system, first] of [
    ['X11; Linux x86_64', terminal],
    ['Macintosh; Intel Mac OS X 10_15_7', terminal],
    ['Windows NT 10.0; Win64; x64', 'The code that you were given'],
    ['Linux; Android 10; K', 'Open this link on your computer'],
    ['iPhone; CPU iPhone OS 18_0 like Mac OS X', 'Open this link on your computer'],
  ] as const) {
    const page = await (await browserWindow(t, { userAgent: `Mozilla/5.0 (${system})` })).newPage();
    await page.goto(link);
    t.true((await page.locator('.card:visible').first().textContent())?.includes(first), system);
    t.true(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'), system);
  }
});

requires('chromium', 'etcdctl').test('the page reports a wrong code, and rejects a used invitation', async (t) => {
  const portal = await sharedPortal(t);
  const invitation = await portal.invite('ann');
  const window = await browserWindow(t);
  const page = await window.newPage();
  await page.goto(invitation.link);
  await page.fill('#code', 'WRNG-CODE');
  await page.keyboard.press('Enter');
  const alert = page.locator('#enter').getByRole('alert');
  await alert.getByText('is not valid, or was used').waitFor();
  const early = await window.newPage();
  await early.clock.setFixedTime(Date.now() - 3_600_000);
  await enter(window, invitation, early);
  await early.getByRole('alert').getByText('60 minutes behind').waitFor();
  const first = await enter(window, invitation);
  await download(first, portal);
  const second = await (await browserWindow(t)).newPage();
  await second.goto(invitation.link);
  await second.fill('#code', invitation.code);
  await second.keyboard.press('Enter');
  await second.getByRole('heading', { name: 'This invitation was used already' }).waitFor();
  t.false(await second.isVisible('#offer'));
});

requires('chromium').test('an administrator approves a key on the page of people; others do not see it', async (t) => {
  const portal = await runningPortal(t);
  const { cluster } = portal;
  const { link, ...invitation } = await portal.invite('ann', '--approve');
  const { origin } = new URL(link);
  const page = await enter(await browserWindow(t), { link, ...invitation });
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: 'Waiting for an administrator' }).waitFor();
  const fingerprint = (await page.textContent('[data-fingerprint]')) ?? '';
  await page.reload();
  await page.getByText(fingerprint).waitFor();
  const downloaded = page.waitForEvent('download', { timeout: 90_000 });

  const signedIn = (name: string) => {
    const kit = cluster.at(`users/${name}/${name}`);
    return browserWindow(t, { clientCertificates: [{ origin, certPath: `${kit}.crt`, keyPath: `${kit}.key` }] });
  };
  const others = await (await signedIn('app')).newPage();
  t.is((await others.goto(`${origin}/people`))?.status(), 403);
  const people = await (await signedIn('root')).newPage();
  await people.goto(`${origin}/people`);
  await people.getByText(fingerprint).waitFor();
  await people.getByRole('button', { name: 'Approve the key of ann' }).click();
  await downloaded;
  await people.getByRole('status').getByText('ann: key approved').waitFor();
  await people.reload();
  t.regex((await people.textContent('tbody')) ?? '', /annwriterplanChrome on Linux valid/);
});

requires('chromium').test('a page of another site can do nothing with the certificate of a browser', async (t) => {
  const portal = await sharedPortal(t);
  const kit = portal.cluster.at('users/root/root');
  const answer = execFileSync(
    'curl',
    [
      '-sk',
      '--cert',
      `${kit}.crt`,
      '--key',
      `${kit}.key`,
      '-H',
      'origin: https://elsewhere.example',
      '-d',
      'id=a&key=b',
    ].concat(`${portal.url}/people`),
    { encoding: 'utf8' },
  );
  t.regex(answer, /from another site/);
});
