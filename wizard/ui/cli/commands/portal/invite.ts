import { strict as assert } from 'node:assert';
import { join } from 'node:path';
import { reportDifference } from '../../../../access/difference.ts';
import { toCsv } from '../../../../access/history/csv.ts';
import { isPortalRunning } from '../../../../access/records/synchronize.ts';
import { describeRole, resultingAccess, type UserAccess } from '../../../../access/resulting.ts';
import { portalFolder } from '../../../../dir/layout.ts';
import { reopenWorkspace } from '../../../../members/workspace.ts';
import { startPortalHint } from '../../../../operations/health/services.ts';
import { type PortalEndpoint, portalLink, readPortalEndpoint } from '../../../../operations/portal/contact.ts';
import { joinCommandLine } from '../../../../operations/portal/script.ts';
import { givesAccess, type Invitee } from '../../../../operations/users/invitees.ts';
import type { Plan } from '../../../../plan/plan.ts';
import { formatExactEndDate } from '../../../../plan/until.ts';
import {
  type CreatedInvitation,
  type Invitations,
  invite as inviteUsers,
  parseLinkLifetime,
} from '../../../../portal/invite.ts';
import { command, renderHint } from '../../../../util/errors/hints.ts';
import { pluralize, quoteIfNeeded } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { type CommandResult, printSummary } from '../../result.ts';
import { changesOfExistingUsers, shorteningPrompt } from '../resulting-access.ts';
import { withdrawInvitations } from './decisions.ts';
import { explainReach, printInvitation } from './invitation-text.ts';
import { chooseInvitees } from './invitees.ts';
import { checkReach } from './reach.ts';

/** Builds the link, code and other details to send to each user. This is also the command's JSON output. */
const linksOf = (contact: PortalEndpoint, { invited, ends }: Invitations, approve: boolean) =>
  invited.map(({ id, name, roles, until, code }) => ({
    name,
    roles,
    until,
    code,
    link: portalLink(contact, `/join/${id}`),
    terminal: joinCommandLine(contact, id),
    ends: ends.toISOString(),
    approve,
    fingerprint: contact.fingerprint,
  }));

type Links = ReturnType<typeof linksOf>;

/**
 * Warns if the invited name already belongs to a user with a kit or a device. An invitation with roles looks as if it
 * created a user, but it would add a device to the existing user.
 */
function warnOfNamesake({ terminal }: Context, before: Plan, { name, devices }: CreatedInvitation): void {
  const hasKitInDir = before.access.users.some((user) => user.name === name && user.key !== 'portal');
  if (devices.length === 0 && !hasKitInDir) return;
  const others =
    devices.length === 0 ? '' : `, and these devices have the same roles: ${devices.map(quoteIfNeeded).join(', ')}`;
  terminal.warn(`${name} is a user already${others}`);
  terminal.hint(`if this is another person, choose another name, and run ${command('invite', name, '--withdraw')}`);
}

/** Prints the invited users' roles, grouping users who have the same roles and end dates. */
function printInvitedAccess(context: Context, users: readonly UserAccess[]): void {
  const groups = Map.groupBy(users, ({ roles }) => roles.map((role) => `  ${describeRole(role)}`).join('\n'));
  for (const [lines, group] of groups)
    context.terminal.say(`roles of ${group.map(({ name }) => name).join(', ')}:\n${lines || '  (none)'}`);
}

export async function inviteCommand(context: Context, given: Options<'invite'>): Promise<CommandResult> {
  if (given.withdraw === true) return withdrawInvitations(context, given);
  const { terminal, dir } = context;
  const lifeMs = parseLinkLifetime(given.for);
  const isGuided = terminal.interactive && terminal.isOnScreen && given.yes !== true && given.json !== true;
  const invitees = await chooseInvitees(context, given, isGuided);
  if (given.json !== true) await checkReach(context, invitees, { isGuided, isList: given.from !== undefined });
  const { plan: before } = await reopenWorkspace(context);
  const guide = isGuided ? await import('./offer.ts') : undefined;
  const placement = before.portal === undefined ? await guide?.placeNewPortal(before, context.dirState) : undefined;
  const approve = given.approve === true;
  terminal.holdMessages();
  const invitations = await inviteUsers(context, {
    invitees,
    lifeMs,
    approve,
    placement,
    confirmShortening: shorteningPrompt(context, given),
    isList: given.from !== undefined,
  });
  const { workspace, difference, skipped } = invitations;
  const { plan } = workspace;
  const { portal } = plan;
  assert(portal);
  // The codes are not stored, so they are printed even if the portal does not start.
  const failure = await guide?.offerToStartPortal(context, plan, portal).catch((error: unknown) => error);
  const isRunning = invitations.hasPortalAnswered || (await isPortalRunning(plan, context));
  if (!isRunning)
    terminal.warn(
      `links do not work yet, because the portal must be running: ${renderHint(startPortalHint(plan, dir))}`,
    );
  const access = checkResultingAccess(context, before, invitees, invitations);

  const contact = await readPortalEndpoint(join(dir, portalFolder(portal.member)), portal);
  const links = linksOf(contact, invitations, approve);
  return {
    json: () => ({ invitations: links, skipped, difference }),
    async text() {
      sayWhichWereReplaced(context, invitations);
      printLinks(context, given, links, access, contact);
      explainBrowserWarning(context, given, contact);
      await explainReach(terminal, contact, isRunning);
    },
    failure,
  };
}

/**
 * Warns where an invitation with roles gives more access than it seems to.
 * @returns What the invited users can do.
 */
function checkResultingAccess(
  context: Context,
  before: Plan,
  invitees: readonly Invitee[],
  invitations: Invitations,
): readonly UserAccess[] {
  const { invited, skipped, after } = invitations;
  const { terminal } = context;
  for (const { name, reason } of skipped) terminal.warn(`not invited: ${name} ${reason}`);
  if (skipped.length > 0)
    terminal.hint(
      `to invite or change such a user: ${command('invite NAME --role ROLE')}, or ${command('user grant NAME ROLE')}`,
    );
  reportDifference(terminal, changesOfExistingUsers(invitations));
  const withRoles = new Set(invitees.filter(givesAccess).map(({ name }) => name));
  for (const each of invited.filter(({ name }) => withRoles.has(name))) warnOfNamesake(context, before, each);
  return invited.map(({ name }) => resultingAccess(after.facts, name));
}

/** Prints one invitation as text, and those of a file as CSV. */
function printLinks(
  context: Context,
  { from }: Options<'invite'>,
  links: Links,
  access: readonly UserAccess[],
  contact: PortalEndpoint,
): void {
  const { terminal } = context;
  const [first] = links;
  if (from === undefined && first !== undefined) {
    printInvitation(terminal, first, access[0], contact);
    return;
  }
  const rows = links.map((each) => ({
    ...each,
    roles: each.roles.join(', '),
    lastDay: each.until && formatExactEndDate(each.until),
  }));
  terminal.bytes(toCsv(rows, ['name', 'roles', 'link', 'code', 'ends', 'until', 'lastDay']));
  terminal.say('in the list, "ends" is when the link expires, and "lastDay" the last day of access');
  printInvitedAccess(context, access);
  printSummary(terminal, { headline: `invited ${pluralize(links.length, 'user')}`, isDone: links.length > 0 });
  if (links.length > 0) terminal.next('send each user their link, and share the code over a separate channel');
}

function sayWhichWereReplaced({ terminal }: Context, { invited }: Invitations): void {
  const replaced = invited.filter(({ replaces }) => replaces).map(({ name }) => name);
  if (replaced.length > 0) terminal.say(`the earlier link no longer works for: ${replaced.join(', ')}`);
}

function explainBrowserWarning({ terminal }: Context, { from }: Options<'invite'>, contact: PortalEndpoint): void {
  if (contact.pin !== undefined && (from !== undefined || !terminal.isBrief))
    terminal.say(
      `browsers warn of the portal's certificate, unless they know the CA; its SHA-256 fingerprint must be\n${contact.fingerprint}`,
    );
}
