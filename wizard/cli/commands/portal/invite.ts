import { join, resolve } from 'node:path';
import { toCsv } from '../../../access/history/csv.js';
import { allPermissions } from '../../../operations/users/add.js';
import { contactOf, linkTo, type PortalEndpoint } from '../../../portal/contact.js';
import {
  addPortal,
  checkInvitees,
  type Invited,
  type Invitee,
  invite as inviteUsers,
  linkLife,
} from '../../../portal/invite.js';
import { readInvitees } from '../../../portal/invitees-csv.js';
import { curlOptions } from '../../../portal/script.js';
import { counted } from '../../../shown.js';
import { usage } from '../../../usage.js';
import { portalFolder } from '../../../workspace/layout.js';
import type { Context } from '../command.js';
import type { Options } from '../options.js';
import { checkPlanIsThere } from '../plan-file.js';
import { sayWhoEndsIt, untilOption, untilWords } from '../until.js';
import { addingJob } from '../user/add.js';
import { portalNotAsked } from '../user/reconcile.js';
import { withdrawInvitations } from './decisions.js';

/** @throws WizardError `usage`, `files-refused` */
async function inviteesOf(given: Options, now: Date): Promise<readonly Invitee[]> {
  const { name, from, role: roles = [] } = given;
  const defaults = { roles, until: untilOption(given, now) };
  if (from !== undefined && name === undefined) return readInvitees(resolve(from), defaults, now);
  if (from === undefined && name !== undefined) return [{ name, ...defaults }];
  throw usage(
    'name one user, or a file with several',
    'quorate invite NAME --role ROLE, or quorate invite --from people.csv',
  );
}

const linksOf = (contact: PortalEndpoint, { id }: Invited) => ({
  link: linkTo(contact, `/join/${id}`),
  terminal: `curl ${curlOptions(contact)} ${contact.url}/join/${id}/script | sh`,
});

/** `quorate invite` */
export async function invite(context: Context, given: Options): Promise<void> {
  if (given.withdraw === true) return withdrawInvitations(context, given);
  const { terminal, dir, flag } = context;
  const lifeMs = linkLife(given.for);
  const invitees = await inviteesOf(given, context.now());
  await checkPlanIsThere(context);
  const options = addingJob(context);
  await checkInvitees(dir, invitees);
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
  if (!authIsOn) terminal.warn(allPermissions(given.name ?? 'each user', flag));
  if (!complete) terminal.warn(portalNotAsked(flag));
  const contact = await contactOf(join(dir, portalFolder(portal.member)), portal);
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
    terminal.say(`send ${first.name} the link, and tell the code another way, such as by phone`);
    terminal.say(`valid once, until ${first.ends}, for the roles ${first.roles.join(', ') || '(none)'}`);
    if (until !== undefined) terminal.say(`the access lasts ${untilWords(until)}`);
    terminal.say(`in a terminal: quorate join '${first.link}'`);
    terminal.say(`without quorate: ${first.terminal}`);
  } else {
    terminal.bytes(
      toCsv(
        results.map((each) => ({ ...each, roles: each.roles.join(', ') })),
        ['name', 'roles', 'link', 'code', 'ends'],
      ),
    );
    terminal.say(`invited ${counted(results.length, 'user')}; send each the link, and tell the code another way`);
  }
  const replaced = invited.filter(({ replaces }) => replaces).map(({ name }) => name);
  if (replaced.length > 0) terminal.say(`the earlier link no longer works for: ${replaced.join(', ')}`);
  if (invitees.some(({ until }) => until !== undefined)) await sayWhoEndsIt(context, plan);
  if (contact.pin !== undefined)
    terminal.say(
      `browsers warn of the portal's certificate, unless they know the CA; its SHA-256 fingerprint must be\n${contact.fingerprint}`,
    );
  if (!isPortalRunning)
    terminal.say(`the portal has to run: quorate ${portal.member === undefined ? 'portal' : 'deploy'}${flag}`);
}
