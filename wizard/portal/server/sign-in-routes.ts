// The portal's routes for single sign-on.

import * as z from 'zod';
import { WizardError } from '../../util/errors/errors.ts';
import { callbackPath, checkStatePrefix } from '../enrolment/sign-in/account.ts';
import {
  type BrowserSignIn,
  type SignInFlows,
  signInLifetimeMs,
  terminalSignInPath,
} from '../enrolment/sign-in/flows.ts';
import { messagePage, signedInPage, terminalSignInPage } from './pages.ts';
import {
  cookieHeader,
  htmlResponse,
  jsonResponse,
  type PortalRequest,
  type PortalResponse,
  type Routes,
  readCookie,
  redirect,
} from './route.ts';

/** One cookie for each sign-in, since a user may start in several tabs. It stays until it expires, for a reload. */
const cookieFor = (state: string): string => `sign-in-${state.replace(/\W/g, '').slice(0, 12)}`;

function flowsOf({ portal: { signIn } }: PortalRequest): SignInFlows {
  if (signIn !== undefined) return signIn.flows;
  throw new WizardError('not-invited', 'this portal has no single sign-on', {
    hint: 'ask the administrator for an invitation',
  });
}

const withCookie = ({ state, ticket }: BrowserSignIn): string =>
  cookieHeader(cookieFor(state), ticket, signInLifetimeMs / 1000);

const leadTo = (started: BrowserSignIn): PortalResponse =>
  redirect(started.address, { 'set-cookie': withCookie(started) });

/**
 * The cookie must be set on the portal's canonical host, to which the provider redirects. A reverse proxy may hide the
 * requested host.
 */
async function start(request: PortalRequest): Promise<PortalResponse> {
  const { url } = request.portal.files.contact;
  if (request.message.headers.host !== new URL(url).host && !request.query.has('here'))
    return redirect(`${url}/sign-in?here`);
  return leadTo(await flowsOf(request).start());
}

async function finish(request: PortalRequest): Promise<PortalResponse> {
  const { portal, query, message } = request;
  const state = query.get('state') ?? '';
  if (state.startsWith(checkStatePrefix))
    return htmlResponse(
      messagePage(portal.files, "Copy this page's address into the terminal where quorate portal check waits."),
    );
  const search = /\?.*/.exec(message.url ?? '')?.[0] ?? '';
  const entry = await flowsOf(request).finish(readCookie(request, cookieFor(state)), search);
  if (entry !== undefined && 'address' in entry) return leadTo(entry);
  const shown =
    entry === undefined
      ? messagePage(portal.files, 'You are signed in. Continue in your terminal.')
      : signedInPage(portal.files, entry);
  return htmlResponse(shown);
}

export const signInRoutes: Routes = {
  'GET /sign-in': start,
  [`GET ${callbackPath}`]: finish,
  [`GET ${terminalSignInPath}`]: ({ portal }) => htmlResponse(terminalSignInPage(portal.files)),
  // Respond with a link, because the Content Security Policy forbids forms to redirect to another site.
  [`POST ${terminalSignInPath}`]: async (request) => {
    const started = await flowsOf(request).startForTerminal(z.string().parse(request.body.code));
    return {
      ...htmlResponse(terminalSignInPage(request.portal.files, started.address)),
      headers: { 'set-cookie': withCookie(started) },
    };
  },
  'POST /sign-in/device': async (request) => jsonResponse(await flowsOf(request).startTerminal()),
  'POST /sign-in/device/wait': async (request) =>
    jsonResponse((await flowsOf(request).finishTerminal(z.string().parse(request.body.ticket))) ?? { waiting: true }),
};
