import { dayMs, daysLeft, type Ledger, type LedgerEntry, stateOf } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { readLiveAccess } from '../../../access/drift.js';
import { activeGrants, groupByUser } from '../../../access/history/grants.js';
import { effectiveUserPermissions, toUsersAndRoles } from '../../../access/users-and-roles.js';
import { formatPermissions } from '../../../access/words.js';
import { invalidAnswerError, requireUser } from '../../../operations/users/add.js';
import { type Plan, usersOf } from '../../../plan/plan.js';
import { activeRoles, grantExpiry, parseExpiry } from '../../../plan/until.js';
import { isAwaitingApproval, isPending } from '../../../portal/records/decisions.js';
import type { InvitationWithId, IssuedCertificate } from '../../../portal/records/invitations.js';
import { isFromAccessRequest } from '../../../portal/records/people.js';
import { type PortalView, readPortalUsers, synchronizePortal } from '../../../portal/records/synchronize.js';
import { formatTimestamp, pluralize, quoteIfNeeded } from '../../../shown.js';
import { usageError } from '../../../usage.js';
import { withDirLedger } from '../../../workspace/authority.js';
import type { Context } from '../command.js';
import type { Options } from '../options.js';
import { readPlan } from '../plan-file.js';

const expiringDays = 30;
const daysMax = 36_500;

export async function userListCommand(context: Context, given: Options): Promise<void> {
  const { terminal } = context;
  const now = context.now();
  const plan = await readPlan(context);
  const view = await readPortalUsers(plan, context.dir);
  if (view.store === undefined)
    terminal.say('the cluster does not answer: recent changes made through the portal are not shown');
  // The latest invitation of each user.
  const invitations = new Map(
    (view.store?.invitations ?? [])
      .filter(({ method }) => method === undefined)
      .toReversed()
      .map((each) => [each.name, each]),
  );
  const latest = new Map(view.latest.map((each) => [each.name, each]));
  const users = await withDirLedger(context, (ledger) =>
    listedUsers(plan, view, now).map((user) => ({
      ...user,
      validUntil: validUntilOf(ledger, user, latest.get(user.name), now),
      invitation: invitationOf(invitations.get(user.name), now),
    })),
  );
  const soonest = expiringOf(given, now);
  const shown = users.filter(({ validUntil }) => soonest === undefined || (validUntil ?? '') < soonest);
  if (given.json === true) return terminal.json({ users: shown });
  const rows = shown.map((user) => [
    user.name,
    rolesText(user) || '-',
    user.key,
    user.password ? 'yes' : 'no',
    certificateWords(user.validUntil, user.invitation, now),
  ]);
  terminal.table([['USER', 'ROLES', 'KEY', 'PASSWORD', 'CERTIFICATE'], ...rows]);
  const waiting = (view.store?.invitations ?? []).filter(
    (each) => each.request !== undefined && isAwaitingApproval(each, now),
  );
  if (waiting.length > 0)
    terminal.say(
      `${pluralize(waiting.length, 'request waits', 'requests wait')} for approval: quorate access requests${context.flag}`,
    );
}

interface ListedUser {
  readonly name: string;
  /** The roles that have not expired. */
  readonly roles: readonly string[];
  readonly until: Readonly<Record<string, string>>;
  readonly key: 'here' | 'elsewhere' | 'portal' | 'sign-in' | 'request';
  readonly password: boolean;
}

/** The users of the plan, and those whom the portal manages. */
function listedUsers(
  plan: Plan,
  { store, history }: Pick<PortalView, 'store' | 'history'>,
  now: Date,
): readonly ListedUser[] {
  const planned = usersOf(plan).map((user): ListedUser => {
    const { name, key = 'here', password, until = {} } = user;
    const roles = activeRoles(user, now);
    const ends = Object.entries(until)
      .filter(([role]) => roles.includes(role))
      .map(([role, date]) => [role, new Date(parseExpiry(date)).toISOString()]);
    return { name, roles, until: Object.fromEntries(ends), key, password };
  });
  const [names, grants] = [new Set(planned.map(({ name }) => name)), groupByUser(activeGrants(history))];
  const others = (store?.people ?? [])
    .filter(({ name }) => !names.has(name))
    .map((person): ListedUser => {
      const own = grants.get(person.name) ?? [];
      const ends = own.flatMap(({ role, until }) => (until === undefined ? [] : [[role, until]]));
      const [roles, key] = isFromAccessRequest(person)
        ? ([own.map(({ role }) => role), 'request'] as const)
        : ([person.roles, 'sign-in'] as const);
      return { name: person.name, roles, until: Object.fromEntries(ends), key, password: false };
    });
  return [...planned, ...others];
}

const rolesText = (user: ListedUser): string =>
  user.roles
    .map((role) => {
      const until = grantExpiry(user, role);
      return until === undefined ? quoteIfNeeded(role) : `${quoteIfNeeded(role)} (until ${formatTimestamp(until)})`;
    })
    .join(', ');

/** @param issued the latest certificate that the portal issued to the user */
function validUntilOf(
  ledger: Ledger,
  user: ListedUser,
  issued: IssuedCertificate | undefined,
  now: Date,
): string | undefined {
  const isOfPortal = user.key !== 'here' && user.key !== 'elsewhere';
  if (isOfPortal && issued !== undefined && ledger.find(issued.serial)?.revocation === undefined) return issued.ends;
  return latestCertificate(ledger, user, now)?.notAfter;
}

/** The user's current certificate. */
function latestCertificate(ledger: Ledger, { name, key }: ListedUser, now: Date): LedgerEntry | undefined {
  const isUnrevoked = ({ revocation }: LedgerEntry): boolean => revocation === undefined;
  const entries = ledger.select({ now, subject: name, profiles: ['client'], order: 'issue', reverse: true });
  // Imported serial numbers are not in the order of time. The portal's are, and it issues hundreds for each user.
  if (key === 'here' || key === 'elsewhere')
    return [...entries].filter(isUnrevoked).sort((a, b) => b.at.localeCompare(a.at))[0];
  for (const entry of entries) if (isUnrevoked(entry)) return entry;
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

function certificateWords(validUntil: string | undefined, invitation: Invitation | undefined, now: Date): string {
  const left = validUntil === undefined ? -1 : daysLeft({ notAfter: new Date(validUntil) }, now);
  if (invitation !== undefined && (left < 0 || invitation.state !== 'ended')) return invitationWords[invitation.state];
  return validUntil === undefined ? 'none' : daysWords(left);
}

const daysWords = (left: number): string => (left < 0 ? 'expired' : `${pluralize(left, 'day')} left`);

/** The latest expiry time to list; undefined without `--expiring`. @throws WizardError `usage` */
function expiringOf({ expiring }: Options, now: Date): string | undefined {
  if (expiring === undefined) return undefined;
  const days = expiring === true ? expiringDays : Number(expiring);
  if (!Number.isInteger(days) || days < 0 || days > daysMax)
    throw usageError(`--expiring ${String(expiring)}: must be a whole number from 0 to ${daysMax}`);
  return new Date(now.getTime() + days * dayMs).toISOString();
}

export async function userShowCommand(context: Context, given: Options): Promise<void> {
  const { terminal, dir, signal } = context;
  const now = context.now();
  const plan = await readPlan(context);
  const view = await synchronizePortal(plan, dir, now);
  const user =
    listedUsers(plan, view, now).find((each) => each.name === given.name) ??
    refuseUnknown(plan, view, String(given.name), context.flag);
  const { name, roles, until, key, password } = user;
  const devices = view.devices.filter((each) => each.user === name);
  const certificates = await withDirLedger({ dir }, (ledger) =>
    [...ledger.select({ now, subject: name, profiles: ['client'] })].map((entry) => ({
      serial: entry.serial,
      state: stateOf(entry, now),
      validUntil: entry.notAfter,
    })),
  );
  const may = formatPermissions(
    effectiveUserPermissions({ ...toUsersAndRoles(plan.access), users: new Map([[name, roles]]) }, name),
  );
  const live = await readLiveAccess(plan, dir, signal);
  const store = 'unknown' in live ? { unknown: live.unknown } : (live.access.users.get(name) ?? 'not there');
  if (given.json === true)
    return terminal.json({ name, roles, until, key, password, may, certificates, devices, store });
  terminal.result(`${terminal.paint('bold', quoteIfNeeded(name))}: ${rolesText(user) || 'no role'}`);
  for (const line of may.length === 0 ? ['no permissions'] : may) terminal.result(`  ${line}`);
  terminal.result(`  private key: ${key === 'here' ? 'in the client kit' : 'kept by the user'}`);
  if (password) terminal.result('  can also sign in with a password');
  for (const { id, name: device = 'unnamed', state, renewed } of devices)
    terminal.result(
      `  device ${quoteIfNeeded(device)} (${id.slice(0, 8)}): ${state}${renewed === undefined ? '' : `, renewed ${renewed}`}`,
    );
  // A device has a certificate for each renewal.
  for (const { serial, state, validUntil } of certificates.filter(
    (each) => devices.length === 0 || each.state === 'issued',
  ))
    terminal.result(`  certificate ${serial}: ${state === 'issued' ? 'valid' : state}, expires ${validUntil}`);
  terminal.result(`  ${storeWords(store, roles)}`);
}

/** @throws WizardError `answer-refused` */
function refuseUnknown(plan: Plan, { history }: PortalView, name: string, flag: string): never {
  if (!history.some(({ user }) => user === name)) requireUser(plan, name);
  throw invalidAnswerError(
    `${quoteIfNeeded(name)} is not a user any more`,
    `quorate access history --events --user ${quoteShellIfNeeded(name)}${flag}`,
  );
}

function storeWords(
  store: readonly string[] | 'not there' | { readonly unknown: string },
  roles: readonly string[],
): string {
  if (store === 'not there') return 'store: missing, quorate access apply adds the user';
  if ('unknown' in store) return `store: not checked, ${store.unknown}`;
  if ([...store].sort().join() === [...roles].sort().join()) return 'store: up to date';
  return `store: other roles (${store.map(quoteIfNeeded).join(', ') || 'none'}), quorate access apply corrects them`;
}
