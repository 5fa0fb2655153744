// A portal behind the faulty proxy, and what users do on its pages.

import assert from 'node:assert';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { strFromU8, unzipSync } from 'fflate';
import type { Page } from 'playwright-core';
import { createAdminLink } from '../../../../wizard/access/records/admin-links.ts';
import type { ApprovalContext } from '../../../../wizard/access/records/decisions.ts';
import { browserPage } from '../../../support/chromium.ts';
import { type PortalHere, portalHere } from '../here.ts';
import { invitationOf } from '../kits.ts';
import type { Invitation } from '../portal.ts';
import { runningProvider, type TestProvider } from '../provider.ts';
import { type FaultyProxy, faultyProxy } from './proxy.ts';

export interface Site extends PortalHere, Pick<TestProvider, 'directory'> {
  readonly proxy: FaultyProxy;
}

/** One user at one page. */
export interface Scene extends Site {
  readonly t: ExecutionContext;
  readonly page: Page;
  readonly name: string;
}

export async function createSite(t: ExecutionContext): Promise<Site> {
  const { directory, signIn } = await runningProvider(t, true);
  const here = await portalHere(t);
  const proxy = await faultyProxy(t, here.url);
  await signIn.start(`${proxy.url}/sign-in/callback`);
  await here.configure({
    url: `${proxy.url}/`,
    requests: { roles: ['writer', 'root'] },
    signIn: { ...signIn.settings, caFile: signIn.environment.NODE_EXTRA_CA_CERTS },
  });
  await here.portal.reload();
  return { ...here, url: proxy.url, proxy, directory };
}

let users = 0;
export const newName = (): string => `u${++users}x`;

/** A new browser at the portal. */
export async function openScene(t: ExecutionContext, site: Site, name = newName()): Promise<Scene> {
  return { ...site, t, page: await browserPage(t), name };
}

export const heading = (page: Page, name: string): Promise<void> => page.getByRole('heading', { name }).waitFor();

/** Does not wait for the page that follows, which may never arrive. */
export const press = (page: Page, name: string): Promise<void> =>
  page.getByRole('button', { name }).click({ noWaitAfter: true });

export const invite = ({ t, cluster, name }: Scene, ...options: readonly string[]): Promise<Invitation> =>
  invitationOf(t, cluster, name, '--role', 'writer', ...options);

export const adminLink = async ({ portal, url }: Site): Promise<string> =>
  `${url}/people/link#${await createAdminLink((await portal.connection()).store, 'boss', portal.now())}`;

export const deskOf = async ({ portal }: Site): Promise<ApprovalContext> => ({
  store: (await portal.connection()).store,
  revocations: await portal.register.revocations(),
  now: portal.now(),
  by: 'boss',
  record: portal.history.record.bind(portal.history),
});

export async function signInAsAdmin(scene: Scene): Promise<void> {
  const { page, portal, url } = scene;
  const token = new URL(await adminLink(scene)).hash.slice(1);
  const value = await portal.administrators.openSession(token, undefined, '');
  await page.context().addCookies([{ name: '__Host-administrator', value, url, secure: true }]);
}

export async function openAdminPage(scene: Scene, path = ''): Promise<void> {
  await signInAsAdmin(scene);
  await scene.page.goto(`${scene.url}/people${path}`);
}

export async function enterCode(page: Page, code: string): Promise<void> {
  await page.fill('#code', code);
  await press(page, 'Continue');
}

export async function openOffer(page: Page, { link, code }: Invitation): Promise<void> {
  await page.goto(link);
  await enterCode(page, code);
  await heading(page, 'You get access as');
}

export async function fillRequest({ page, url, name }: Scene, reason = 'work'): Promise<void> {
  await page.goto(`${url}/request`);
  await page.fill('#name', name);
  await page.fill('#reason', reason);
}

/**
 * Signs in at the provider with the browser's cookies, starting at `address`. It renders none of the provider's pages,
 * which would take most of the table's time.
 * @returns The address of the portal's last callback. The first one only asks for a consent to renewals.
 */
export async function callbackAfterSignIn(
  { page, directory, name, url }: Scene,
  address = `${url}/sign-in`,
): Promise<string> {
  directory.set(name, { groups: ['dev'] });
  const options = { maxRedirects: 0 };
  for (let [next, callbacks] = [address, 0]; ;) {
    if (next.startsWith(`${url}/sign-in/callback`) && ++callbacks === 2) return next;
    let response = await page.request.get(next, options);
    const [, prompt] = /name="prompt" value="(\w+)"/.exec(await response.text()) ?? [];
    if (prompt !== undefined)
      response = await page.request.post(next, { ...options, form: { prompt, login: name, password: 'any' } });
    const { location } = response.headers();
    assert(location !== undefined, await response.text());
    next = new URL(location, next).href;
  }
}

export const signIn = async (scene: Scene, address?: string) =>
  scene.page.goto(await callbackAfterSignIn(scene, address));

export const eventsOf = ({ portal, name }: Scene, kind: string) =>
  portal.history.events.filter((event) => event.user === name && event.kind === kind);

export const recordsOfUser = async ({ portal, name }: Scene) =>
  (await (await portal.connection()).records.invitations()).filter((each) => each.name === name);

/** Checks that the page offers a kit whose key belongs to the user's only certificate. */
export async function checkKit({ t, page, portal, name }: Scene): Promise<void> {
  await heading(page, 'You have access');
  const [download] = await Promise.all([page.waitForEvent('download'), page.click('[data-file]')]);
  const files = Object.entries(unzipSync(readFileSync(await download.path())));
  const [, key] = files.find(([path]) => path.endsWith(`/${name}.key`)) ?? [];
  assert(key !== undefined);
  const issued = await (await portal.connection()).records.certificates(name);
  t.deepEqual(
    issued.map(({ certificate }) => new X509Certificate(certificate).checkPrivateKey(createPrivateKey(strFromU8(key)))),
    [true],
  );
}
