// Every state of every way of enrolling, in Chromium.

import type { ExecutionContext } from 'ava';
import { requires } from '../../../support/required-tools.ts';
import { shared } from '../../../support/shared-fixture.ts';
import { jsonOf, runOk } from '../kits.ts';
import { checkKit, createSite, enterCode, heading, invite, openScene, press, type Scene, signIn } from './scene.ts';
import { granted, joined, requested, signedInWithKit, states, withdrawRequest } from './states.ts';

const siteOf = shared(createSite);
const inBrowser = requires('chromium', 'openssl').serial;
const newScene = async (t: ExecutionContext, name?: string): Promise<Scene> => openScene(t, await siteOf(t), name);

const storedIn = ({ page }: Scene): Promise<string> => page.evaluate('JSON.stringify([localStorage, sessionStorage])');

/** What each way offers once it has ended. */
const waysOn: Readonly<Record<string, string>> = {
  invitation: '#ended a[href="/"]',
  request: 'form#request button',
  'sign-in': '#ended a.button[href="/sign-in"]',
};

for (const [way, rows] of Object.entries(states))
  for (const [state, [name, ...routes]] of Object.entries(rows))
    for (const [index, reach] of routes.entries())
      inBrowser(`${way}: the page shows the state ${state}${index === 0 ? '' : `, route ${index + 1}`}`, async (t) => {
        const scene = await newScene(t);
        const { page } = scene;
        await reach(scene);
        await page.getByRole('heading', { name, exact: true }).waitFor();
        t.false(await page.isVisible('#code'));
        t.notRegex(await page.innerText('main'), /typing mistakes|portal.{0,2} log/);
        t.true(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'));
        if (state === 'waiting') return t.not(await page.textContent('[data-fingerprint]'), '');
        if (state === 'done') return checkKit(scene);
        t.is(await page.getAttribute('#ended', 'data-state'), state);
        t.regex(await page.innerText('#ended [data-hint]'), /^[A-Z].*\.$/);
        t.true(await page.isVisible(waysOn[way] ?? ''));
        t.false(await page.isVisible('[data-file]'));
        t.notRegex(await storedIn(scene), /PRIVATE KEY|encrypted/);
      });

for (const [way, fetchKit] of Object.entries({ invitation: joined, request: granted, 'sign-in': signedInWithKit }))
  inBrowser(`${way}: only the browser that has the key gets the kit again, after its tab was closed`, async (t) => {
    const first = await newScene(t);
    await fetchKit(first);
    t.notRegex(await storedIn(first), /PRIVATE KEY/);
    const address = first.page.url();
    const second = { ...first, page: await first.page.context().newPage() };
    await first.page.close();
    await second.page.goto(address);
    await checkKit(second);

    const { page } = await newScene(t, first.name);
    await page.goto(address, { waitUntil: 'networkidle' });
    t.false(await page.isVisible('#done'));

    await press(second.page, 'Remove my key');
    await second.page.getByRole('button', { name: /Removed from this browser|Send request/ }).waitFor();
    t.is(await second.page.evaluate('localStorage.length'), 0);
  });

inBrowser('a link with a full stop opens, a wrong code can be typed over, and the end date is exact', async (t) => {
  const scene = await newScene(t);
  const { page } = scene;
  const { link, code } = await invite(scene, '--until', '2099-02-15T00:30Z');
  await page.goto(`${link.replace(/#.*/, '')}.`);
  await enterCode(page, 'WRNG-CODE');
  await page
    .getByRole('alert')
    .getByText(/^This link or code is not valid, or was used\. Check the code/)
    .waitFor();
  await page.keyboard.type(code);
  await page.keyboard.press('Enter');
  await heading(page, 'You get access as');
  t.regex(await page.innerText('[data-access]'), /lasts until 2099-02-15 00:30 UTC$/);
});

inBrowser('the kit can be fetched after a request for another role', async (t) => {
  const scene = await newScene(t);
  const { page } = scene;
  await signIn(scene);
  await page.getByText('Request another role').click();
  await page.selectOption('#role', 'root');
  await page.fill('#reason', 'on call');
  await press(page, 'Send request');
  await heading(page, 'Your request was sent');
  await press(page, 'Create my key');
  await checkKit(scene);
});

inBrowser('a waiting request is corrected after a reload, and only the new one can be approved', async (t) => {
  const scene = await newScene(t);
  const { page, cluster, name } = scene;
  await requested(scene);
  await page.reload();
  await withdrawRequest(scene);
  await heading(page, 'You have withdrawn your request');
  t.deepEqual([await page.inputValue('#name'), await page.inputValue('#reason')], [name, 'work']);
  await page.selectOption('#role', 'root');
  await press(page, 'Send request');
  await heading(page, 'Waiting for an administrator');
  const fingerprint = (await page.textContent('[data-fingerprint]')) ?? '';
  const { requests = [] } = await jsonOf(t, cluster, 'access', 'requests');
  t.like(
    requests.find((each) => each.name === name),
    { roles: ['root'], fingerprint },
  );
  await runOk(t, cluster, 'user', 'approve', name, '--fingerprint', fingerprint, '--yes');
  await checkKit(scene);
});
