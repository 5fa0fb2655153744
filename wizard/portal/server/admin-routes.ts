import type { TLSSocket } from 'node:tls';
import * as z from 'zod';
import type { AccessHistory } from '../../access/history/events.ts';
import { withUnrecordedChanges } from '../../access/history/unrecorded.ts';
import type { AccessQuery } from '../../access/live.ts';
import { listDevices } from '../../access/records/devices.ts';
import { readKitRecords } from '../../access/records/dir-report.ts';
import { storeCallOptions } from '../../access/records/sealed.ts';
import { readAccessFacts } from '../../access/sync.ts';
import { basePathOf } from '../../operations/portal/contact.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { sanitizeText } from '../enrolment/enrolment.ts';
import { observeRemainingAccess } from '../open-connections.ts';
import { grantsCsv } from './admin-csv.ts';
import { decide, decisionSchema, isDecidable, readInvitations } from './admin-decisions.ts';
import { type AdminView, type Filter, pathOf, queryOf } from './admin-layout.ts';
import { adminLinkPage, historyPage, rolesPage } from './admin-pages.ts';
import { sessionLifetimeMs } from './administrators.ts';
import { emptyKeysPage, keysPage } from './keys-page.ts';
import { listPeople } from './people.ts';
import { peoplePage } from './people-page.ts';
import {
  cookieHeader,
  htmlResponse,
  jsonResponse,
  type PortalRequest,
  type PortalResponse,
  type Route,
  type Routes,
  readCookie,
  redirect,
  requireCaller,
} from './route.ts';

const cookie = 'administrator';
/** Carries the ID of a decision's event to the next page, which shows it once. */
const decidedCookie = 'decided';
const decidedSeconds = 60;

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
      hint: 'run quorate portal admin for a link that opens it',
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
  key: query.get('key') ?? '',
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
    remaining: await observeRemainingAccess(portal),
    filter: filterOf(query),
    pageNumber: Number.parseInt(query.get('page') ?? '', 10) || 1,
    now,
  };
}

async function observeHistory({ portal }: PortalRequest, history: AccessHistory) {
  const store = await portal.recentAccess.read((await portal.connection()).store.client);
  return withUnrecordedChanges(history, store, portal.now());
}

async function readPeople({ portal }: PortalRequest, view: AdminView, scope: AccessQuery = {}) {
  const { store, records } = await portal.connection();
  const earlierAccess = await portal.recentAccess.read(store.client);
  const [facts, stored, revocations, kits] = await Promise.all([
    readAccessFacts({ ...(await portal.access.site(false)), earlierAccess }, scope),
    records.certificates(),
    portal.register.revocations(),
    readKitRecords(store),
  ]);
  const known = { issued: [...stored, ...portal.register.issued], revocations, history: view.history };
  const devices = listDevices(known, portal.files.settings, store.sealId, view.now);
  return { facts, people: listPeople(view, { facts, devices, kits }) };
}

type Page = (request: PortalRequest, view: AdminView) => Promise<PortalResponse>;

/** A search that begins with a slash is for a key, on every page. */
const searchable =
  (page: Page): Route =>
  async (request) => {
    const view = await viewOf(request);
    const key = request.query.get('q')?.trim() ?? '';
    return key.startsWith('/') ? redirect(pathOf(view, '/keys') + queryOf({ key })) : page(request, view);
  };

const people: Page = async (request, view) => {
  const decided = readCookie(request, decidedCookie);
  const last = view.history.find(({ id }) => id === decided);
  const showsPermissions = last !== undefined || view.pending.some(({ state }) => state === 'waiting');
  const page = peoplePage(view, { ...(await readPeople(request, view, showsPermissions ? {} : { roles: [] })), last });
  return { ...htmlResponse(page), ...(last && { headers: { 'set-cookie': cookieHeader(decidedCookie, '', 0) } }) };
};

const roles: Page = async (request, view) => {
  const { facts, people } = await readPeople(request, view);
  return htmlResponse(rolesPage(view, facts.store, people));
};

const keys: Page = async (request, view) => {
  if (view.filter.key === '') return htmlResponse(emptyKeysPage(view));
  const { facts, people } = await readPeople(request, view);
  const { enabled } = await (await request.portal.connection()).store.client.auth.status(storeCallOptions);
  const observed = withUnrecordedChanges(view.history, facts.store, view.now);
  return htmlResponse(keysPage(view, { ...observed, store: facts.store, people, isAuthEnabled: enabled }));
};

const history: Page = async (request, view) =>
  htmlResponse(historyPage(view, (await observeHistory(request, view.history)).warning));

async function historyCsv(request: PortalRequest): Promise<PortalResponse> {
  const view = { ...(await viewOf(request)), history: await request.portal.history.synchronize() };
  const { facts, people } = await readPeople(request, view);
  const observed = withUnrecordedChanges(view.history, facts.store, view.now);
  return { type: 'text/csv; charset=utf-8', body: grantsCsv(observed.history, view.filter.key, people) };
}

async function submitDecision(request: PortalRequest): Promise<PortalResponse> {
  const { portal, query, body } = request;
  const outcome = await decide(portal, decisionSchema.parse(body), await administratorOf(request));
  const shown = queryOf({ ...filterOf(query), page: query.get('page') ?? '' });
  return redirect(pathOf(portal) + shown, {
    'set-cookie': cookieHeader(decidedCookie, outcome?.id ?? '', decidedSeconds),
  });
}

export const adminRoutes: Routes = {
  'GET /people': searchable(people),
  'POST /people': submitDecision,
  'GET /people/roles': searchable(roles),
  'GET /people/keys': searchable(keys),
  'GET /people/history': searchable(history),
  'GET /people/history.csv': historyCsv,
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
