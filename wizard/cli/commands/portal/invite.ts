import { join } from 'node:path';
import { operator } from '#pki';
import { allPermissions } from '../../../operations/users/add.js';
import { contactOf, linkTo } from '../../../portal/contact.js';
import { addPortal, checkInvited, invite as inviteUser, linkLife } from '../../../portal/invite.js';
import { curlOptions } from '../../../portal/script.js';
import { portalFolder } from '../../../workspace/layout.js';
import type { Context } from '../command.js';
import type { Options } from '../options.js';
import { checkPlanIsThere } from '../plan-file.js';
import { addingJob } from '../user/add.js';
import { portalNotAsked } from '../user/reconcile.js';

/** `quorate invite` */
export async function invite(context: Context, given: Options): Promise<void> {
  const { terminal, dir, flag } = context;
  const lifeMs = linkLife(given.for);
  await checkPlanIsThere(context);
  const options = addingJob(context);
  const wanted = { name: String(given.name), roles: given.role ?? [] };
  await checkInvited({ ...wanted, dir });
  const { portal } = await addPortal(options);
  if (portal === undefined) throw new Error('the plan has no portal');
  const approve = given.approve === true;
  const invited = await inviteUser({
    ...{ ...options, ...wanted },
    ...{ lifeMs, approve, by: operator() },
  });
  const { id, code, ends, user, authIsOn } = invited;
  if (!authIsOn) terminal.warn(allPermissions(user.name, flag));
  if (!invited.complete) terminal.warn(portalNotAsked(flag));
  const contact = await contactOf(join(dir, portalFolder(portal.member)), portal);
  const link = linkTo(contact, `/join/${id}`);
  const typed = `curl ${curlOptions(contact)} ${contact.url}/join/${id}/script | sh`;
  if (given.json === true) {
    const { name, roles } = user;
    const { fingerprint } = contact;
    return terminal.json({
      name,
      roles,
      link,
      code,
      ends: ends.toISOString(),
      approve,
      fingerprint,
      terminal: typed,
      authIsOn,
    });
  }
  terminal.result(link);
  terminal.say(`code: ${code}`);
  terminal.say(`send ${user.name} the link, and tell the code another way, such as by phone`);
  terminal.say(`good once, until ${ends.toISOString()}, for the roles ${user.roles.join(', ') || '(none)'}`);
  if (contact.pin !== undefined)
    terminal.say(
      `browsers warn of the portal's certificate, unless they know the CA; its SHA-256 fingerprint must be\n${contact.fingerprint}`,
    );
  terminal.say(`in a terminal: quorate join '${link}'`);
  terminal.say(`without quorate: ${typed}`);
  terminal.say(`the portal has to run: quorate ${portal.member === undefined ? 'portal' : 'deploy'}${flag}`);
}
