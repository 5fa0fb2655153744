import { dayMs, daysLeft, stateOf } from '#pki';
import { liveAccess } from '../../../access/drift.js';
import { accessOf, userRights } from '../../../access/users-and-roles.js';
import { rightsLines } from '../../../access/words.js';
import { userOf } from '../../../operations/users/add.js';
import { type Plan, usersOf } from '../../../plan/plan.js';
import { signedInPeople, syncPortalRecords } from '../../../portal/records/administration.js';
import type { KnownInvitation } from '../../../portal/records/invitations.js';
import { counted, printable } from '../../../shown.js';
import { usage } from '../../../usage.js';
import { withLedgerOf } from '../../../workspace/authority.js';
import type { Context } from '../command.js';
import type { Options } from '../options.js';
import { readPlan } from '../plan-file.js';

const expiringDays = 30;
const daysMax = 36_500;

/** `quorate user list` */
export async function list(context: Context, given: Options): Promise<void> {
  const { terminal } = context;
  const now = context.now();
  const plan = await readPlan(context);
  const invitations = (await syncPortalRecords(plan, context.dir, now)) ?? notSeen(context);
  const people = await signedIn(plan, context);
  const users = await withLedgerOf(context, (ledger) =>
    [...usersOf(plan), ...people].map(({ name, roles, key = 'here', password }) => {
      const issued = [...ledger.select({ now, subject: name, profiles: ['client'] })]
        .filter((entry) => stateOf(entry, now) !== 'revoked')
        .sort((a, b) => a.at.localeCompare(b.at));
      const invitation = invitationOf(
        invitations.find((each) => each.name === name),
        now,
      );
      // The latest certificate is in use.
      return { name, roles, key, password, validUntil: issued.at(-1)?.notAfter, invitation };
    }),
  );
  const soonest = expiringOf(given, now);
  const shown = users.filter(({ validUntil }) => soonest === undefined || (validUntil ?? '') < soonest);
  if (given.json === true) return terminal.json({ users: shown });
  const rows = shown.map(({ name, roles, key, password, validUntil, invitation }) => [
    name,
    roles.join(', ') || '-',
    key,
    password ? 'yes' : 'no',
    certificateWords(validUntil, invitation, now),
  ]);
  terminal.table([['USER', 'ROLES', 'KEY', 'PASSWORD', 'CERTIFICATE'], ...rows]);
}

/** Users who came with the company's account, and are not in the plan. */
async function signedIn(plan: Plan, { dir }: Context) {
  const declared = new Set(usersOf(plan).map(({ name }) => name));
  return (await signedInPeople(plan, dir))
    .filter(({ name }) => !declared.has(name))
    .map(({ name, roles }) => ({ name, roles, password: false, key: 'sign-in' }) as const);
}

function notSeen({ terminal }: Context): readonly KnownInvitation[] {
  terminal.say('the cluster does not answer: what the portal did since the last time is not shown');
  return [];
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

function invitationOf(found: KnownInvitation | undefined, now: Date): Invitation | undefined {
  if (found === undefined || found.state === 'joined') return undefined;
  const { state, ends } = found;
  return { state: Date.parse(ends) < now.getTime() ? 'ended' : state, ends };
}

function certificateWords(validUntil: string | undefined, invitation: Invitation | undefined, now: Date): string {
  const left = validUntil === undefined ? -1 : daysLeft({ notAfter: new Date(validUntil) }, now);
  if (invitation !== undefined && (left < 0 || invitation.state !== 'ended')) return invitationWords[invitation.state];
  return validUntil === undefined ? 'none' : daysWords(left);
}

const daysWords = (left: number): string => (left < 0 ? 'expired' : `${counted(left, 'day')} left`);

/** The latest expiry time to list; undefined without `--expiring`. @throws WizardError `usage` */
function expiringOf({ expiring }: Options, now: Date): string | undefined {
  if (expiring === undefined) return undefined;
  const days = expiring === true ? expiringDays : Number(expiring);
  if (!Number.isInteger(days) || days < 0 || days > daysMax)
    throw usage(`--expiring ${String(expiring)}: must be a whole number from 0 to ${daysMax}`);
  return new Date(now.getTime() + days * dayMs).toISOString();
}

/** `quorate user show` */
export async function show(context: Context, given: Options): Promise<void> {
  const { terminal, dir, signal } = context;
  const now = context.now();
  const plan = await readPlan(context);
  const person = (await signedIn(plan, context)).find((each) => each.name === given.name);
  const { name, roles, key = 'here', password } = person ?? userOf(plan, String(given.name));
  await syncPortalRecords(plan, dir, now);
  const certificates = await withLedgerOf({ dir }, (ledger) =>
    [...ledger.select({ now, subject: name, profiles: ['client'] })].map((entry) => ({
      ...{ serial: entry.serial, state: stateOf(entry, now), validUntil: entry.notAfter },
    })),
  );
  const may = rightsLines(userRights({ ...accessOf(plan.access), users: new Map([[name, roles]]) }, name));
  const live = await liveAccess(plan, dir, signal);
  const store = 'unknown' in live ? { unknown: live.unknown } : (live.access.users.get(name) ?? 'not there');
  if (given.json === true) return terminal.json({ name, roles, key, password, may, certificates, store });
  terminal.result(`${terminal.paint('bold', printable(name))}: ${roles.map(printable).join(', ') || 'no role'}`);
  for (const line of may.length === 0 ? ['no permissions'] : may) terminal.result(`  ${line}`);
  terminal.result(`  private key: ${key === 'here' ? 'in the client kit' : 'kept by the user'}`);
  if (password) terminal.result('  can also sign in with a password');
  for (const { serial, state, validUntil } of certificates)
    terminal.result(`  certificate ${serial}: ${state === 'issued' ? 'valid' : state}, expires ${validUntil}`);
  terminal.result(`  ${storeWords(store, roles)}`);
}

function storeWords(
  store: readonly string[] | 'not there' | { readonly unknown: string },
  roles: readonly string[],
): string {
  if (store === 'not there') return 'store: missing, quorate access apply adds the user';
  if ('unknown' in store) return `store: not checked, ${store.unknown}`;
  if ([...store].sort().join() === [...roles].sort().join()) return 'store: up to date';
  return `store: other roles (${store.map(printable).join(', ') || 'none'}), quorate access apply corrects them`;
}
