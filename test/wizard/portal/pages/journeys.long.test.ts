// The portal's pages in Chromium: several tabs and browsers, and what an administrator can look up.

import { createPublicKey } from 'node:crypto';
import test, { type ExecutionContext } from 'ava';
import { dayMs, shortFingerprint } from '#pki';
import { stampEvents } from '../../../../wizard/access/history/events.ts';
import { storeEvents } from '../../../../wizard/access/records/history.ts';
import { maxCodeTries } from '../../../../wizard/access/records/invitations.ts';
import { approveInvitation, withdrawInvitation } from '../../../../wizard/portal/decisions.ts';
import { requires } from '../../../support/required-tools.ts';
import { shared } from '../../../support/shared-fixture.ts';
import { runOk } from '../kits.ts';
import { newPublicKey, requestAccess } from './requests.ts';
import {
  adminLink,
  checkKit,
  createSite,
  deskOf,
  enterCode,
  eventsOf,
  fillRequest,
  heading,
  invite,
  openAdminPage,
  openOffer,
  openScene,
  press,
  recordsOfUser,
  type Scene,
} from './scene.ts';

const siteOf = shared(createSite);
const inBrowser = requires('chromium', 'openssl').serial;
const newScene = async (t: ExecutionContext, name?: string): Promise<Scene> => openScene(t, await siteOf(t), name);

const fingerprintOf = async ({ page }: Scene): Promise<string> => {
  await heading(page, 'Waiting for an administrator');
  return (await page.textContent('[data-fingerprint]')) ?? '';
};

inBrowser('a waiting browser is disturbed by the key of a second browser, but not by its code', async (t) => {
  const first = await newScene(t);
  const second = await newScene(t, first.name);
  const invitation = await invite(first, '--approve');
  await openOffer(first.page, invitation);
  await press(first.page, 'Create my key');
  const fingerprint = await fingerprintOf(first);
  const [{ id, key } = { id: '', key: '' }] = await recordsOfUser(first);
  await openOffer(second.page, invitation);
  await first.page.reload();
  t.is(await fingerprintOf(first), fingerprint);

  await press(second.page, 'Create my key');
  const replacement = await fingerprintOf(second);
  await heading(first.page, 'another browser or terminal has sent a key');
  await runOk(t, first.cluster, 'user', 'approve', first.name, '--fingerprint', replacement);
  await second.page.reload();
  await checkKit(second);
  await openAdminPage(first);
  const late = await first.page.request.post(`${first.url}/people`, { form: { id, key: key ?? '' } });
  t.regex(await late.text(), /answered or changed in the meantime/);
});

inBrowser('two tabs send one request, and show its rejection after a reload', async (t) => {
  const first = await newScene(t);
  const second = { ...first, page: await first.page.context().newPage() };
  for (const tab of [first, second]) await fillRequest(tab);
  await press(first.page, 'Send request');
  const fingerprint = await fingerprintOf(first);
  await press(second.page, 'Send request');
  t.is(await fingerprintOf(second), fingerprint);
  await runOk(t, first.cluster, 'user', 'reject', first.name, '--reason', 'ask <b>first</b>');
  const rejection = first.page.locator('#ended').getByText(/rejected your request\.\s*ask <b>first<\/b>/);
  await rejection.waitFor();
  await first.page.reload();
  await rejection.waitFor();
});

test.serial('a repeated request neither changes the first, nor undoes its rejection', async (t) => {
  const { portal, cluster } = await siteOf(t);
  const terms = { name: 'rex', role: 'writer', reason: 'work', from: '::1', ticket: 't'.repeat(32) };
  const key = newPublicKey();
  const { id } = await portal.requests.authorize({ ...terms, key });
  const repeat = (more: object) => portal.requests.authorize({ ...terms, key, ...more });
  t.like(await repeat({ role: 'root', key: newPublicKey() }), { id, key, request: { role: 'writer' } });
  await t.throwsAsync(repeat({ ticket: 'u'.repeat(32) }), { message: /already waiting/ });
  await runOk(t, cluster, 'user', 'reject', 'rex');
  await t.throwsAsync(repeat({}), { message: /has rejected your request/ });
});

test.serial('a waiting client learns of a rejection before the command has notified the portal', async (t) => {
  const site = await siteOf(t);
  const { enrolment, requests } = site.portal;
  const key = newPublicKey();
  const request = await requests.authorize({ name: 'rita', role: 'writer', reason: 'work', from: '::1', key });
  const poll = () => enrolment.join(request.id, { ticket: request.secret }, { key });
  await poll();
  const desk = await deskOf(site);
  const record: typeof desk.record = async (events, at) => {
    const stamped = stampEvents([], events, at);
    await storeEvents(desk.store, stamped);
    return stamped;
  };
  await withdrawInvitation({ ...desk, record }, request, 'not yet');
  await t.throwsAsync(poll(), { message: 'an administrator has rejected your request (not yet)' });
});

inBrowser("a withdrawn request can't be approved, or be swapped for another with its ticket or key", async (t) => {
  const scene = await newScene(t);
  const { page, portal, url, name, cluster } = scene;
  const first = await requestAccess(scene);
  const { id, key = '', secret: ticket } = first;
  await t.throwsAsync(portal.enrolment.retract(id, 'another ticket'), { message: /not valid/ });
  await portal.enrolment.retract(id, ticket);

  // A command deletes the records that are no longer needed.
  await runOk(t, cluster, 'access', 'requests');
  const swap = { name, role: 'root', reason: 'work', key, from: '::1' };
  t.like(await portal.requests.authorize({ ...swap, ticket }), { retracted: true, request: { role: 'writer' } });
  await t.throwsAsync(portal.requests.authorize(swap), { message: 'a request with this key was withdrawn' });
  await openAdminPage(scene, `?q=${name}`);
  t.notRegex(await page.innerText('main'), /asks for|expired without/);
  const late = await page.request.post(`${url}/people`, { form: { id, key } });
  t.regex(await late.text(), /has withdrawn the request/);
  // A command has read the request before it was withdrawn.
  await t.throwsAsync(approveInvitation(await deskOf(scene), first, { offered: ['writer'], until: undefined }), {
    message: `${name} has withdrawn this request`,
  });
  t.deepEqual(eventsOf(scene, 'granted'), []);

  const second = await requestAccess(scene);
  await runOk(
    t,
    cluster,
    'user',
    'approve',
    name,
    '--fingerprint',
    shortFingerprint(createPublicKey(second.key ?? '')),
  );
  await t.throwsAsync(portal.enrolment.retract(second.id, second.secret), { message: /not a request that waits/ });
});

inBrowser('a decision that differs from the one taken is refused', async (t) => {
  const scene = await newScene(t);
  const { page, url } = scene;
  const { id, key = '' } = await requestAccess(scene);
  await openAdminPage(scene);
  const submit = async (form: object) =>
    (await page.request.post(`${url}/people`, { form: { id, key, ...form } })).text();
  t.regex(await submit({ until: '20270-01-31' }), /is not a valid date/);
  t.regex(await submit({ until: '2099-01-31' }), /role="status"/);
  for (const form of [{ until: '2098-01-31' }, { until: '' }, { action: 'reject' }])
    t.regex(await submit(form), /in the meantime \(\w+: granted role writer until 2099-01-31, by boss\)/);
  t.is(eventsOf(scene, 'granted').length, 1);
});

inBrowser("an administrator's link works in one browser, also in a tab that has refused another", async (t) => {
  const [owner, other] = [await newScene(t), await newScene(t)];
  const link = await adminLink(owner);
  for (const page of [owner.page, await owner.page.context().newPage()]) {
    await page.goto(link);
    await page.getByRole('button', { name: 'Sign out' }).waitFor();
  }
  await other.page.goto(link);
  await other.page.getByRole('alert').getByText('this link was used').waitFor();
  await other.page.goto(await adminLink(other));
  await other.page.getByRole('button', { name: 'Sign out' }).waitFor();
  t.is((await other.page.goto(`${other.url}/people/?q=a`))?.url(), `${other.url}/people?q=a`);
});

inBrowser("a name leads to that user's history, and a role to its holders", async (t) => {
  const scene = await newScene(t, 'ted');
  const { page, cluster } = scene;
  await invite(scene);
  await runOk(t, cluster, 'invite', 'teddy', '--read', '/news/');
  await runOk(t, cluster, 'user', 'add', 'writer2', '--role', 'teddy-reader');
  await openAdminPage(scene, '?q=ted');
  await page
    .getByRole('row', { name: /^ted Roles / })
    .getByRole('link', { name: 'ted', exact: true })
    .click();
  await heading(page, '2 events of ted');
  await page.getByRole('searchbox').fill('invited');
  await press(page, 'Search');
  await heading(page, '1 event of ted');
  await page.goto(`${scene.url}/people/roles`);
  await page
    .getByRole('row', { name: /^writer / })
    .getByRole('link', { name: /^\d+ users?$/ })
    .click();
  await heading(page, 'with the role writer');
  t.deepEqual(await page.getByRole('rowheader', { name: /^(ted|writer)/ }).allTextContents(), ['ted']);
  await page.goto(`${scene.url}/people/history?user=${encodeURIComponent('"><b>x')}`);
  t.is(await page.textContent('h2'), '0 events of "><b>x');
});

inBrowser('the administrator sees which invitations are open, and why the others and access have ended', async (t) => {
  const scene = await newScene(t);
  const { page, cluster, portal, clock, url } = scene;
  const as = (name: string): Scene => ({ ...scene, name: `end-${name}` });
  await invite(as('open'), '--for', '30d');
  await invite(as('old'));
  await invite(as('dated'), '--for', '30d', '--until', '2d');
  await invite(as('revoked'), '--for', '30d');
  await runOk(t, cluster, 'user', 'revoke', 'end-revoked', 'writer');
  await invite(as('guessed'), '--for', '30d');
  const connection = await portal.connection();
  for (const { id, ...record } of await recordsOfUser(as('guessed')))
    await connection.records.invite(id, { ...record, tries: maxCodeTries });
  await requestAccess(as('ignored'));

  const replaced = await invite(as('gone'));
  const withdrawn = await invite(as('gone'));
  await openAdminPage(scene, '?q=end-gone');
  await press(page, 'Withdraw the invitation of end-gone');
  await page.getByRole('status').waitFor();
  for (const [{ link, code }, hint] of [
    [replaced, 'use the newer one'],
    [withdrawn, 'ask the administrator'],
  ] as const) {
    await page.goto(link);
    await enterCode(page, code);
    await page.getByText(`this invitation was withdrawn. ${hint}`).waitFor();
  }
  await runOk(t, cluster, 'user', 'remove', 'end-gone', '--yes');

  // The cluster's clock is not ahead, so the portal keeps the connection that it has.
  portal.connection = async () => connection;
  clock.aheadMs = 8 * dayMs;
  t.teardown(() => {
    clock.aheadMs = 0;
  });
  await portal.maintain();
  await requestAccess(as('gone'), '<i>back</i> again '.repeat(27));
  await requestAccess(as('newcomer'));
  await openAdminPage(scene, '?q=end-');
  for (const [name, shown] of Object.entries({
    open: /invited until .*Withdraw/s,
    old: /invitation expired/,
    guessed: /invitation cancelled after 10 wrong codes/,
    dated: /access ended \d{4}-.*: role writer expired.*invitation unusable/s,
    revoked: /access ended \d{4}-.*: role writer revoked by .*invitation unusable/s,
  }))
    t.regex((await page.getByRole('row', { name: `end-${name}` }).textContent()) ?? '', shown);
  t.regex(
    (await page.textContent('details')) ?? '',
    /1 request expired without a decisionend-ignored asked for writer/,
  );
  t.regex((await page.textContent('article')) ?? '', /<i>back<\/i>.*A user named end-gone was removed by/s);
  t.true(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'));
  await page.getByRole('link', { name: /open invitations?$/ }).click();
  await heading(page, 'with an open invitation');
  t.deepEqual(await page.getByRole('rowheader', { name: 'end-' }).allTextContents(), ['end-open']);
  await page.goto(`${url}/people?q=end-+invited`);
  t.deepEqual(await page.getByRole('rowheader').allTextContents(), ['end-open']);
});
