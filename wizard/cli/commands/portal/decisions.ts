// Commands that answer invitations and access requests.

import { createPublicKey } from 'node:crypto';
import { spokenFingerprint } from '#pki';
import { shellArgument } from '#templates';
import { WizardError } from '../../../errors.js';
import { roleOf } from '../../../operations/roles.js';
import { type Plan, root } from '../../../plan/plan.js';
import { endOf } from '../../../plan/until.js';
import { atDesk, pendingInvitations } from '../../../portal/records/administration.js';
import { approve, withdraw } from '../../../portal/records/decisions.js';
import type { KnownInvitation } from '../../../portal/records/invitations.js';
import { synchronizePortal } from '../../../portal/records/synchronize.js';
import { counted, printable, quoted, shownTime } from '../../../shown.js';
import { usage } from '../../../usage.js';
import type { Context } from '../command.js';
import type { Options } from '../options.js';
import { readPlan } from '../plan-file.js';
import { untilOption, untilWords } from '../until.js';
import { agreeTo } from '../user/agree.js';

async function readPending({ dir, now }: Context, plan: Plan) {
  const view = await synchronizePortal(plan, dir, now());
  return { pending: pendingInvitations(view, now()), desk: { revocations: view.revocations, now: now() } };
}

/** @throws WizardError `answer-refused` */
function waitingOf(pending: readonly KnownInvitation[], name: string, flag: string): KnownInvitation {
  const found = pending.find((each) => each.name === name && each.state === 'waiting');
  if (found !== undefined) return found;
  const hint = `quorate access requests${flag} shows who waits; a request in a file is approved by the name of the file`;
  throw new WizardError('answer-refused', `no request or key of ${quoted(name)} waits for approval`, { hint });
}

/** `quorate access requests` */
export async function requests(context: Context, given: Options): Promise<void> {
  const { terminal, flag } = context;
  const plan = await readPlan(context);
  const waiting = (await readPending(context, plan)).pending.filter(({ state }) => state === 'waiting').toReversed();
  const rows = waiting.map(({ name, request, key = '', deviceName, at }) => ({
    name,
    roles: request === undefined ? (plan.access.users.find((user) => user.name === name)?.roles ?? []) : [request.role],
    reason: request?.reason,
    from: request?.from,
    device: deviceName,
    fingerprint: spokenFingerprint(createPublicKey(key)),
    at,
  }));
  if (given.json === true) return terminal.json({ requests: rows });
  if (rows.length === 0)
    return terminal.say(
      `no one waits for approval${plan.portal?.requests === undefined ? '; portal.requests in the plan lets newcomers ask' : ''}`,
    );
  terminal.table([
    ['USER', 'ROLE', 'SINCE (UTC)', 'FINGERPRINT', 'REASON'],
    ...rows.map(({ name, roles, at, fingerprint, reason }) => [
      name,
      roles.map(printable).join(', '),
      shownTime(at),
      fingerprint,
      reason ?? '(invited)',
    ]),
  ]);
  terminal.say(`to answer: quorate user approve NAME${flag}, or quorate user reject NAME${flag}`);
}

/** `quorate user approve`, for an access request or the key of a user who was invited with `--approve`. */
export async function approveWaiting(context: Context, plan: Plan, given: Options): Promise<void> {
  const { terminal, dir, flag } = context;
  const name = String(given.file);
  const until = untilOption(given, context.now());
  const { pending, desk } = await readPending(context, plan);
  const waiting = waitingOf(pending, name, flag);
  const { request, key = '' } = waiting;
  const [role, ...more] = given.role ?? [];
  if (more.length > 0 || (request === undefined && until !== undefined))
    throw usage(
      'an approval gives the one role of a request',
      `quorate user grant ${shellArgument(name)} ROLE${flag} gives others`,
    );
  if (role !== undefined && role !== root) roleOf(plan, role);
  const roles =
    request === undefined
      ? (plan.access.users.find((user) => user.name === name)?.roles ?? [])
      : [role ?? request.role];
  const publicKey = createPublicKey(key);
  const spoken = spokenFingerprint(publicKey);
  terminal.say(`user:        ${name}`);
  if (request !== undefined) terminal.say(`reason:      ${request.reason}\nfrom:        ${request.from}`);
  terminal.say(`fingerprint: ${spoken} (ask the user by phone whether it is the same)`);
  await agreeTo(context, given, { publicKey, where: `the request of ${name}` }, roles);
  const terms = {
    offered: plan.portal?.requests?.roles ?? [],
    role,
    until: until && new Date(endOf(until)).toISOString(),
  };
  await atDesk(plan, dir, { ...desk, now: context.now() }, (at) => approve(at, waiting, terms));
  if (given.json === true) return terminal.json({ name, roles, spoken, until: terms.until });
  if (request === undefined) return terminal.say(`approved the key of ${name}, who now gets a certificate`);
  terminal.say(
    `approved: ${name} has the role ${roles.join()}${until === undefined ? '' : ` ${untilWords(until)}`}, and now gets a certificate`,
  );
}

/** `quorate user reject` */
export async function reject(context: Context, given: Options): Promise<void> {
  const { terminal, dir, flag } = context;
  const plan = await readPlan(context);
  const { pending, desk } = await readPending(context, plan);
  const waiting = waitingOf(pending, String(given.name), flag);
  await atDesk(plan, dir, desk, (at) => withdraw(at, waiting, given.reason));
  terminal.say(`rejected the ${waiting.request === undefined ? 'key' : 'request'} of ${waiting.name}`);
}

/** `quorate invite --withdraw` */
export async function withdrawInvitations(context: Context, given: Options): Promise<void> {
  const { terminal, dir, flag } = context;
  const { name, role, from, until } = given;
  if (name === undefined || (role ?? from ?? until) !== undefined)
    throw usage('--withdraw takes only a name', 'quorate invite NAME --withdraw');
  const plan = await readPlan(context);
  const { pending, desk } = await readPending(context, plan);
  const own = pending.filter((each) => each.name === name && each.method === undefined);
  if (own.length === 0) {
    const hint = `if it was used: quorate device list${flag} shows by which device, and quorate device revoke ends its access`;
    throw new WizardError('answer-refused', `${quoted(name)} has no open invitation`, { hint });
  }
  await atDesk(plan, dir, desk, async (at) => {
    for (const each of own) await withdraw(at, each);
  });
  if (given.json === true) return terminal.json({ name, withdrawn: own.length });
  terminal.say(
    `withdrew ${counted(own.length, 'invitation')}; ${name} is still a user: quorate user remove ${shellArgument(name)}${flag}`,
  );
}
