import type { TLSSocket } from 'node:tls';
import * as z from 'zod';
import { grantColumns, toCsv } from '../../access/history/csv.ts';
import { grantsFromHistory } from '../../access/history/grants.ts';
import { readAccess } from '../../access/live.ts';
import { listDevices } from '../../access/records/devices.ts';
import { readAccessFacts } from '../../access/sync.ts';
import { basePathOf } from '../../operations/portal/contact.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { sanitizeText } from '../enrolment/enrolment.ts';
import { decide, decisionSchema, isDecidable, readInvitations } from './admin-decisions.ts';
import { type AdminView, type Filter, queryOf } from './admin-layout.ts';
import { adminLinkPage, historyPage, rolesPage } from './admin-pages.ts';
import { sessionLifetimeMs } from './administrators.ts';
import { peoplePage } from './people-page.ts';
import {
  cookieHeader,
  htmlResponse,
  jsonResponse,
  type PortalRequest,
  type PortalResponse,
  type Routes,
  readCookie,
  redirect,
  requireCaller,
} from './route.ts';

const cookie = 'administrator';
const readTimeoutMs = 20_000;

const linkSchema = z.object({ token: z.string(), tab: z.string().min(32).optional() });

/**
 * @returns the administrator's name
 * @throws {@link WizardError} `not-invited`
 */
async function administratorOf(request: PortalRequest): Promise<string> {
  const { administrators } = request.portal;
  const ofSession = administrators.ofSession(readCookie(request, cookie));
  if (ofSession !== undefined) return ofSession;
  if (!(request.message.socket as TLSSocket).authorized)
    throw new WizardError('not-invited', 'this page is for administrators', {
      hint: 'quorate portal admin prints a link that opens it',
    });
  const caller = requireCaller(request);
  await administrators.checkCertificate(caller);
  return caller.name;
}

const filterOf = (query: URLSearchParams): Filter => ({
  q: sanitizeText(query.get('q') ?? '', 100),
  user: query.get('user') ?? '',
  role: query.get('role') ?? '',
  invitations: query.get('invitations') === 'open' ? 'open' : '',
});

async function viewOf(request: PortalRequest): Promise<AdminView> {
  const { portal, query } = request;
  const administrator = await administratorOf(request);
  const invitations = await readInvitations(portal);
  const now = portal.now();
  return {
    files: portal.files,
    administrator,
    hasSession: readCookie(request, cookie) !== '',
    invitations,
    pending: invitations.filter((each) => isDecidable(each, now)),
    history: portal.history.events,
    watching: await portal.access.usersWithWatches(),
    filter: filterOf(query),
    pageNumber: Number.parseInt(query.get('page') ?? '', 10) || 1,
    now,
  };
}

const accessOf = async ({ portal }: PortalRequest) =>
  readAccess((await portal.connection()).store.client, AbortSignal.timeout(readTimeoutMs));

async function people(request: PortalRequest): Promise<PortalResponse> {
  const { portal, query } = request;
  const view = await viewOf(request);
  const { store, records } = await portal.connection();
  const showsPermissions = query.has('done') || view.pending.some(({ state }) => state === 'waiting');
  const [facts, stored, revocations] = await Promise.all([
    readAccessFacts(await portal.access.site(false), showsPermissions ? {} : { roles: [] }),
    records.certificates(),
    portal.register.revocations(),
  ]);
  const known = { issued: [...stored, ...portal.register.issued], revocations, history: view.history };
  const devices = listDevices(known, portal.files.settings, store.sealId, view.now);
  const last = view.history.find(({ id }) => id === query.get('done'));
  return htmlResponse(peoplePage(view, { facts, devices, last }));
}

async function submitDecision(request: PortalRequest): Promise<PortalResponse> {
  const { portal, query, body } = request;
  const outcome = await decide(portal, decisionSchema.parse(body), await administratorOf(request));
  const shown = queryOf({ ...filterOf(query), page: query.get('page') ?? '', done: outcome?.id ?? '' });
  return redirect(`${basePathOf(portal.files.contact)}/people${shown}`);
}

export const adminRoutes: Routes = {
  'GET /people': people,
  'POST /people': submitDecision,
  'GET /people/roles': async (request) => htmlResponse(rolesPage(await viewOf(request), await accessOf(request))),
  'GET /people/history': async (request) => htmlResponse(historyPage(await viewOf(request))),
  'GET /people/history.csv': async (request) => ({
    type: 'text/csv; charset=utf-8',
    body: toCsv(grantsFromHistory((await viewOf(request)).history), grantColumns),
  }),
  'GET /people/link': ({ portal }) => htmlResponse(adminLinkPage(portal.files)),
  'POST /people/link': async (request) => {
    const { token, tab } = linkSchema.parse(request.body);
    const ticket = await request.portal.administrators.openSession(token, tab, readCookie(request, cookie));
    return { ...jsonResponse({}), headers: { 'set-cookie': cookieHeader(cookie, ticket, sessionLifetimeMs / 1000) } };
  },
  'POST /people/sign-out': (request) => {
    request.portal.administrators.closeSession(readCookie(request, cookie));
    return redirect(`${basePathOf(request.portal.files.contact)}/`, { 'set-cookie': cookieHeader(cookie, '', 0) });
  },
};
