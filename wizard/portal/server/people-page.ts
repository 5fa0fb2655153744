// The administrators' main page: what waits for approval, and the users with their roles, devices and invitations.

import { createPublicKey } from 'node:crypto';
import { shortFingerprint } from '#pki';
import type { AccessFacts } from '../../access/desired/facts.ts';
import { type RoleReport, roleRemarks, type UserReport } from '../../access/desired/report.ts';
import type { AccessEvent } from '../../access/history/events.ts';
import { describeEvent, noCredentialText } from '../../access/history/format.ts';
import { isPending } from '../../access/records/decisions.ts';
import {
  type AccessRequestTerms,
  describeProof,
  type InvitationWithId,
  maxCodeTries,
} from '../../access/records/invitations.ts';
import {
  describeRole,
  type HeldRole,
  resultingAccess,
  rolePermissions,
  type UserAccess,
} from '../../access/resulting.ts';
import { formatExactEndDate, toPlanExpiry } from '../../plan/until.ts';
import { pluralize } from '../../util/format.ts';
import { outlastWarning } from '../decisions.ts';
import { maxReasonLength } from '../enrolment/request.ts';
import { html, type Markup } from '../pages/page.ts';
import { deviceCommand, userCommands } from './admin-commands.ts';
import {
  type AdminView,
  furtherPowersOf,
  historyLink,
  layout,
  matches,
  pathOf,
  queryOf,
  table,
  time,
  withDates,
} from './admin-layout.ts';
import { noAccessText, type Person, type Status } from './people.ts';

/** Where a form is sent. The page that follows shows the same rows. */
const actionOf = (view: AdminView): string =>
  pathOf(view) + queryOf({ ...view.filter, page: view.pageNumber > 1 ? String(view.pageNumber) : '' });

const roleList = (roles: readonly HeldRole[]): Markup =>
  html`<ul>${roles.map((role) => html`<li>${withDates(describeRole(role, formatExactEndDate))}</li>`)}</ul>`;

/** The end date that the approver accepts or changes. */
function endDateField(
  { now }: AdminView,
  request: AccessRequestTerms,
  { name, roles, proposedUntil, endedAt }: UserAccess,
): Markup {
  const field = (label: string, value = ''): Markup =>
    html`<label>Last day of access (${withDates(label)})<input type="date" name="until" value="${value}" min="${now.toISOString().slice(0, 10)}" max="9999-12-31"></label>`;
  if (request.until !== undefined) return field('if not as requested');
  if (endedAt !== undefined) return field(`the access of ${name} ended ${formatExactEndDate(endedAt)}; empty for none`);
  const held = roles.find(({ role }) => role === request.role)?.until;
  const proposed = held === undefined ? proposedUntil : toPlanExpiry(held);
  if (proposed === undefined) return field('optional');
  const origin = held === undefined ? `as for the other roles of ${name}` : `as ${name} has this role now`;
  const exact = proposed.includes('T') ? `, until ${formatExactEndDate(proposed)}` : '';
  return html`<input type="hidden" name="proposed" value="${proposed}">
${field(`${origin}${exact}; clear it for none`, proposed.slice(0, 10))}`;
}

function requestedAccess({ role, until, reason }: AccessRequestTerms, present: UserAccess, facts: AccessFacts): Markup {
  const warning = outlastWarning(present, until);
  const allowed = [...rolePermissions(facts.store, role), ...furtherPowersOf(role)];
  return html`<p>It allows: ${allowed.join(', ') || 'nothing yet'}</p>
${until === undefined ? '' : html`<p>Requested until ${withDates(formatExactEndDate(until))}${warning === undefined ? '' : html`; <strong class="expired">${withDates(warning)}</strong>`}</p>`}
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
  const isNewcomer = request !== undefined && request.proof === undefined;
  const removal = isNewcomer
    ? view.history.findLast(({ kind, user }) => kind === 'removed' && user === name)
    : undefined;
  const target = html`<input type="hidden" name="id" value="${id}"><input type="hidden" name="key" value="${key}">`;
  // Two forms, so that Enter in the field for the reason does not approve.
  return html`<article class="card">
<h3>${name} ${request === undefined ? 'has sent a key' : html`asks for <span class="tag">${request.role}</span>`}</h3>
${request === undefined ? '' : requestedAccess(request, present, facts)}
${removal === undefined ? '' : html`<p><strong class="expired">A user named ${historyLink(view, name)} was removed by ${removal.by} on ${time(removal.at)}.</strong></p>`}
${present.roles.length === 0 ? '' : html`<p>Present roles:</p>${roleList(present.roles)}`}
<p class="quiet">${time(at)}, ${origin}${deviceName === undefined ? '' : `, ${deviceName}`}</p>
${proof}
<form class="decision" method="post" action="${actionOf(view)}">${target}
${request === undefined ? '' : endDateField(view, request, present)}
<button name="action" value="approve" aria-label="Approve the ${what} of ${name}">Approve</button></form>
<form class="decision" method="post" action="${actionOf(view)}">${target}<input type="hidden" name="action" value="reject">
<label>Reason for a rejection, which ${name} sees<input name="reason" maxlength="${maxReasonLength}"></label>
<button class="plain" aria-label="Reject the ${what} of ${name}">Reject</button></form>
</article>`;
}

function expiredRequests(view: AdminView): Markup | '' {
  const lines = view.invitations.flatMap(({ name, state, request, ends, retracted }) =>
    request !== undefined &&
    retracted !== true &&
    state === 'waiting' &&
    Date.parse(ends) <= view.now.getTime() &&
    matches(view, [name, request.role, request.reason])
      ? html`<li>${name} asked for <span class="tag">${request.role}</span> <small>expired ${time(ends)}</small></li>`
      : [],
  );
  if (lines.length === 0) return '';
  return html`<details><summary>${pluralize(lines.length, 'request')} expired without a decision</summary><ul>${lines}</ul></details>`;
}

const isOpen = ({ now }: AdminView, { ended }: Person, invitation: InvitationWithId): boolean =>
  ended === undefined && isPending(invitation, now);

function invitationState({ now }: AdminView, { ended }: Person, invitation: InvitationWithId): string {
  const { state, tries } = invitation;
  if (!isPending(invitation, now))
    return state === 'open' && tries >= maxCodeTries
      ? `invitation cancelled after ${maxCodeTries} wrong codes`
      : 'invitation expired';
  if (ended !== undefined) return 'invitation unusable without a role';
  return state === 'waiting'
    ? 'invited, waits for approval'
    : state === 'approved'
      ? 'invited, key approved'
      : 'invited';
}

function invitationLine(view: AdminView, person: Person, invitation: InvitationWithId): Markup {
  const { id, name, state, ends } = invitation;
  const words = invitationState(view, person, invitation);
  if (state === 'waiting' || !isPending(invitation, view.now))
    return html`<li><span class="expired">${words}</span> ${Date.parse(ends) <= view.now.getTime() ? html`<small>${time(ends)}</small>` : ''}</li>`;
  return html`<li><form method="post" action="${actionOf(view)}">${words} <small>until ${time(ends)}</small>
<input type="hidden" name="id" value="${id}"><button name="action" value="reject" class="plain small" aria-label="Withdraw the invitation of ${name}">Withdraw</button></form></li>`;
}

const statusText = ({ text, tone }: Status): Markup => html`<span class="${tone}">${text}</span>`;

function deviceLine(device: Person['devices'][number]): Markup {
  const { id, name, status, renewed } = device;
  return html`<li>${name ?? 'unnamed'} ${statusText(status)} <small><code>${id.slice(0, 8)}</code>${renewed === undefined ? '' : html`, last certificate ${time(renewed)}`}</small> ${deviceCommand(device)}</li>`;
}

interface People {
  readonly facts: AccessFacts;
  readonly people: readonly Person[];
  /** What the administrator has just done. */
  readonly last: AccessEvent | undefined;
}

const origins = { plan: 'plan', request: 'request', 'sign-in': 'single sign-on', store: 'etcd API' } as const;

function roleTag(user: Pick<UserReport, 'owner'>, grant: RoleReport): Markup {
  const remarks = roleRemarks(user, grant, formatExactEndDate).join(', ');
  return html`<span class="tag">${grant.role}${remarks === '' ? '' : html` <small${grant.state === 'active' ? '' : html` class="expired"`}>${withDates(remarks)}</small>`}</span>`;
}

function cellsOf(view: AdminView, person: Person): readonly (Markup | string)[] {
  const { name, owner, grants, devices, credentials, invitations, ended, expired, remaining } = person;
  const lines = [
    ...devices.map(deviceLine),
    ...credentials.map((each) => html`<li>${statusText(each)}</li>`),
    ...invitations.map((each) => invitationLine(view, person, each)),
    ...(remaining === undefined ? [] : [html`<li><strong class="revoked">${remaining}</strong></li>`]),
    ...(person.lacksCredential ? [html`<li><small class="expired">${noCredentialText}</small></li>`] : []),
  ];
  const notes = [ended ?? [], expired]
    .flat()
    .map((note) => html`<div><small class="expired">${withDates(note)}</small></div>`);
  return [
    historyLink(view, name),
    grants.length + notes.length === 0
      ? html`<small>none</small>`
      : html`${grants.map((grant) => roleTag(person, grant))}${notes}`,
    origins[owner],
    html`<ul>${lines}</ul>`,
    userCommands(person),
  ];
}

const searchedTexts = (view: AdminView, person: Person): readonly (string | undefined)[] => [
  person.name,
  origins[person.owner],
  person.ended,
  person.remaining,
  ...person.expired,
  person.grants.length === 0 && person.remaining === undefined ? noAccessText : undefined,
  person.lacksCredential ? noCredentialText : undefined,
  ...person.grants.flatMap((grant) => [grant.role, ...roleRemarks(person, grant, formatExactEndDate)]),
  ...person.devices.flatMap((each) => [each.name, each.id, each.status.text]),
  ...person.credentials.map(({ text }) => text),
  ...person.invitations.map((each) => invitationState(view, person, each)),
];

function userList(view: AdminView, all: readonly Person[]): Markup {
  const { role, invitations } = view.filter;
  const invited = all.filter((person) => person.invitations.some((each) => isOpen(view, person, each)));
  const shown = (invitations === 'open' ? invited : all).filter(
    (person) =>
      (role === '' || person.grants.some((grant) => grant.role === role)) && matches(view, searchedTexts(view, person)),
  );
  const selection = `${role === '' ? '' : ` with the role ${role}`}${invitations === '' ? '' : ' with an open invitation'}`;
  const link =
    selection === ''
      ? html`<a href="${pathOf(view)}?invitations=open">${pluralize(invited.length, 'open invitation')}</a>`
      : html`<a href="${pathOf(view)}">All users</a>`;
  return html`<div class="top"><h2>${pluralize(shown.length, 'user')}${selection}</h2>${link}</div>
${table(view, ['User', 'Roles', 'Source', 'Credentials', 'Commands'], shown, (person) => cellsOf(view, person))}`;
}

export function peoplePage(view: AdminView, { facts, people, last }: People): string {
  const waiting = view.pending
    .filter(({ state, name, request }) => state === 'waiting' && matches(view, [name, request?.role, request?.reason]))
    .toReversed();
  return layout(
    view,
    '',
    html`${last === undefined ? '' : html`<div role="status"><p>${last.user}: ${withDates(describeEvent(last))}</p>${last.kind === 'granted' ? roleList(resultingAccess(facts, last.user).roles) : ''}</div>`}
${waiting.length === 0 ? '' : html`<h2>Waiting for approval</h2><div class="cards">${waiting.map((each) => waitingCard(view, each, facts))}</div>`}
${expiredRequests(view)}
${userList(view, people)}`,
  );
}
