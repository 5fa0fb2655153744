import type { IncomingMessage } from 'node:http';
import * as z from 'zod';
import { WizardError } from '../../errors.js';
import { callbackPath } from '../enrolment/sign-in/account.js';
import type { SignIn } from '../enrolment/sign-in/sign-in.js';
import { joinPage } from './pages.js';
import type { Portal } from './portal.js';
import { json, type PortalResponse, page, type Routes, redirect } from './route.js';

// What the portal answers to people who sign in with the company's account.

/** Only sent to this host, over TLS, and not read by scripts. Browsers send it when the provider leads them back. */
const cookie = '__Host-sign-in';
const cookieWith = (ticket: string, seconds: number) => ({
  'set-cookie': `${cookie}=${ticket}; Path=/; Max-Age=${seconds}; Secure; HttpOnly; SameSite=Lax`,
});
const cookieSeconds = 600;

const ticketOf = ({ headers }: IncomingMessage): string =>
  new RegExp(`(?:^|; )${cookie}=([\\w-]+)`).exec(headers.cookie ?? '')?.[1] ?? '';

const ticketShape = z.object({ ticket: z.string() });

function signInOf({ signIn }: Portal): SignIn {
  if (signIn !== undefined) return signIn;
  const hint = 'ask the administrator for an invitation';
  throw new WizardError('not-invited', "this portal has no sign-in with the company's account", { hint });
}

const leadTo = ({ address, ticket }: { readonly address: string; readonly ticket: string }): PortalResponse =>
  redirect(address, cookieWith(ticket, cookieSeconds));

export const signInRoutes: Routes = {
  'GET /sign-in': async ({ portal }) => leadTo(await signInOf(portal).start()),
  [`GET ${callbackPath}`]: async ({ portal, message }) => {
    const search = /\?.*/.exec(message.url ?? '')?.[0] ?? '';
    const entry = await signInOf(portal).finish(ticketOf(message), search);
    if ('address' in entry) return leadTo(entry);
    return { ...page(joinPage(portal.settings.cluster, entry)), headers: cookieWith('', 0) };
  },
  'POST /sign-in/device': async ({ portal }) => json(await signInOf(portal).startDevice()),
  'POST /sign-in/device/wait': async ({ portal, body }) =>
    json((await signInOf(portal).finishDevice(ticketShape.parse(body).ticket)) ?? { waiting: true }),
};
