import { join, resolve } from 'node:path';
import { toCsv } from '../../../access/history/csv.js';
import { authDisabledWarning } from '../../../operations/users/add.js';
import { type PortalEndpoint, portalLink, readPortalEndpoint } from '../../../portal/contact.js';
import {
  addPortal,
  type CreatedInvitation,
  checkInvitees,
  type Invitee,
  invite as inviteUsers,
  parseLinkLifetime,
} from '../../../portal/invite.js';
import { readInvitees } from '../../../portal/invitees-csv.js';
import { curlOptions } from '../../../portal/script.js';
import { pluralize } from '../../../shown.js';
import { usageError } from '../../../usage.js';
import { portalFolder } from '../../../workspace/layout.js';
import { previewPlanEdit } from '../../../workspace/plan-store.js';
import type { Context } from '../command.js';
import type { Options } from '../options.js';
import { requirePlanFile } from '../plan-file.js';
import { explainGrantExpiry, formatGrantExpiry, parseUntilOption } from '../until.js';
import { createAddUserOptions } from '../user/add.js';
import { portalUnreachableWarning } from '../user/reconcile.js';
import { withdrawInvitations } from './decisions.js';

/** @throws WizardError `usage`, `files-refused` */
async function inviteesOf(given: Options, now: Date): Promise<readonly Invitee[]> {
  const { name, from, role: roles = [] } = given;
  const defaults = { roles, until: parseUntilOption(given, now) };
  if (from !== undefined && name === undefined) return readInvitees(resolve(from), defaults, now);
  if (from === undefined && name !== undefined) return [{ name, ...defaults }];
  throw usageError(
    'name one user, or a file with several',
    'quorate invite NAME --role ROLE, or quorate invite --from people.csv',
  );
}

const linksOf = (contact: PortalEndpoint, { id }: CreatedInvitation) => ({
  link: portalLink(contact, `/join/${id}`),
  terminal: `curl ${curlOptions(contact)} ${contact.url}/join/${id}/script | sh`,
});

export async function inviteCommand(context: Context, given: Options): Promise<void> {
  if (given.withdraw === true) return withdrawInvitations(context, given);
  const { terminal, dir, flag } = context;
  const lifeMs = parseLinkLifetime(given.for);
  const invitees = await inviteesOf(given, context.now());
  await requirePlanFile(context);
  const options = createAddUserOptions(context);
  // A rejected invitation must not add a portal to the plan.
  if ((await previewPlanEdit(dir, (text) => text)).portal === undefined)
    await checkInvitees(dir, invitees, options.now);
  const plan = await addPortal(options);
  const { portal } = plan;
  if (portal === undefined) throw new Error('the plan has no portal');
  const approve = given.approve === true;
  const { invited, ends, authIsOn, complete, isPortalRunning } = await inviteUsers({
    ...options,
    invitees,
    lifeMs,
    approve,
  });
  if (!authIsOn) terminal.warn(authDisabledWarning(given.name ?? 'each user', flag));
  if (!complete) terminal.warn(portalUnreachableWarning(flag));
  const contact = await readPortalEndpoint(join(dir, portalFolder(portal.member)), portal);
  const common = { ends: ends.toISOString(), approve, fingerprint: contact.fingerprint, authIsOn };
  const results = invited.map((each) => ({
    name: each.name,
    roles: each.roles,
    code: each.code,
    ...linksOf(contact, each),
    ...common,
  }));
  const [first] = results;
  if (given.json === true) return terminal.json(given.from === undefined ? first : { invitations: results });
  if (given.from === undefined && first !== undefined) {
    const until = invitees[0]?.until;
    terminal.result(first.link);
    terminal.say(`code: ${first.code}`);
    terminal.say(`send ${first.name} the link, and share the code over a separate channel, such as by phone`);
    terminal.say(`valid once, until ${first.ends}, for the roles ${first.roles.join(', ') || '(none)'}`);
    if (until !== undefined) terminal.say(`the access lasts ${formatGrantExpiry(until)}`);
    terminal.say(`in a terminal: quorate join '${first.link}'`);
    terminal.say(`without quorate: ${first.terminal}`);
  } else {
    terminal.bytes(
      toCsv(
        results.map((each) => ({ ...each, roles: each.roles.join(', ') })),
        ['name', 'roles', 'link', 'code', 'ends'],
      ),
    );
    terminal.say(
      `invited ${pluralize(results.length, 'user')}; send each the link, and share the code over a separate channel`,
    );
  }
  const replaced = invited.filter(({ replaces }) => replaces).map(({ name }) => name);
  if (replaced.length > 0) terminal.say(`the earlier link no longer works for: ${replaced.join(', ')}`);
  if (invitees.some(({ until }) => until !== undefined)) await explainGrantExpiry(context, plan);
  if (contact.pin !== undefined)
    terminal.say(
      `browsers warn of the portal's certificate, unless they know the CA; its SHA-256 fingerprint must be\n${contact.fingerprint}`,
    );
  if (!isPortalRunning)
    terminal.say(`the portal must be running: quorate ${portal.member === undefined ? 'portal' : 'deploy'}${flag}`);
}
