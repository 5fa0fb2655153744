// The portal's pages for administrators. They need no script, except to open a link.

import { createPublicKey } from 'node:crypto';
import { shortFingerprint } from '#pki';
import type { AccessFacts } from '../../access/desired/facts.js';
import { type RoleReport, reportAccess, roleRemarks, type UserReport } from '../../access/desired/report.js';
import type { AccessEvent, AccessHistory } from '../../access/history/events.js';
import { describeEvent } from '../../access/history/format.js';
import { groupByUser } from '../../access/history/grants.js';
import type { Device } from '../../access/records/devices.js';
import { type AccessRequestTerms, describeProof, type InvitationWithId } from '../../access/records/invitations.js';
import {
  describeRole,
  type HeldRole,
  resultingAccess,
  rolePermissions,
  type UserAccess,
} from '../../access/resulting.js';
import { effectiveRolePermissions, type UsersAndRoles } from '../../access/users-and-roles.js';
import { basePathOf } from '../../operations/portal/contact.js';
import { html, type Markup } from '../../pages/page.js';
import { rootUserAndRole } from '../../plan/plan.js';
import { formatEndDate } from '../../plan/until.js';
import { formatTimestamp, pluralize } from '../../util/format.js';
import { outlastWarning } from '../decisions.js';
import { maxReasonLength } from '../enrolment/request.js';
import type { PortalFiles } from '../files.js';
import { describePermissions } from '../kit.js';
import { portalPage } from './pages.js';

const rowsPerPage = 50;

export interface AdminView {
  readonly files: PortalFiles;
  readonly administrator: string;
  readonly hasSession: boolean;
  /** Invitations and requests that are neither used nor expired. */
  readonly pending: readonly InvitationWithId[];
  readonly history: AccessHistory;
  readonly search: string;
  readonly pageNumber: number;
  readonly now: Date;
}

const pathOf = ({ files }: Pick<AdminView, 'files'>, path = ''): string => `${basePathOf(files.contact)}/people${path}`;

const time = (at: string): Markup => html`<time datetime="${at}">${formatTimestamp(at)}</time>`;

/** Whether each word of the search is in one of the texts. */
function matches({ search }: AdminView, texts: readonly (string | undefined)[]): boolean {
  const all = texts.join('\n').toLowerCase();
  return search
    .toLowerCase()
    .split(' ')
    .every((word) => all.includes(word));
}

function layout(view: AdminView, path: string, content: Markup): string {
  const { files, administrator, hasSession, pending, search } = view;
  const { length: waiting } = pending.filter(({ state }) => state === 'waiting');
  const tabs = {
    '': `People${waiting === 0 ? '' : ` (${waiting} waiting)`}`,
    '/roles': 'Roles',
    '/history': 'History',
  };
  const title = `Access to ${files.settings.cluster}`;
  return portalPage(
    files,
    title,
    html`<main class="wide">
<div class="top"><h1>${title}</h1>
<form class="quiet" method="post" action="${pathOf(view, '/sign-out')}">${administrator} ${hasSession ? html`<button class="plain small">Sign out</button>` : ''}</form></div>
<div class="bar">
<nav aria-label="Sections">${Object.entries(tabs).map(([to, label]) => html`<a href="${pathOf(view, to)}"${to === path ? html` aria-current="page"` : ''}>${label}</a>`)}</nav>
<form class="search" role="search" action="${pathOf(view, path)}"><input type="search" name="q" value="${search}" aria-label="Search" placeholder="Name, role, device…"><button class="plain">Search</button></form>
</div>
${content}
<p class="quiet">Times are UTC.</p>
</main>`,
  );
}

/** One page of a table. On a phone each row becomes a block, with the names of the columns as labels. */
function table<Row>(
  view: AdminView,
  columns: readonly string[],
  rows: readonly Row[],
  cellsOf: (row: Row) => readonly (Markup | string)[],
): Markup {
  if (rows.length === 0)
    return html`<p>${view.search === '' ? 'Nothing yet.' : `Nothing matches “${view.search}”.`}</p>`;
  const last = Math.ceil(rows.length / rowsPerPage);
  const number = Math.min(Math.max(view.pageNumber, 1), last);
  const link = (to: number, label: string): Markup | '' =>
    to < 1 || to > last
      ? ''
      : html`<a href="?${String(new URLSearchParams({ q: view.search, page: String(to) }))}">${label}</a>`;
  const rowOf = (row: Row): Markup => {
    const [first = '', ...others] = cellsOf(row);
    return html`<tr><th scope="row">${first}</th>${others.map((cell, at) => html`<td data-label="${columns[at + 1] ?? ''}"><div>${cell}</div></td>`)}</tr>\n`;
  };
  return html`<table><thead><tr>${columns.map((name) => html`<th scope="col">${name}</th>`)}</tr></thead><tbody>
${rows.slice((number - 1) * rowsPerPage, number * rowsPerPage).map(rowOf)}</tbody></table>
${last === 1 ? '' : html`<p class="pages">${link(number - 1, 'Previous')}<span>Page ${number} of ${last}</span>${link(number + 1, 'Next')}</p>`}`;
}

const roleList = (roles: readonly HeldRole[]): Markup =>
  html`<ul>${roles.map((role) => html`<li>${describeRole(role)}</li>`)}</ul>`;

/** The end date that the approver accepts or changes. */
function endDateField(
  { now }: AdminView,
  request: AccessRequestTerms,
  { name, proposedUntil, endedAt }: UserAccess,
): Markup {
  const field = (label: string, value = ''): Markup =>
    html`<label>Last day of access (${label})<input type="date" name="until" value="${value}" min="${now.toISOString().slice(0, 10)}"></label>`;
  if (request.until !== undefined) return field('if not as requested');
  if (endedAt !== undefined) return field(`the access of ${name} ended ${formatEndDate(endedAt)}; empty for none`);
  if (proposedUntil === undefined) return field('optional');
  return html`<input type="hidden" name="proposed" value="${proposedUntil}">
${field(`as for the other roles of ${name}; clear it for none`, proposedUntil.slice(0, 10))}`;
}

function requestedAccess({ role, until, reason }: AccessRequestTerms, present: UserAccess, facts: AccessFacts): Markup {
  const warning = outlastWarning(present, until);
  return html`<p>It allows: ${rolePermissions(facts.store, role).join(', ') || 'nothing yet'}</p>
${until === undefined ? '' : html`<p>Requested until ${formatEndDate(until)}${warning === undefined ? '' : html`; <strong class="expired">${warning}</strong>`}</p>`}
<blockquote>${reason}</blockquote>`;
}

function waitingCard(view: AdminView, invitation: InvitationWithId, facts: AccessFacts): Markup {
  const { id, name, key = '', request, deviceName, at, by } = invitation;
  const what = request === undefined ? 'key' : 'request';
  const origin = request === undefined ? `invited by ${by}` : `from ${request.from}`;
  const proof =
    request?.proof === undefined
      ? html`<p>Ask ${name} whether the fingerprint is<br><strong><code>${shortFingerprint(createPublicKey(key))}</code></strong></p>`
      : html`<p>${name} is a user, and ${describeProof(request.proof)}.</p>`;
  const present = resultingAccess(facts, name);
  const target = html`<input type="hidden" name="id" value="${id}"><input type="hidden" name="key" value="${key}">`;
  // Two forms, so that Enter in the field for the reason does not approve.
  return html`<article class="card">
<h3>${name} ${request === undefined ? 'has sent a key' : html`asks for <span class="tag">${request.role}</span>`}</h3>
${request === undefined ? '' : requestedAccess(request, present, facts)}
${present.roles.length === 0 ? '' : html`<p>Present roles:</p>${roleList(present.roles)}`}
<p class="quiet">${time(at)}, ${origin}${deviceName === undefined ? '' : `, ${deviceName}`}</p>
${proof}
<form class="decision" method="post" action="${pathOf(view)}">${target}
${request === undefined ? '' : endDateField(view, request, present)}
<button name="action" value="approve" aria-label="Approve the ${what} of ${name}">Approve</button></form>
<form class="decision" method="post" action="${pathOf(view)}">${target}<input type="hidden" name="action" value="reject">
<label>Reason for a rejection, which ${name} sees<input name="reason" maxlength="${maxReasonLength}"></label>
<button class="plain" aria-label="Reject the ${what} of ${name}">Reject</button></form>
</article>`;
}

function deviceLine({ id, name, state, renewed }: Device): Markup {
  return html`<li>${name ?? 'unnamed'} <span class="${state}">${state}</span> <small><code>${id.slice(0, 8)}</code>${renewed === undefined ? '' : html`, renewed ${time(renewed)}`}</small></li>`;
}

const invitationLine = (view: AdminView, { id, name, state, ends }: InvitationWithId): Markup =>
  state === 'waiting'
    ? html`<li class="expired">waits for approval</li>`
    : html`<li><form method="post" action="${pathOf(view)}">${state === 'open' ? 'invited' : state} <small>until ${time(ends)}</small>
<input type="hidden" name="id" value="${id}"><button name="action" value="reject" class="plain small" aria-label="Withdraw the invitation of ${name}">Withdraw</button></form></li>`;

interface People {
  readonly facts: AccessFacts;
  readonly devices: readonly Device[];
  /** What the administrator has just done. */
  readonly last: AccessEvent | undefined;
}

const origins = { plan: 'plan', request: 'request', 'sign-in': 'single sign-on', store: 'etcd API' } as const;

function roleTag(user: Pick<UserReport, 'owner'>, grant: RoleReport): Markup {
  const remarks = roleRemarks(user, grant).join(', ');
  return html`<span class="tag">${grant.role}${remarks === '' ? '' : html` <small${grant.state === 'active' ? '' : html` class="expired"`}>${remarks}</small>`}</span>`;
}

export function peoplePage(view: AdminView, { facts, devices, last }: People): string {
  const devicesOf = groupByUser(devices);
  const invitationsOf = groupByUser(
    view.pending.flatMap((each) => (each.request ? [] : [{ ...each, user: each.name }])),
  );
  const waiting = view.pending
    .filter(({ state, name, request }) => state === 'waiting' && matches(view, [name, request?.role, request?.reason]))
    .toReversed();
  const users = reportAccess(facts).filter((user) =>
    matches(view, [
      user.name,
      origins[user.owner],
      ...user.grants.flatMap((grant) => [grant.role, ...roleRemarks(user, grant)]),
      ...(devicesOf.get(user.name) ?? []).flatMap((each) => [each.name, each.id, each.state]),
    ]),
  );
  const cellsOf = ({ name, ...user }: UserReport) => [
    html`<a href="${pathOf(view, '/history')}?q=${encodeURIComponent(name)}">${name}</a>`,
    user.grants.length === 0 ? html`<small>none</small>` : html`${user.grants.map((grant) => roleTag(user, grant))}`,
    origins[user.owner],
    devicesOf.has(name) || invitationsOf.has(name)
      ? html`<ul>${(devicesOf.get(name) ?? []).map(deviceLine)}${(invitationsOf.get(name) ?? []).map((each) => invitationLine(view, each))}</ul>`
      : html`<small>none from the portal</small>`,
  ];
  return layout(
    view,
    '',
    html`${last === undefined ? '' : html`<div role="status"><p>${last.user}: ${describeEvent(last)}</p>${last.kind === 'granted' ? roleList(resultingAccess(facts, last.user).roles) : ''}</div>`}
${waiting.length === 0 ? '' : html`<h2>Waiting for approval</h2><div class="cards">${waiting.map((each) => waitingCard(view, each, facts))}</div>`}
<h2>${pluralize(users.length, 'user')}</h2>
${table(view, ['User', 'Roles', 'Source', 'Devices'], users, cellsOf)}
<p class="quiet">To end access: <code>quorate device revoke ID</code>, <code>quorate user revoke NAME ROLE</code> or <code>quorate user remove NAME</code>.</p>`,
  );
}

export function rolesPage(view: AdminView, access: UsersAndRoles): string {
  const { requests, signIn } = view.files.settings;
  const rows = [...new Set([rootUserAndRole, ...access.roles.keys()])].map((name) => ({
    name,
    allows: describePermissions(effectiveRolePermissions(access, name)),
    holders: [...access.users.values()].filter((roles) => roles.includes(name)).length,
    ways: [
      ...(requests?.roles.includes(name) ? ['on request'] : []),
      ...Object.entries(signIn?.roles ?? {}).flatMap(([group, roles]) =>
        roles.includes(name) ? [`group ${group}`] : [],
      ),
    ],
  }));
  const shown = rows.filter(({ name, allows, ways }) => matches(view, [name, ...allows, ...ways]));
  const content = table(view, ['Role', 'Allows', 'Users', 'Offered'], shown, ({ name, allows, holders, ways }) => [
    name,
    html`<ul>${allows.map((line) => html`<li>${line}</li>`)}</ul>`,
    html`<a href="${pathOf(view)}?q=${encodeURIComponent(name)}">${pluralize(holders, 'user')}</a>`,
    ways.join(', ') || 'by an administrator',
  ]);
  return layout(view, '/roles', html`<h2>${pluralize(shown.length, 'role')}</h2>${content}`);
}

export function historyPage(view: AdminView): string {
  const events = view.history.filter((event) =>
    matches(view, [event.user, event.by, event.at, describeEvent(event), event.reason]),
  );
  const content = table(view, ['Time', 'User', 'Event', 'By'], events.toReversed(), (event) => [
    time(event.at),
    event.user,
    html`${describeEvent(event)}${event.reason === undefined ? '' : html`<br><small>${event.reason}</small>`}`,
    event.by,
  ]);
  return layout(
    view,
    '/history',
    html`<div class="top"><h2>${pluralize(events.length, 'event')}</h2><a href="${pathOf(view, '/history.csv')}">Download all grants as CSV</a></div>${content}`,
  );
}

/**
 * The page that an administrator's link opens. Its script sends the token, which follows the # so that no log records
 * it.
 */
export const adminLinkPage = (files: PortalFiles): string =>
  portalPage(
    files,
    `Access to ${files.settings.cluster}`,
    html`<main data-next="${pathOf({ files })}"><h1>Access to ${files.settings.cluster}</h1><p id="problem" role="alert"></p>
<noscript><p>This link needs JavaScript.</p></noscript></main>`,
    'admin',
  );
