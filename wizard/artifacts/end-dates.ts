// Where only the certificate can end a user's access, refuses the end dates that a certificate can't express.

import { join } from 'node:path';
import { authorityFiles, pathExists, stateOf } from '#pki';
import { openHistoryFile } from '../access/history/file.ts';
import { activeGrants } from '../access/history/grants.ts';
import { readRecord } from '../dir/applied-plan.ts';
import { withDirLedgers } from '../dir/authority.ts';
import type { DirState } from '../dir/dir-state.ts';
import { pkiFolder } from '../dir/layout.ts';
import { readAppliedPlan } from '../dir/plan-store.ts';
import { enforcerOf, roleEnds } from '../plan/enforcer.ts';
import type { Plan, User } from '../plan/plan.ts';
import { endOf, endsBefore, hasPassed, isForever, isSameEnd } from '../plan/until.ts';
import { WizardError } from '../util/errors/errors.ts';
import type { NextStep } from '../util/errors/hints.ts';
import { quoteIfNeeded } from '../util/format.ts';
import { importCaHint, needsCaImport } from './missing-ca.ts';

export interface UnenforcedDate {
  readonly user: string;
  /** The user's first future end date, in Unix milliseconds. */
  readonly endsAt: number;
  readonly what: string;
}

interface Site {
  readonly plan: Plan;
  readonly dir: string;
  readonly dirState: DirState;
  now(): Date;
}

/** Returns when the last valid certificate of each user expires, in Unix milliseconds. */
async function readLastExpiries({ dir, now }: Site, users: readonly User[]): Promise<readonly number[]> {
  if (!(await pathExists(join(dir, pkiFolder, authorityFiles.ledger)))) return [];
  return withDirLedgers({ dir }, (ledgers) =>
    users.map(({ name }) => {
      const entries = ledgers.flatMap((ledger) => [...ledger.select({ now: now(), subject: name })]);
      return Math.max(
        ...entries.flatMap((each) => (stateOf(each, now()) === 'issued' ? Date.parse(each.notAfter) : [])),
      );
    }),
  );
}

function findObstacle(user: User, ends: readonly Temporal.Instant[], lastExpiry = 0): string | undefined {
  if (user.password) return 'a password does not expire';
  if (user.key === 'existing') return 'Quorate has not issued their certificate';
  if (endsBefore(ends[0], ends.at(-1))) return 'another of their roles lasts longer';
  return lastExpiry > endOf(ends[0]).epochMilliseconds ? 'they have a certificate that is valid for longer' : undefined;
}

/** Lists the users whose access would outlast an end date. */
export async function findUnenforcedDates(site: Site): Promise<readonly UnenforcedDate[]> {
  const { plan, now } = site;
  if (enforcerOf(plan) !== 'certificate') return [];
  const futureEnds = (user: User) => roleEnds(user).filter((end) => !hasPassed(end, now()));
  const users = plan.access.users.filter((user) => futureEnds(user).some((end) => !isForever(end)));
  const expiries = users.length === 0 ? [] : await readLastExpiries(site, users);
  return users.flatMap((user, position) => {
    const ends = futureEnds(user);
    const obstacle = findObstacle(user, ends, expiries[position]);
    if (obstacle === undefined) return [];
    const what = `the end date of ${quoteIfNeeded(user.name)} can't be enforced: on this etcd only a certificate can end access, and ${obstacle}`;
    return { user: user.name, endsAt: endOf(ends[0]).epochMilliseconds, what };
  });
}

export const enforcerSteps = ({ cluster }: Plan): readonly NextStep[] => [
  cluster.run === 'systemd'
    ? {
        text: 'set upkeep.onHosts in the plan, or add a portal for the next apply',
        command: ['portal', '--prepare'],
      }
    : { text: 'set up the portal', command: ['portal', '--detach'] },
];

/** Returns a test for the dates that are in effect already. */
async function readAccepted(site: Site): Promise<(date: UnenforcedDate) => boolean> {
  const { dir, dirState } = site;
  const { state } = await readRecord(dirState);
  if (state === 'missing' || state === 'damaged') {
    const grants = activeGrants(await openHistoryFile(dir).read());
    return ({ user, endsAt }) => grants.some((each) => each.user === user && isSameEnd(each.until, endsAt));
  }
  const plan = await readAppliedPlan(dirState);
  const applied = plan === undefined ? [] : await findUnenforcedDates({ ...site, plan });
  return ({ what, endsAt }) => applied.some((each) => each.what === what && each.endsAt === endsAt);
}

/** @throws {@link WizardError} `answer-refused` if the plan adds an end date that nothing would enforce. */
export async function refuseUnenforcedDates(site: Site): Promise<void> {
  const found = await findUnenforcedDates(site);
  if (found.length === 0) return;
  const isAccepted = await readAccepted(site);
  const added = found.find((date) => !isAccepted(date));
  if (added === undefined) return;
  const hint = (await needsCaImport(site.plan, site.dirState))
    ? `a portal would enforce it, but needs the CA's key: ${importCaHint()}`
    : enforcerSteps(site.plan);
  throw new WizardError('answer-refused', added.what, { hint });
}
