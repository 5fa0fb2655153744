import { join, resolve } from 'node:path';
import { toCsv } from '../../../access/history/csv.js';
import { isPortalRunning, synchronizePortal } from '../../../access/records/synchronize.js';
import { command, renderHint } from '../../../errors/hints.js';
import { usageError } from '../../../errors/usage.js';
import { type PortalEndpoint, portalLink, readPortalEndpoint } from '../../../operations/portal/contact.js';
import { joinCommandLine } from '../../../operations/portal/script.js';
import { startPortalHint } from '../../../operations/service-findings.js';
import { authDisabledWarning, createPlanEditOptions } from '../../../operations/users/add.js';
import { ownersOutsidePlan } from '../../../operations/users/name-owner.js';
import { portalUnreachableWarning } from '../../../operations/users/reconcile-report.js';
import { type Plan, rootUserAndRole, usersOf } from '../../../plan/plan.js';
import {
  addPortal,
  type CreatedInvitation,
  checkInvitees,
  type Invitee,
  invite as inviteUsers,
  parseLinkLifetime,
} from '../../../portal/invite.js';
import { readInvitees } from '../../../portal/invitees-csv.js';
import { pluralize, quoteIfNeeded } from '../../../text/shown.js';
import { portalFolder } from '../../../workspace/layout.js';
import { previewPlanEdit } from '../../../workspace/plan-store.js';
import { chooseOne } from '../../questions/ask.js';
import type { Context } from '../command.js';
import type { Options } from '../options.js';
import { requirePlanFile } from '../plan-file.js';
import { explainGrantExpiry, parseUntilOption } from '../until.js';
import { withdrawInvitations } from './decisions.js';
import { explainReach, printInvitation } from './invitation-text.js';

/** @throws WizardError `usage`, `files-refused` */
async function inviteesOf(context: Context, given: Options<'invite'>, now: Date): Promise<readonly Invitee[]> {
  const { name, from, role: roles = [] } = given;
  const defaults = { roles, until: parseUntilOption(given, now) };
  if (from !== undefined && name === undefined) {
    await requirePlanFile(context);
    const { access } = await previewPlanEdit(context.dir, (text) => text);
    const knownRoles = [rootUserAndRole, ...access.roles.map((role) => role.name)];
    return readInvitees(resolve(from), { defaults, knownRoles, now, warn: (text) => context.terminal.warn(text) });
  }
  if (from === undefined && name !== undefined) return [{ name, ...defaults }];
  throw usageError(
    'name one user, or a file with several',
    `${command('invite NAME --role ROLE')}, or ${command('invite --from people.csv')}`,
  );
}

const linksOf = (contact: PortalEndpoint, { id }: CreatedInvitation) => ({
  link: portalLink(contact, `/join/${id}`),
  terminal: joinCommandLine(contact, id),
});

/** Asks for the role of a new user, who can't be invited without one. */
async function withChosenRole(plan: Plan, { dir, now }: Context, invitee: Invitee): Promise<Invitee> {
  const { name, roles } = invitee;
  if (roles.length > 0 || usersOf(plan).some((user) => user.name === name)) return invitee;
  if (ownersOutsidePlan(plan, await synchronizePortal(plan, dir, now())).has(name)) return invitee;
  const { roleQuestion } = await import('../../questions/access-tasks.js');
  return { ...invitee, roles: [await chooseOne(`Role of ${name}`, roleQuestion(plan).choices)] };
}

export async function inviteCommand(context: Context, given: Options<'invite'>): Promise<void> {
  if (given.withdraw === true) return withdrawInvitations(context, given);
  const { terminal, dir } = context;
  const lifeMs = parseLinkLifetime(given.for);
  const named = await inviteesOf(context, given, context.now());
  await requirePlanFile(context);
  const before = await previewPlanEdit(dir, (text) => text);
  const isGuided = terminal.interactive && terminal.isOnScreen && given.yes !== true && given.json !== true;
  const invitees =
    isGuided && given.from === undefined
      ? await Promise.all(named.map((each) => withChosenRole(before, context, each)))
      : named;
  // A rejected invitation must not add or start a portal.
  if (before.portal === undefined || isGuided) await checkInvitees(dir, invitees, context.now());
  const starter = isGuided ? await import('./offer.js') : undefined;
  const plan = await addPortal(
    createPlanEditOptions(context),
    before.portal === undefined ? await starter?.placeNewPortal(before) : {},
  );
  const { portal } = plan;
  if (portal === undefined) throw new Error('the plan has no portal');
  await starter?.offerToStartPortal(context, plan, portal);
  const options = createPlanEditOptions(context);
  const approve = given.approve === true;
  const { invited, ends, authIsOn, complete, hasPortalAnswered } = await inviteUsers({
    ...options,
    invitees,
    lifeMs,
    approve,
  });
  const isRunning = hasPortalAnswered || (await isPortalRunning(plan, context));
  if (!isRunning)
    terminal.warn(`links do not work yet, because the portal must be running: ${renderHint(startPortalHint(plan))}`);
  if (!authIsOn) terminal.warn(authDisabledWarning(given.name ?? 'each user'));
  if (!complete) terminal.warn(portalUnreachableWarning());
  const contact = await readPortalEndpoint(join(dir, portalFolder(portal.member)), portal);
  const common = { ends: ends.toISOString(), approve, fingerprint: contact.fingerprint, authIsOn };
  const results = invited.map((each) => ({
    name: each.name,
    roles: each.roles,
    until: each.until,
    code: each.code,
    ...linksOf(contact, each),
    ...common,
  }));
  const [first] = results;
  if (given.json === true) return terminal.json(given.from === undefined ? first : { invitations: results });
  if (given.from === undefined && first !== undefined) {
    printInvitation(terminal, first, first.until, contact);
  } else {
    terminal.bytes(
      toCsv(
        results.map((each) => ({ ...each, roles: each.roles.join(', ') })),
        ['name', 'roles', 'link', 'code', 'ends', 'until'],
      ),
    );
    terminal.say(
      `invited ${pluralize(results.length, 'user')}; send each the link, and share the code over a separate channel`,
    );
  }
  for (const { name, devices } of invited.filter(
    (each) => each.devices.length > 0 && invitees.some((user) => user.name === each.name && user.roles.length > 0),
  ))
    terminal.warn(
      `${name} is a user already, and these devices have the same roles: ${devices.map(quoteIfNeeded).join(', ')}. If this is another person: ${command('user remove', name)}, and invite them again`,
    );
  const replaced = invited.filter(({ replaces }) => replaces).map(({ name }) => name);
  if (replaced.length > 0) terminal.say(`the earlier link no longer works for: ${replaced.join(', ')}`);
  if (invitees.some(({ until }) => until !== undefined)) await explainGrantExpiry(context, plan);
  if (contact.pin !== undefined && (given.from !== undefined || !terminal.isBrief))
    terminal.say(
      `browsers warn of the portal's certificate, unless they know the CA; its SHA-256 fingerprint must be\n${contact.fingerprint}`,
    );
  if (terminal.isOnScreen && isRunning) await explainReach(terminal, contact);
}
