import { dayMs } from '#pki';
import { type RoleReport, roleRemarks, type UserReport } from '../../../../access/desired/report.ts';
import { isAwaitingApproval, isPending } from '../../../../access/records/decisions.ts';
import type { InvitationWithId } from '../../../../access/records/invitations.ts';
import { readPortalUsers } from '../../../../access/records/synchronize.ts';
import { needsCaImport } from '../../../../artifacts/missing-ca.ts';
import {
  type CertificateHolder,
  type CertificateStatus,
  certificateStatus,
  certifications,
  mayBeUnrecorded,
} from '../../../../certificates/user-certificates.ts';
import { currentAdoptedUsers } from '../../../../dir/adoption.ts';
import { withDirLedger } from '../../../../dir/authority.ts';
import { namesWithPassword } from '../../../../operations/credentials/list.ts';
import { observeStore, reportUsers } from '../../../../operations/credentials/observe.ts';
import { type Plan, usersOf } from '../../../../plan/plan.ts';
import type { EndDateFormat } from '../../../../plan/until.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { pluralize, quoteIfNeeded } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import { readWorkspace } from '../plan-file.ts';
import { endDateFormatOf } from '../until.ts';

const expiringDays = 30;
const maxDays = 36_500;

export async function userListCommand(context: Context, given: Options<'user list'>): Promise<CommandResult> {
  const { terminal } = context;
  const now = context.now();
  const workspace = await readWorkspace(context);
  const { plan } = workspace;
  const [view, observed] = await Promise.all([
    readPortalUsers(plan, context.dirState),
    observeStore(workspace, { roles: [] }),
  ]);
  const report = await reportUsers(workspace, view.history, observed);
  if (report.unknown !== undefined)
    terminal.say(
      "the store can't be read: these are the intended roles, and recent changes made through the portal are not shown",
    );
  // The latest invitation of each user.
  const invitations = new Map(
    (view.invitations ?? [])
      .filter(({ method }) => method === undefined)
      .toReversed()
      .map((each) => [each.name, each]),
  );
  const latest = new Map(view.latest.map((each) => [each.name, each]));
  const withPassword = await namesWithPassword(plan, context.dirState, now);
  const adopted = new Set(await currentAdoptedUsers(context.dirState));
  const listWith = (certificationOf: ReturnType<typeof certifications>) =>
    listedUsers(plan, report.users, withPassword).map((user) => ({
      ...user,
      ...(isPasswordUnknown(user, adopted) && { passwordUnknown: true }),
      ...certificationOf(user, latest.get(user.name)),
      ...(view.stranded?.has(user.name) && { needsInvitation: true }),
      invitation: invitationOf(invitations.get(user.name), now),
    }));
  const users = (await needsCaImport(plan, context.dirState))
    ? listWith(() => ({}))
    : await withDirLedger(context, (ledger) => listWith(certifications(ledger, now)));
  const soonest = expiringOf(given, now);
  const shown = users.filter(({ validUntil }) => soonest === undefined || (validUntil ?? '') < soonest);
  return {
    json: () => ({ users: shown }),
    text() {
      const rows = shown.map((user) => [
        user.name,
        rolesText(user, report.unknown === undefined, endDateFormatOf(terminal)) || '-',
        user.key,
        user.passwordUnknown ? 'unknown' : user.password ? 'yes' : 'no',
        certificateWords(user, certificateStatus(user, mayBeUnrecorded(user, adopted), now)),
      ]);
      terminal.table([['USER', 'ROLES', 'KEY', 'PASSWORD', 'CERTIFICATE'], ...rows]);
      if (shown.some(({ needsInvitation }) => needsInvitation))
        terminal.say(`to invite a user again: ${command('invite NAME')}`);
      const waiting = (view.invitations ?? []).filter(
        (each) => each.request !== undefined && isAwaitingApproval(each, now),
      );
      if (waiting.length > 0)
        terminal.say(
          `${pluralize(waiting.length, 'request waits', 'requests wait')} for approval: ${command('access requests')}`,
        );
    },
  };
}

/**
 * Whether it is unknown if the user has a password. The store does not reveal that, so it is known only for users whose
 * credentials Quorate provides.
 */
const isPasswordUnknown = ({ name, key, password }: ListedUser, adopted: ReadonlySet<string>): boolean =>
  !password && (key === 'unknown' || key === 'existing' || adopted.has(name));

export interface ListedUser extends UserReport, CertificateHolder {
  /** The roles that the user holds; the intended ones if the store could not be read. */
  readonly roles: readonly string[];
  readonly until: Readonly<Record<string, string>>;
  readonly password: boolean;
}

/** Builds the entries of the user list. The plan's users come first, in the plan's order. */
export function listedUsers(
  plan: Plan,
  users: readonly UserReport[],
  withPassword: ReadonlySet<string>,
): readonly ListedUser[] {
  const planned = new Map(usersOf(plan).map((user, index) => [user.name, { ...user, index }]));
  const rank = ({ name }: UserReport): number => planned.get(name)?.index ?? planned.size;
  return users
    .toSorted((a, b) => rank(a) - rank(b))
    .map(({ name, ...user }) => {
      const line = user.owner === 'plan' ? planned.get(name) : undefined;
      const held = user.grants.filter(({ state }) => state !== 'pending');
      const key =
        user.owner === 'request' || user.owner === 'sign-in'
          ? user.owner
          : line === undefined
            ? 'unknown'
            : (line.key ?? 'here');
      return {
        name,
        roles: held.map(({ role }) => role),
        until: Object.fromEntries(held.flatMap(({ role, until }) => (until === undefined ? [] : [[role, until]]))),
        key,
        password: line?.password ?? (key === 'unknown' && withPassword.has(name)),
        ...user,
      };
    });
}

/**
 * Formats a user's roles, each with remarks about its state.
 * @param isObserved - False if the store could not be read; the caller then says so once, instead of marking every
 *   role.
 */
export function rolesText(user: ListedUser, isObserved: boolean, formatDate: EndDateFormat): string {
  const textOf = (grant: RoleReport): string => {
    const remarks = roleRemarks(user, isObserved ? grant : { ...grant, state: 'active' }, formatDate);
    return quoteIfNeeded(grant.role) + (remarks.length === 0 ? '' : ` (${remarks.join(', ')})`);
  };
  return user.grants.map(textOf).join(', ');
}

const invitationWords = {
  open: 'invited, not used yet',
  waiting: 'waits for quorate user approve',
  approved: 'approved, not fetched yet',
  ended: 'invitation ended unused',
} as const;

/** The last invitation of a user who has no certificate yet. */
interface Invitation {
  readonly state: keyof typeof invitationWords;
  readonly ends: string;
}

function invitationOf(found: InvitationWithId | undefined, now: Date): Invitation | undefined {
  if (found === undefined || found.state === 'joined') return undefined;
  const { state, ends } = found;
  return { state: isPending(found, now) ? state : 'ended', ends };
}

interface Enrolment {
  /** Whether the user's kit has missed a CA rotation, so that the user needs a new invitation. */
  readonly needsInvitation?: boolean;
  readonly invitation: Invitation | undefined;
}

/** Returns the text for the CERTIFICATE column. */
function certificateWords({ invitation, needsInvitation }: Enrolment, { state, text }: CertificateStatus): string {
  const isInvited = invitation !== undefined && invitation.state !== 'ended';
  if (needsInvitation) return isInvited ? invitationWords[invitation.state] : 'needs a new invitation';
  if (state === 'valid' && invitation?.state === 'open') return `${text}; invited again`;
  if (invitation !== undefined && (state !== 'valid' || isInvited)) return invitationWords[invitation.state];
  return text;
}

/** Returns the cut-off time for `--expiring` in ISO 8601, or undefined without that option. */
function expiringOf({ expiring }: Options<'user list'>, now: Date): string | undefined {
  if (expiring === undefined) return undefined;
  const days = expiring === true ? expiringDays : Number(expiring);
  if (!Number.isInteger(days) || days < 0 || days > maxDays)
    throw usageError(`--expiring ${String(expiring)}: must be a whole number from 0 to ${maxDays}`);
  return new Date(now.getTime() + days * dayMs).toISOString();
}
