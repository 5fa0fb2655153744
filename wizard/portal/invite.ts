import { dayMs } from '#pki';
import { WizardError } from '../errors.js';
import type { AddOptions } from '../operations/users/add.js';
import { freeNames, planWith, refusedAnswer, refusedUser, storeUser } from '../operations/users/add.js';
import { withPortal } from '../plan/edit-text.js';
import { type Plan, type PortalSettings, root, type User } from '../plan/plan.js';
import { runsPortal } from '../plan/portal-check.js';
import { userNameRule } from '../plan/rules.js';
import { defaultPortal } from '../plan/values.js';
import { quoted } from '../shown.js';
import { usage } from '../usage.js';
import { withLock } from '../workspace/lock.js';
import { editPlan, type PlanEdit, tryEdit } from '../workspace/plan-store.js';
import { hashCode, newCode, newId } from './codes.js';
import { recordInvitation } from './records/administration.js';
import { timeAfterRemoval } from './records/revocations.js';
import { synchronizePortal } from './records/synchronize.js';

/** The portal of a plan without one: beside the first member. */
const portalFor = ({ members: [first], cluster }: Plan, host?: string): PortalSettings => ({
  ...{ host: host ?? (first?.host === '127.0.0.1' ? 'localhost' : (first?.host ?? 'localhost')) },
  ...defaultPortal,
  ...(first !== undefined && host === undefined && runsPortal(cluster) ? { member: first.name } : {}),
});

/** Adds the portal to the plan, unless there is one, and makes its files. @returns the plan */
export function addPortal(options: AddOptions, host?: string): Promise<Plan> {
  const { dir, signal, match } = options;
  const edit: PlanEdit = (text, plan) =>
    plan.portal !== undefined && (host === undefined || host === plan.portal.host)
      ? text
      : withPortal(text, portalFor(plan, host));
  return withLock(dir, { signal }, async () => {
    const plan = await editPlan(dir, edit);
    await match(plan, []);
    return plan;
  });
}

const units: Readonly<Record<string, number>> = { m: 60_000, h: 3_600_000, d: dayMs };
const lifeMaxMs = 30 * dayMs;

/** How long a link can be used, in milliseconds. @throws WizardError `usage` */
export function linkLife(given = '24h'): number {
  const [, count = '', unit = ''] = /^(\d{1,6})([mhd])$/.exec(given.trim()) ?? [];
  const life = Number(count) * (units[unit] ?? 0);
  if (life > 0 && life <= lifeMaxMs) return life;
  throw usage(`--for ${quoted(given)}: must be a time such as 30m, 24h or 7d, at most 30d`);
}

interface InviteOptions extends AddOptions {
  readonly name: string;
  /** Those of the plan, for a user who is in it, if empty. */
  readonly roles: readonly string[];
  readonly lifeMs: number;
  /** Whether an administrator has to approve the key. */
  readonly approve: boolean;
  /** Who invites. */
  readonly by: string;
}

export interface Invited {
  readonly id: string;
  /** Not stored anywhere. */
  readonly code: string;
  readonly ends: Date;
  readonly user: User;
  readonly plan: Plan;
  readonly authIsOn: boolean;
  /** False if the portal may know certificates of a removed user with this name that are not revoked yet. */
  readonly complete: boolean;
}

/**
 * Adds a user without a certificate to plan and store, and an invitation with which they get one from the portal.
 * @throws WizardError `answer-refused`, `not-running`, `busy` · ClusterError
 */
export async function invite(options: InviteOptions): Promise<Invited> {
  const { name, dir, now, signal, lifeMs, approve, by } = options;
  await checkInvited(options);
  const { user, plan } = await withLock(dir, { signal }, () => addUser(options));
  const store = await storeUser(plan, user, dir, signal);
  if (!store.reached) {
    const hint = 'start the cluster, then invite again';
    throw new WizardError('not-running', `the cluster does not answer: ${store.reason}`, { hint });
  }
  const [id, code, ends] = [newId(), newCode(), new Date(now.getTime() + lifeMs)];
  const { revocations, journalRead } = await synchronizePortal(plan, dir, now);
  await recordInvitation(plan, dir, id, {
    name,
    by,
    approve,
    tries: 0,
    state: 'open',
    code: hashCode(code),
    at: timeAfterRemoval(name, revocations, now),
    ends: ends.toISOString(),
  });
  const complete = journalRead || !revocations.users.some((removed) => removed.name === name);
  return { id, code, ends, user, plan, authIsOn: store.authIsOn, complete };
}

/** Adds the user to the text of a plan. @throws WizardError `answer-refused` */
const withInvited =
  ({ name, roles }: Pick<InviteOptions, 'name' | 'roles'>): PlanEdit =>
  (text, plan) => {
    if (roles.length > 0) return planWith(text, plan, { name, roles, password: false, key: 'portal' });
    if (plan.access.users.some((user) => user.name === name)) return text;
    throw refusedAnswer(`${name} is not in the plan yet, and needs a role`, 'add --role ROLE, with a role of the plan');
  };

/** Refuses what can't be invited, before anything is changed. @throws WizardError `answer-refused` */
export async function checkInvited(options: Pick<InviteOptions, 'name' | 'roles' | 'dir'>): Promise<void> {
  const finding = userNameRule(options.name);
  if (finding !== undefined) throw refusedAnswer(finding.what, finding.hint ?? 'choose another name');
  if (options.name === root)
    throw refusedAnswer("root can't be invited", 'quorate signs in as root with the kit in DIR');
  await tryEdit(options.dir, withInvited(options), refusedUser);
}

async function addUser(options: InviteOptions): Promise<{ user: User; plan: Plan }> {
  const { name, dir, match } = options;
  await freeNames(options, withInvited(options), [options], 'any');
  const plan = await editPlan(dir, withInvited(options), refusedUser);
  await match(plan, [name]);
  const user = plan.access.users.find((each) => each.name === name);
  if (user === undefined) throw new Error(`the plan has no ${name}`);
  return { user, plan };
}
