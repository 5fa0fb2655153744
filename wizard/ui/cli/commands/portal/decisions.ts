// Commands that list, approve, reject and withdraw invitations and access requests.

import { createPublicKey, type KeyObject } from 'node:crypto';
import { shortFingerprint } from '#pki';
import { describeDifference, warnOfNewEndDates } from '../../../../access/difference.ts';
import type { AccessHistory } from '../../../../access/history/events.ts';
import { probeMembers } from '../../../../access/probes/members.ts';
import { userRolesProbe } from '../../../../access/probes/users.ts';
import { verificationsJson } from '../../../../access/probes/verification.ts';
import { pendingInvitations, withApprovalContext } from '../../../../access/records/administration.ts';
import type { ApprovalContext } from '../../../../access/records/decisions.ts';
import { describeProof, type InvitationWithId } from '../../../../access/records/invitations.ts';
import { synchronizePortal, withPortalRecords } from '../../../../access/records/synchronize.ts';
import { describeRole } from '../../../../access/resulting.ts';
import { openWorkspace } from '../../../../members/workspace.ts';
import { observeUserAccess, watchAccess } from '../../../../operations/credentials/observe.ts';
import { requireRole } from '../../../../operations/users/refusals.ts';
import { type Plan, rootUserAndRole } from '../../../../plan/plan.ts';
import { endsBefore, toHistoryExpiry, toPlanExpiry } from '../../../../plan/until.ts';
import {
  approveInvitation,
  completeApproval,
  findInterruptedApproval,
  outlastWarning,
  withdrawInvitation,
} from '../../../../portal/decisions.ts';
import { WizardError } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { formatTimestamp, pluralize, quoteIfNeeded, quoteValue } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import { confirmKeyFingerprint, confirmRoleRequest } from '../confirm-request.ts';
import { readPlan } from '../plan-file.ts';
import { chooseEndDate } from '../resulting-access.ts';
import { endDateFormatOf, formatGrantExpiry, noEndDate, parseUntilOption } from '../until.ts';

async function readPending({ dirState, now }: Context, plan: Plan) {
  const view = await synchronizePortal(plan, dirState, now());
  return {
    pending: pendingInvitations(view, now()),
    devices: view.devices,
    history: view.history,
    desk: { revocations: view.revocations, now: now() },
  };
}

/** Returns the user's request that awaits approval, preferring one with a key. Fails if there is none. */
function waitingOf(pending: readonly InvitationWithId[], name: string): InvitationWithId {
  const own = pending.filter((each) => each.name === name && each.state === 'waiting');
  const found = own.find(({ key }) => key !== undefined) ?? own[0];
  if (found !== undefined) return found;
  const hint = `${command('access requests')} lists pending requests; to approve a CSR, specify its file name`;
  throw new WizardError('answer-refused', `no request or key of ${quoteValue(name)} waits for approval`, { hint });
}

/** Runs `quorate access requests`. */
export async function listAccessRequests(context: Context): Promise<CommandResult> {
  const { terminal } = context;
  const plan = await readPlan(context);
  const waiting = (await readPending(context, plan)).pending.filter(({ state }) => state === 'waiting').toReversed();
  const access = await observeUserAccess(
    openWorkspace(context, plan),
    waiting.map(({ name }) => name),
  );
  const rows = waiting.map(({ name, request, key, deviceName, at }) => ({
    name,
    roles: request === undefined ? (plan.access.users.find((user) => user.name === name)?.roles ?? []) : [request.role],
    reason: request?.reason,
    from: request?.from,
    device: deviceName,
    fingerprint: key && shortFingerprint(createPublicKey(key)),
    proof: request?.proof,
    until: request?.until,
    proposedUntil: access?.of(name).proposedUntil,
    at,
  }));
  return {
    json: () => ({ requests: rows }),
    text() {
      if (rows.length === 0)
        return terminal.say(
          `no one waits for approval${plan.portal?.requests === undefined ? `; to let new users request a role: ${command('apply --set', 'portal.requests.roles=[ROLE]')}` : ''}`,
        );
      terminal.table([
        ['USER', 'ROLE', 'SINCE (UTC)', 'FINGERPRINT', 'REASON'],
        ...rows.map(({ name, roles, until, at, fingerprint, proof, reason }) => [
          name,
          roles.map(quoteIfNeeded).join(', ') +
            (until === undefined ? '' : ` (until ${endDateFormatOf(terminal)(until)})`),
          formatTimestamp(at),
          fingerprint ?? `(proven by ${proof})`,
          reason ?? '(invited)',
        ]),
      ]);
      for (const { name, proposedUntil } of rows)
        if (proposedUntil !== undefined)
          terminal.say(`the access of ${name} was granted ${formatGrantExpiry(proposedUntil)}`);
      terminal.say(`to answer: ${command('user approve NAME')}, or ${command('user reject NAME')}`);
    },
  };
}

/**
 * Shows the user's present access, and what the approval would add.
 * @returns The end date of the new role.
 */
async function reviewRequest(
  context: Context,
  plan: Plan,
  { name, request }: InvitationWithId,
  given: Options<'user approve'>,
): Promise<string | undefined> {
  const { terminal } = context;
  const access = await observeUserAccess(openWorkspace(context, plan), [name]);
  const present = access?.of(name);
  terminal.say(`user:        ${name}${request?.proof === undefined ? '' : `, who ${describeProof(request.proof)}`}`);
  for (const held of present?.roles ?? []) terminal.say(`has:         ${describeRole(held)}`);
  if (request === undefined) return undefined;
  const role = given.role?.[0] ?? request.role;
  const allowed = access === undefined ? '' : `: ${access.permissionsOf(role).join(', ') || 'no permissions'}`;
  terminal.say(`new role:    ${quoteIfNeeded(role)}${allowed}`);
  terminal.say(`reason:      ${request.reason}\nfrom:        ${request.from}`);
  const held = present?.roles.find((each) => each.role === role)?.until;
  if (held !== undefined && (given.until ?? request.until) === undefined)
    throw new WizardError(
      'answer-refused',
      `${name} has this role ${formatGrantExpiry(held)}, and requests no end date`,
      {
        hint: `add --until DATE, or --until ${noEndDate} to make it permanent`,
      },
    );
  if (given.until !== undefined || request.until === undefined) return chooseEndDate(context, given, present);
  const warning = present && outlastWarning(present, request.until);
  if (warning !== undefined) terminal.warn(warning);
  return request.until;
}

/** Reviews and confirms the request that waits. */
async function decideApproval(
  context: Context,
  plan: Plan,
  given: Options<'user approve'>,
  waiting: InvitationWithId,
): Promise<Approval> {
  const role = parseApprovedRole(plan, given, waiting, parseUntilOption(given, context) !== undefined);
  const roles = rolesAfterApproval(plan, waiting, role);
  const publicKey = waiting.key === undefined ? undefined : createPublicKey(waiting.key);
  const until = await reviewRequest(context, plan, waiting, given);
  const terms = { offered: plan.portal?.requests?.roles ?? [], role, until: until && toHistoryExpiry(until) };
  const approval: Approval = { waiting, roles, until, publicKey, write: (at) => approveInvitation(at, waiting, terms) };
  await confirmApproval(context, given, approval);
  return approval;
}

/** Returns the approval that an interrupted command has recorded, unless it gives more than this one asks for. */
async function resumeApproval(
  context: Context,
  plan: Plan,
  given: Options<'user approve'>,
  history: AccessHistory,
): Promise<Approval | undefined> {
  const stored = await withPortalRecords(plan, context.dirState, (records) => records.invitations());
  const found = findInterruptedApproval(stored, history, { name: given.file, now: context.now() });
  if (found === undefined) return undefined;
  const { waiting, grant } = found;
  const until = parseUntilOption(given, context);
  const role = parseApprovedRole(plan, given, waiting, until !== undefined) ?? grant.role;
  if (role !== grant.role || endsBefore(until, grant.until)) return undefined;
  return {
    waiting,
    roles: [role],
    until: grant.until && toPlanExpiry(grant.until),
    publicKey: waiting.key === undefined ? undefined : createPublicKey(waiting.key),
    write: (at) => completeApproval(at, waiting, role),
  };
}

/** Runs `quorate user approve` for an access request, or for the key of a user who was invited with `--approve`. */
export async function approvePendingRequest(
  context: Context,
  plan: Plan,
  given: Options<'user approve'>,
): Promise<CommandResult> {
  const { terminal, dirState } = context;
  const name = given.file;
  const { pending, desk, history } = await readPending(context, plan);
  const isWaiting = pending.some((each) => each.name === name && each.state === 'waiting');
  const resumed = isWaiting ? undefined : await resumeApproval(context, plan, given, history);
  const approval = resumed ?? (await decideApproval(context, plan, given, waitingOf(pending, name)));
  const { waiting, roles, until, publicKey } = approval;

  terminal.holdMessages();
  const workspace = openWorkspace(context, plan);
  const compare = await watchAccess(workspace, [name]);
  await withApprovalContext(plan, dirState, { ...desk, now: context.now() }, approval.write);
  const difference = await compare();
  // The approval of a key alone grants no role.
  const probes = waiting.request === undefined ? [] : [userRolesProbe(name, 'granted', roles)];
  const verifications = await probeMembers(workspace, probes);
  const spoken = publicKey && shortFingerprint(publicKey);
  warnOfNewEndDates(terminal, difference);
  return {
    json: () => ({
      name,
      roles,
      spoken,
      until: until && toHistoryExpiry(until),
      difference,
      verifications: verificationsJson(verifications),
    }),
    summary: { headline: describeApproval(approval), notes: describeDifference(difference), verifications },
  };
}

interface Approval {
  readonly waiting: InvitationWithId;
  readonly roles: readonly string[];
  readonly until: string | undefined;
  /** The key to approve. Undefined if a user who already has a certificate requests another role. */
  readonly publicKey: KeyObject | undefined;
  write(desk: ApprovalContext): Promise<void>;
}

/** Returns the role that `--role` grants instead of the requested role, if any. Rejects options that don't apply. */
function parseApprovedRole(
  plan: Plan,
  given: Options<'user approve'>,
  { name, request }: InvitationWithId,
  hasEndDate: boolean,
): string | undefined {
  const [role, ...more] = given.role ?? [];
  if (given.beforeAuth === true)
    throw usageError(
      '--before-auth is for a certificate signing request: the portal issues nothing before auth is enabled',
    );
  if ((given.read ?? given.write ?? given.readwrite) !== undefined)
    throw usageError(
      'a request at the portal is approved with a role, not with prefixes',
      `add those afterwards: ${command('user grant', name, '--read', 'PREFIX')}`,
    );
  if (more.length > 0 || (request === undefined && hasEndDate))
    throw usageError(
      'an approval grants only one role, and --until applies only to access requests',
      `${command('user grant', name, 'ROLE')} grants more roles`,
    );
  if (role !== undefined && role !== rootUserAndRole) requireRole(plan, role);
  return role;
}

function rolesAfterApproval(
  plan: Plan,
  { name, request }: InvitationWithId,
  role: string | undefined,
): readonly string[] {
  if (request !== undefined) return [role ?? request.role];
  return plan.access.users.find((user) => user.name === name)?.roles ?? [];
}

function describeGrant({ roles, until }: Approval): string {
  const end = until === undefined ? '' : ` ${formatGrantExpiry(until)}`;
  return `the role ${roles.join()}${end}`;
}

async function confirmApproval(context: Context, given: Options<'user approve'>, approval: Approval): Promise<void> {
  const { waiting, roles, publicKey } = approval;
  if (publicKey === undefined)
    return confirmRoleRequest(context, given, `Give ${waiting.name} ${describeGrant(approval)}?`);
  context.terminal.say(`fingerprint: ${shortFingerprint(publicKey)} (ask the user by phone whether it is the same)`);
  await confirmKeyFingerprint(context, given, { publicKey, where: `the request of ${waiting.name}` }, roles);
}

function describeApproval(approval: Approval): string {
  const { name, request, key } = approval.waiting;
  if (request === undefined) return `approved the key of ${name}, who now gets a certificate`;
  return `approved: ${name} has ${describeGrant(approval)}${key === undefined ? '' : ', and now gets a certificate'}`;
}

/** Runs `quorate user reject`. */
export async function rejectAccessRequest(context: Context, given: Options<'user reject'>): Promise<CommandResult> {
  const { dirState } = context;
  const plan = await readPlan(context);
  const { pending, desk } = await readPending(context, plan);
  const waiting = waitingOf(pending, given.name);
  await withApprovalContext(plan, dirState, desk, (at) => withdrawInvitation(at, waiting, given.reason));
  return {
    summary: { headline: `rejected the ${waiting.request === undefined ? 'key' : 'request'} of ${waiting.name}` },
  };
}

/** Runs `quorate invite --withdraw`. */
export async function withdrawInvitations(context: Context, given: Options<'invite'>): Promise<CommandResult> {
  const { terminal, dirState } = context;
  const { name, role, from, until } = given;
  if (name === undefined || (role ?? from ?? until ?? given.read ?? given.write ?? given.readwrite) !== undefined)
    throw usageError('--withdraw takes only a name', [{ command: ['invite', 'NAME', '--withdraw'] }]);
  const plan = await readPlan(context);
  const { pending, desk, devices } = await readPending(context, plan);
  const own = pending.filter((each) => each.name === name && each.method === undefined);
  if (own.length === 0) {
    const hint = `if it was used: ${command('device list')} shows by which device, and ${command('device revoke')} ends its access`;
    throw new WizardError('answer-refused', `${quoteValue(name)} has no open invitation`, { hint });
  }
  await withApprovalContext(plan, dirState, desk, async (at) => {
    for (const each of own) await withdrawInvitation(at, each);
  });
  // Don't suggest removing a user who has a kit: the invitation may have been for another person with the same name.
  const hasKit =
    devices.some(({ user }) => user === name) ||
    plan.access.users.some((user) => user.name === name && user.key !== 'portal');
  const rest = hasKit ? 'keeps their other kits' : `is still a user: ${command('user remove', name)}`;
  return {
    json: () => ({ name, withdrawn: own.length }),
    text: () => terminal.done(`withdrew ${pluralize(own.length, 'invitation')}; ${name} ${rest}`),
  };
}
