// The administrators' main page: what waits for approval, and the users with their roles, devices and invitations.

import { createPublicKey } from 'node:crypto';
import { shortFingerprint } from '#pki';
import type { AccessFacts } from '../../access/desired/facts.ts';
import { type RoleReport, reportAccess, roleRemarks, type UserReport } from '../../access/desired/report.ts';
import type { AccessEvent, AccessHistory } from '../../access/history/events.ts';
import { describeEvent } from '../../access/history/format.ts';
import { groupByUser } from '../../access/history/grants.ts';
import { isPending } from '../../access/records/decisions.ts';
import type { Device } from '../../access/records/devices.ts';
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
import { formatEndDate, toPlanExpiry } from '../../plan/until.ts';
import { formatTimestamp, pluralize } from '../../util/format.ts';
import { outlastWarning } from '../decisions.ts';
import { maxReasonLength } from '../enrolment/request.ts';
import { html, type Markup } from '../pages/page.ts';
import { type AdminView, historyLink, layout, matches, pathOf, queryOf, table, time } from './admin-layout.ts';

/** Where a form is sent. The page that follows shows the same rows. */
const actionOf = (view: AdminView): string =>
  pathOf(view) + queryOf({ ...view.filter, page: view.pageNumber > 1 ? String(view.pageNumber) : '' });

const roleList = (roles: readonly HeldRole[]): Markup =>
  html`<ul>${roles.map((role) => html`<li>${describeRole(role)}</li>`)}</ul>`;

/** The end date that the approver accepts or changes. */
function endDateField(
  { now }: AdminView,
  request: AccessRequestTerms,
  { name, roles, proposedUntil, endedAt }: UserAccess,
): Markup {
  const field = (label: string, value = ''): Markup =>
    html`<label>Last day of access (${label})<input type="date" name="until" value="${value}" min="${now.toISOString().slice(0, 10)}" max="9999-12-31"></label>`;
  if (request.until !== undefined) return field('if not as requested');
  if (endedAt !== undefined) return field(`the access of ${name} ended ${formatEndDate(endedAt)}; empty for none`);
  const held = roles.find(({ role }) => role === request.role)?.until;
  const proposed = held === undefined ? proposedUntil : toPlanExpiry(held);
  if (proposed === undefined) return field('optional');
  const origin = held === undefined ? `as for the other roles of ${name}` : `as ${name} has this role now`;
  return html`<input type="hidden" name="proposed" value="${proposed}">
${field(`${origin}; clear it for none`, proposed.slice(0, 10))}`;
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
  const lines = view.invitations.flatMap(({ name, state, request, ends }) =>
    request !== undefined &&
    state === 'waiting' &&
    Date.parse(ends) <= view.now.getTime() &&
    matches(view, [name, request.role, request.reason])
      ? html`<li>${name} asked for <span class="tag">${request.role}</span> <small>expired ${time(ends)}</small></li>`
      : [],
  );
  if (lines.length === 0) return '';
  return html`<details><summary>${pluralize(lines.length, 'request')} expired without a decision</summary><ul>${lines}</ul></details>`;
}

/** A user, with everything that the list shows and searches. */
interface Person extends UserReport {
  readonly devices: readonly Device[];
  /** The invitations that have not expired, or else the last one if it was never used. */
  readonly invitations: readonly InvitationWithId[];
  /** When and why the user lost their last role, if they have none left. */
  readonly ended: string | undefined;
}

function describeEnd(events: AccessHistory): string | undefined {
  const event = events.findLast(({ kind }) => kind === 'expired' || kind === 'revoked' || kind === 'removed');
  if (event === undefined || event.kind === 'removed') return undefined;
  const { kind, role, at, until, by, reason } = event;
  if (kind === 'expired') return `access ended ${formatEndDate(until ?? at)}: role ${role} expired`;
  return `access ended ${formatTimestamp(at)}: role ${role} revoked by ${by}${reason ? ` (${reason})` : ''}`;
}

function listPeople({ invitations, history, now }: AdminView, { facts, devices }: People): readonly Person[] {
  const devicesOf = groupByUser(devices);
  const eventsOf = groupByUser(history);
  const invitationsOf = groupByUser(
    invitations.flatMap((each) => (each.method === undefined ? { ...each, user: each.name } : [])),
  );
  return reportAccess(facts).map((user) => {
    const removedAt = facts.removals.get(user.name)?.at ?? '';
    return {
      ...user,
      devices: devicesOf.get(user.name) ?? [],
      invitations: (invitationsOf.get(user.name) ?? []).filter(
        (each, index) => each.at > removedAt && (isPending(each, now) || (index === 0 && each.state !== 'joined')),
      ),
      ended: user.grants.length === 0 ? describeEnd(eventsOf.get(user.name) ?? []) : undefined,
    };
  });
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

function deviceLine({ ended }: Person, { id, name, state, renewed }: Device): Markup {
  const shown =
    state === 'valid' && ended !== undefined
      ? html`<span class="expired">no access</span>`
      : html`<span class="${state}">${state}</span>`;
  return html`<li>${name ?? 'unnamed'} ${shown} <small><code>${id.slice(0, 8)}</code>${renewed === undefined ? '' : html`, renewed ${time(renewed)}`}</small></li>`;
}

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

function cellsOf(view: AdminView, person: Person): readonly (Markup | string)[] {
  const { name, owner, grants, devices, invitations, ended } = person;
  const lines = [
    ...devices.map((each) => deviceLine(person, each)),
    ...invitations.map((each) => invitationLine(view, person, each)),
  ];
  const none = ended === undefined ? html`<small>none</small>` : html`<small class="expired">${ended}</small>`;
  return [
    historyLink(view, name),
    grants.length === 0 ? none : html`${grants.map((grant) => roleTag(person, grant))}`,
    origins[owner],
    lines.length === 0 ? html`<small>none from the portal</small>` : html`<ul>${lines}</ul>`,
  ];
}

const searchedTexts = (view: AdminView, person: Person): readonly (string | undefined)[] => [
  person.name,
  origins[person.owner],
  person.ended,
  ...person.grants.flatMap((grant) => [grant.role, ...roleRemarks(person, grant)]),
  ...person.devices.flatMap((each) => [each.name, each.id, each.state]),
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
${table(view, ['User', 'Roles', 'Source', 'Devices'], shown, (person) => cellsOf(view, person))}`;
}

export function peoplePage(view: AdminView, people: People): string {
  const { facts, last } = people;
  const waiting = view.pending
    .filter(({ state, name, request }) => state === 'waiting' && matches(view, [name, request?.role, request?.reason]))
    .toReversed();
  return layout(
    view,
    '',
    html`${last === undefined ? '' : html`<div role="status"><p>${last.user}: ${describeEvent(last)}</p>${last.kind === 'granted' ? roleList(resultingAccess(facts, last.user).roles) : ''}</div>`}
${waiting.length === 0 ? '' : html`<h2>Waiting for approval</h2><div class="cards">${waiting.map((each) => waitingCard(view, each, facts))}</div>`}
${expiredRequests(view)}
${userList(view, listPeople(view, people))}
<p class="quiet">To end access: <code>quorate device revoke ID</code>, <code>quorate user revoke NAME ROLE</code> or <code>quorate user remove NAME</code>.</p>`,
  );
}
