// Each request that the portal's pages send: how a user causes it, and what has to follow.

import { generateKeyPairSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { Route } from 'playwright-core';
import { runOk } from '../kits.ts';
import {
  adminLink,
  callbackAfterSignIn,
  checkKit,
  enterCode,
  eventsOf,
  fillRequest,
  heading,
  invite,
  openAdminPage,
  openOffer,
  press,
  recordsOfUser,
  type Scene,
  signIn,
  signInAsAdmin,
} from './scene.ts';

interface Steps {
  /** Causes the request. */
  send(): Promise<unknown>;
  /** What the user does after the response was lost. The default is a reload. */
  recover?(): Promise<unknown>;
  check(): Promise<unknown>;
}

export interface PageRequest {
  readonly route: string;
  /** Distinguishes the rows of one route. */
  readonly purpose?: string;
  /** Whether the response breaks off after its headers, instead of being lost whole. */
  readonly isCut?: boolean;
  prepare(scene: Scene): Promise<Steps>;
}

export const newPublicKey = (): string =>
  generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ type: 'spki', format: 'pem' }).toString();

export const requestAccess = ({ portal, name }: Scene, reason = 'work') =>
  portal.requests.authorize({ name, role: 'writer', reason, key: newPublicKey(), from: '127.0.0.1' });

/** A request that changes nothing. It is sent when `path` is opened, after which `selector` has to match. */
const read = (route: string, path: string, selector: string): PageRequest => ({
  route,
  async prepare(scene) {
    const { t, page, url } = scene;
    if (path.startsWith('/people')) await signInAsAdmin(scene);
    return {
      send: () => page.goto(url + path),
      async check() {
        await page.waitForSelector(selector);
        t.is(await page.evaluate('getComputedStyle(document.body).margin'), '0px');
      },
    };
  },
});

/** A button of the administration page, which has to record one event of this kind. */
const decision = (
  button: string,
  kind: string,
  result: string,
  create: (scene: Scene) => Promise<unknown>,
): PageRequest => ({
  route: 'POST /people',
  purpose: button,
  async prepare(scene) {
    const { t, page, name } = scene;
    await create(scene);
    await openAdminPage(scene, `?q=${name}`);
    return {
      send: () => press(page, `${button} of ${name}`),
      async check() {
        await page.getByRole('status').getByText(`${name}: ${result}`).waitFor();
        t.is(eventsOf(scene, kind).length, 1);
        t.is(await page.getByRole('searchbox').inputValue(), name);
      },
    };
  },
});

async function sendKey(scene: Scene): Promise<void> {
  const { link, code } = await invite(scene, '--approve');
  await scene.portal.enrolment.join(new URL(link).pathname.slice('/join/'.length), { code }, { key: newPublicKey() });
}

export const pageRequests: readonly PageRequest[] = [
  read('GET /', '/', 'text=Request access'),
  read('GET /portal.css', '/', 'text=Request access'),
  read('GET /request', '/request', '#name'),
  read('GET /join.js', '/request', '#allows:has-text("Permissions")'),
  read('GET /join/*', '/join/any', '#code'),
  read('GET /sign-in/terminal', '/sign-in/terminal', '#code'),
  read('GET /people', '/people', 'th >> text=root'),
  read('GET /people/roles', '/people/roles', 'th >> text=writer'),
  read('GET /people/keys', '/people/keys?key=/app/x', 'th >> text=app'),
  read('GET /people/history', '/people/history', 'text=Download all grants'),
  {
    route: 'GET /people/history.csv',
    async prepare(scene) {
      const { t, page } = scene;
      await openAdminPage(scene, '/history');
      const downloaded = page.waitForEvent('download');
      const send = () => page.click('text=Download all grants', { noWaitAfter: true });
      return {
        send,
        recover: () => page.goto(`${scene.url}/people/history`).then(send),
        check: async () => t.regex(readFileSync(await (await downloaded).path(), 'utf8'), /app,writer/),
      };
    },
  },
  ...['GET /people/link', 'GET /admin.js', 'POST /people/link'].map(
    (route): PageRequest => ({
      route,
      async prepare(scene) {
        const { t, page, events } = scene;
        const [link, before] = [await adminLink(scene), events.length];
        return {
          send: () => page.goto(link),
          async check() {
            await page.getByRole('button', { name: 'Sign out' }).waitFor();
            t.is(events.slice(before).filter(({ event }) => event === 'administrator signed in').length, 1);
          },
        };
      },
    }),
  ),
  {
    route: 'POST /people/sign-out',
    async prepare(scene) {
      const { t, page, portal } = scene;
      await openAdminPage(scene, '/roles');
      const [{ value } = { value: '' }] = await page.context().cookies();
      t.is(portal.administrators.ofSession(value), 'boss');
      return {
        send: () => press(page, 'Sign out'),
        async check() {
          await heading(page, 'If you were invited');
          t.is(portal.administrators.ofSession(value), undefined);
        },
      };
    },
  },
  decision('Approve the request', 'granted', 'granted role writer', requestAccess),
  decision('Reject the request', 'rejected', 'request rejected', requestAccess),
  decision('Approve the key', 'approved', 'key approved', sendKey),
  decision('Withdraw the invitation', 'withdrawn', 'invitation withdrawn', invite),
  {
    route: 'POST /join/*/code',
    async prepare(scene) {
      const { page } = scene;
      const { link, code } = await invite(scene);
      await page.goto(link);
      const send = () => enterCode(page, code);
      return {
        send,
        recover: send,
        check: () => press(page, 'Create my key').then(() => checkKit(scene)),
      };
    },
  },
  {
    route: 'POST /join/*/certificate',
    purpose: 'invited',
    async prepare(scene) {
      await openOffer(scene.page, await invite(scene));
      return { send: () => press(scene.page, 'Create my key'), check: () => checkKit(scene) };
    },
  },
  {
    route: 'POST /join/*/certificate',
    purpose: 'signed in',
    async prepare(scene) {
      await signIn(scene);
      return { send: () => press(scene.page, 'Create my key'), check: () => checkKit(scene) };
    },
  },
  ...[false, true].map(
    (isCut): PageRequest => ({
      route: 'POST /request',
      purpose: isCut ? 'cut short, then sent again' : 'reloaded',
      isCut,
      async prepare(scene) {
        const { t, page, cluster, name } = scene;
        await fillRequest(scene);
        const send = () => press(page, 'Send request');
        return {
          send,
          ...(isCut && { recover: send }),
          async check() {
            await page.getByText(`You have requested the role writer as ${name}.`).waitFor();
            const fingerprint = (await page.textContent('[data-fingerprint]')) ?? '';
            await runOk(t, cluster, 'user', 'approve', name, '--fingerprint', fingerprint);
            await checkKit(scene);
          },
        };
      },
    }),
  ),
  {
    route: 'POST /join/*/withdrawal',
    async prepare(scene) {
      const { t, page } = scene;
      await fillRequest(scene);
      await press(page, 'Send request');
      await heading(page, 'Waiting for an administrator');
      // A poll would show the result before the user has tried again.
      const poll = await new Promise<Route>((resolve) => void page.route('**/certificate', resolve, { times: 1 }));
      const send = () => press(page, 'Withdraw or correct');
      return {
        send,
        recover: () => Promise.all([page.waitForResponse('**/withdrawal'), send()]).then(() => poll.continue()),
        async check() {
          await heading(page, 'You have withdrawn your request');
          t.like(await recordsOfUser(scene), [{ retracted: true }]);
        },
      };
    },
  },
  {
    route: 'POST /request/role',
    async prepare(scene) {
      const { t, page } = scene;
      await signIn(scene);
      await page.getByText('Request another role').click();
      await page.selectOption('#role', 'root');
      await page.fill('#reason', 'on call');
      const send = () => press(page, 'Send request');
      return {
        send,
        recover: send,
        async check() {
          await heading(page, 'Your request was sent');
          t.is(eventsOf(scene, 'requested').length, 1);
        },
      };
    },
  },
  {
    route: 'GET /sign-in',
    prepare: async (scene) => ({
      send: () => scene.page.goto(`${scene.url}/sign-in`),
      check: () => signIn(scene, scene.page.url()).then(() => heading(scene.page, `You get access as ${scene.name}`)),
    }),
  },
  {
    route: 'GET /sign-in/callback',
    async prepare(scene) {
      const callback = await callbackAfterSignIn(scene);
      return {
        send: () => scene.page.goto(callback),
        async check() {
          await heading(scene.page, `You get access as ${scene.name}`);
          scene.t.is((await recordsOfUser(scene)).length, 1);
        },
      };
    },
  },
  {
    route: 'POST /sign-in/terminal',
    async prepare(scene) {
      const { t, page, portal } = scene;
      const flows = portal.signIn?.flows;
      const { address = '', code = '', ticket = '' } = (await flows?.startTerminal()) ?? {};
      await page.goto(address);
      return {
        send: () => enterCode(page, code),
        async check() {
          await signIn(scene, (await page.getAttribute('text="Sign in"', 'href')) ?? '');
          await page.getByText('Continue in your terminal').waitFor();
          t.like(await recordsOfUser(scene), [{ id: (await flows?.finishTerminal(ticket))?.id }]);
          t.throws(() => flows?.startForTerminal(code), { message: 'no sign-in is pending for this code' });
        },
      };
    },
  },
];

/** The portal's other routes, which are for commands, scripts and monitoring. */
export const isForPrograms = (route: string): boolean =>
  /^\w+ \/(renew|key-type|jobs|sign-in\/device|metrics|healthz|join\/\*\/(script|offer|kit))\b/.test(route);
