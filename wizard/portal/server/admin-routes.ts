import type { TLSSocket } from 'node:tls';
import * as z from 'zod';
import { grantColumns, toCsv } from '../../access/history/csv.js';
import { grantsFromHistory } from '../../access/history/grants.js';
import { readAccess } from '../../access/live.js';
import { type ApprovalContext, currentInvitations, isPending } from '../../access/records/decisions.js';
import { listDevices } from '../../access/records/devices.js';
import type { InvitationWithId } from '../../access/records/invitations.js';
import { readAccessFacts } from '../../access/sync.js';
import { WizardError } from '../../errors/errors.js';
import { basePathOf } from '../../operations/portal/contact.js';
import { approveInvitation, withdrawInvitation } from '../decisions.js';
import { sanitizeText } from '../enrolment/enrolment.js';
import { maxReasonLength, parseEndDate } from '../enrolment/request.js';
import { type AdminView, adminLinkPage, historyPage, peoplePage, rolesPage } from './admin-pages.js';
import { sessionLifetimeMs } from './administrators.js';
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
} from './route.js';

const cookie = 'administrator';
const readTimeoutMs = 20_000;

const decisionSchema = z.object({
  id: z.string(),
  /** The public key that was shown to the administrator. */
  key: z.string().default(''),
  action: z.enum(['approve', 'reject']).default('approve'),
  until: z.string().default(''),
  /** The end date that the page proposed, whose time a date field can't show. */
  proposed: z.string().default(''),
  reason: z.string().default(''),
});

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

async function pendingInvitations({ portal }: PortalRequest): Promise<readonly InvitationWithId[]> {
  const invitations = await (await portal.connection()).records.invitations();
  return currentInvitations(invitations, await portal.history.synchronize()).filter(
    (each) => isPending(each, portal.now()) && (each.method === undefined || each.state === 'waiting'),
  );
}

async function viewOf(request: PortalRequest): Promise<AdminView> {
  const { portal, query } = request;
  const administrator = await administratorOf(request);
  const pending = await pendingInvitations(request);
  return {
    files: portal.files,
    administrator,
    hasSession: readCookie(request, cookie) !== '',
    pending,
    history: portal.history.events,
    search: sanitizeText(query.get('q') ?? '', 100),
    pageNumber: Number.parseInt(query.get('page') ?? '', 10) || 1,
    now: portal.now(),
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

async function decide(request: PortalRequest): Promise<PortalResponse> {
  const { portal } = request;
  const { id, key, action, until, proposed, reason } = decisionSchema.parse(request.body);
  const by = await administratorOf(request);
  // One at a time: two administrators may decide the same request.
  const { name } = await portal.enrolment.turns.take(async () => {
    const invitation = (await pendingInvitations(request)).find((each) => each.id === id);
    // Browsers submit forms with CRLF line endings.
    if (
      invitation === undefined ||
      (action === 'approve' && (invitation.state !== 'waiting' || (invitation.key ?? '') !== key.replaceAll('\r', '')))
    )
      throw new WizardError('answer-refused', 'this was answered or changed in the meantime', {
        hint: 'load the page again',
      });
    const { store } = await portal.connection();
    const desk: ApprovalContext = {
      store,
      by,
      now: portal.now(),
      revocations: await portal.register.revocations(),
      record: (events, at) => portal.history.record(events, at),
    };
    if (action === 'reject')
      await withdrawInvitation(desk, invitation, sanitizeText(reason, maxReasonLength) || undefined);
    else {
      const chosen = parseEndDate(until === proposed.slice(0, 10) ? proposed : until, desk.now);
      const terms = {
        offered: portal.files.settings.requests?.roles ?? [],
        until: chosen ?? invitation.request?.until,
      };
      await portal.access.exclusively(() => approveInvitation(desk, invitation, terms));
    }
    return invitation;
  });
  portal.log(action === 'approve' ? 'approved' : 'rejected', { name, by });
  const done = portal.history.events.findLast((event) => event.user === name && event.by === by)?.id ?? '';
  return redirect(`${basePathOf(portal.files.contact)}/people?done=${done}`);
}

export const adminRoutes: Routes = {
  'GET /people': people,
  'POST /people': decide,
  'GET /people/roles': async (request) => htmlResponse(rolesPage(await viewOf(request), await accessOf(request))),
  'GET /people/history': async (request) => htmlResponse(historyPage(await viewOf(request))),
  'GET /people/history.csv': async (request) => ({
    type: 'text/csv; charset=utf-8',
    body: toCsv(grantsFromHistory((await viewOf(request)).history), grantColumns),
  }),
  'GET /people/link': ({ portal }) => htmlResponse(adminLinkPage(portal.files)),
  'POST /people/link': async ({ portal, body }) => {
    const ticket = await portal.administrators.openSession(z.string().parse(body.token));
    return { ...jsonResponse({}), headers: { 'set-cookie': cookieHeader(cookie, ticket, sessionLifetimeMs / 1000) } };
  },
  'POST /people/sign-out': (request) => {
    request.portal.administrators.closeSession(readCookie(request, cookie));
    return redirect(`${basePathOf(request.portal.files.contact)}/`, { 'set-cookie': cookieHeader(cookie, '', 0) });
  },
};
