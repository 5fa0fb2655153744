import { dayMs, daysLeft, type Ledger, type LedgerEntry } from '#pki';
import { type RoleReport, roleRemarks, type UserReport } from '../../../../access/desired/report.ts';
import { isAwaitingApproval, isPending } from '../../../../access/records/decisions.ts';
import type { InvitationWithId, IssuedCertificate } from '../../../../access/records/invitations.ts';
import { readPortalUsers } from '../../../../access/records/synchronize.ts';
import { hostAdminUri } from '../../../../artifacts/members.ts';
import { needsCaImport } from '../../../../artifacts/missing-ca.ts';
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
    readPortalUsers(plan, context.dir),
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
  const withPassword = await namesWithPassword(plan, context.dir, now);
  const adopted = new Set(await currentAdoptedUsers(context.dir));
  const listWith = (certificationOf: ReturnType<typeof certifications>) =>
    listedUsers(plan, report.users, withPassword).map((user) => ({
      ...user,
      ...(isPasswordUnknown(user, adopted) && { passwordUnknown: true }),
      ...certificationOf(user, latest.get(user.name)),
      ...(view.stranded?.has(user.name) && { needsInvitation: true }),
      invitation: invitationOf(invitations.get(user.name), now),
    }));
  const users = (await needsCaImport(plan, context.dir))
    ? listWith(() => ({ validUntil: undefined }))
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
        certificateWords(user, now, adopted.has(user.name) || user.key === 'existing' ? 'unknown' : 'none'),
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

export interface ListedUser extends UserReport {
  /** The roles that the user holds; the intended ones if the store could not be read. */
  readonly roles: readonly string[];
  readonly until: Readonly<Record<string, string>>;
  readonly key: 'here' | 'elsewhere' | 'existing' | 'portal' | 'sign-in' | 'request' | 'unknown';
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

/**
 * Returns a function that determines when a user's certificate expires, or whether it is revoked. Its `issued` argument
 * is the latest certificate that the portal issued to that user.
 */
function certifications(ledger: Ledger, now: Date) {
  const portalCaRevokedAt = [...ledger.select({ now, profiles: ['intermediate'], states: ['revoked'] })]
    .map(({ revocation }) => revocation?.at ?? '')
    .sort()
    .at(-1);
  return (user: ListedUser, issued: IssuedCertificate | undefined): Omit<Certification, 'invitation'> => {
    const isOfPortal = ['portal', 'sign-in', 'request'].includes(user.key);
    if (isOfPortal && issued !== undefined && ledger.find(issued.serial)?.revocation === undefined)
      return { validUntil: issued.ends };
    const latest = latestCertificate(ledger, user, now);
    if (latest !== undefined && !(isOfPortal && latest.at <= (portalCaRevokedAt ?? '')))
      return { validUntil: latest.notAfter };
    const [earlier] = ledger.select({ now, subject: user.name, profiles: ['client'] });
    return { validUntil: undefined, ...(earlier !== undefined && { revoked: true }) };
  };
}

/** The user's most recently issued certificate that is not revoked. */
function latestCertificate(ledger: Ledger, { name, key }: ListedUser, now: Date): LedgerEntry | undefined {
  // Skip the certificates of the hosts, which also have root as their subject.
  const isUsable = ({ revocation, names }: LedgerEntry): boolean =>
    revocation === undefined && !names.some((each) => each.startsWith(hostAdminUri('')));
  const entries = ledger.select({ now, subject: name, profiles: ['client'], order: 'issue', reverse: true });
  // Imported serial numbers are not chronological, so these entries are sorted by time. The portal's are chronological,
  // and it issues hundreds for each user, so there the first usable entry is taken.
  if (key === 'here' || key === 'elsewhere' || key === 'existing')
    return [...entries].filter(isUsable).sort((a, b) => b.at.localeCompare(a.at))[0];
  for (const entry of entries) if (isUsable(entry)) return entry;
  return undefined;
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

interface Certification {
  readonly validUntil: string | undefined;
  readonly revoked?: boolean;
  /** Whether the user's kit has missed a CA rotation, so that the user needs a new invitation. */
  readonly needsInvitation?: boolean;
  readonly invitation: Invitation | undefined;
}

/**
 * Returns the text for the CERTIFICATE column.
 * @param unrecorded - The text to show if the ledger has no certificate for the user.
 */
function certificateWords(
  { validUntil, revoked, invitation, needsInvitation }: Certification,
  now: Date,
  unrecorded: string,
): string {
  const isInvited = invitation !== undefined && invitation.state !== 'ended';
  if (needsInvitation) return isInvited ? invitationWords[invitation.state] : 'needs a new invitation';
  const left = validUntil === undefined ? -1 : daysLeft({ notAfter: new Date(validUntil) }, now);
  if (left >= 0 && invitation?.state === 'open') return `${daysWords(left)}; invited again`;
  if (invitation !== undefined && (left < 0 || invitation.state !== 'ended')) return invitationWords[invitation.state];
  return validUntil === undefined ? (revoked ? 'revoked' : unrecorded) : daysWords(left);
}

const daysWords = (left: number): string => (left < 0 ? 'expired' : `${pluralize(left, 'day')} left`);

/** Returns the cut-off time for `--expiring` in ISO 8601, or undefined without that option. */
function expiringOf({ expiring }: Options<'user list'>, now: Date): string | undefined {
  if (expiring === undefined) return undefined;
  const days = expiring === true ? expiringDays : Number(expiring);
  if (!Number.isInteger(days) || days < 0 || days > maxDays)
    throw usageError(`--expiring ${String(expiring)}: must be a whole number from 0 to ${maxDays}`);
  return new Date(now.getTime() + days * dayMs).toISOString();
}
