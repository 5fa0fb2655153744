// Checks the services that have to run besides the members: certificate renewal and the portal.

import { PkiError } from '#pki';
import { askPortal, isPortalRunning } from '../../access/records/synchronize.ts';
import type { DirState } from '../../dir/dir-state.ts';
import type { Session } from '../../dir/session.ts';
import { type DoctorFinding, doctorAdvisoryFinding } from '../../doctor/finding.ts';
import { isEarlierQuorate } from '../../members/packaging/reuse.ts';
import { installerHint } from '../../members/runtime/installer-hints.ts';
import { runtimeFor } from '../../members/runtime/runtimes.ts';
import type { Plan } from '../../plan/plan.ts';
import { hasHostUpkeep, isFilesOnly, portalUrl } from '../../plan/plan.ts';
import { isLongLived } from '../../plan/validity.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command, type Hint } from '../../util/errors/hints.ts';
import { version } from '../../version.ts';
import { portalPlacementAdvice } from '../portal/placement.ts';
import { findRenewalGap, firstExpiryDay } from '../timer/renewal.ts';

export interface ServiceStatus {
  /**
   * The state of automatic renewal. Absent unless members were installed on hosts. `problem` says why renewal is not
   * scheduled.
   */
  readonly renewal?: {
    readonly scheduled: boolean;
    /** Set if the user copies the files to the hosts, so that no timer can renew their certificates. */
    readonly manual?: true;
    /** False if the cluster's certificates last as long as the CA. */
    readonly needed?: false;
    readonly problem?: string;
    readonly remedy?: string | undefined;
    readonly firstExpiry?: string | undefined;
  };
  /** The state of the portal. Absent if the plan has none. */
  readonly portal?: {
    readonly running: boolean;
    readonly remedy?: string;
    /** The portal's Node.js version. Set only on a host with etcd, where the portal has its own release. */
    readonly nodeVersion?: string;
    /** Set if it runs an earlier Quorate, and not on a member's host, where `apply` would upgrade it. */
    readonly needsUpgrade?: true;
  };
}

export function startPortalHint(plan: Plan, dir: string): Hint {
  const member = plan.portal?.member;
  if (member === undefined) return [{ command: ['portal', '--detach'] }];
  return isFilesOnly(plan) ? installerHint(dir) : [{ command: ['deploy'] }];
}

/**
 * Whether the user installed the members by copying their files. That is assumed if a cluster that Quorate neither
 * deployed nor adopted responds.
 */
async function hasCopiedFiles(plan: Plan, dirState: DirState, responds: Promise<boolean>): Promise<boolean> {
  const { driver } = runtimeFor(plan);
  const hasHosts = isFilesOnly(plan) || driver.kind === 'ssh';
  return hasHosts && (await driver.foreignMembers(dirState)).length === 0 && responds;
}

async function observeRenewal(
  plan: Plan,
  { dir, dirState, signal }: Pick<Session, 'dir' | 'dirState' | 'signal'>,
  responds: Promise<boolean>,
): Promise<ServiceStatus['renewal']> {
  if ((await runtimeFor(plan).driver.manager(dirState)) !== 'ssh') {
    if (!(await hasCopiedFiles(plan, dirState, responds))) return undefined;
    if (isLongLived(plan)) return { scheduled: false, manual: true, needed: false };
    const problem = 'they are not renewed on the hosts automatically';
    return { scheduled: false, manual: true, problem, firstExpiry: await firstExpiryDay(plan, dirState) };
  }
  const gap = await findRenewalGap(plan, { dir, dirState, signal });
  if (isLongLived(plan)) return { scheduled: gap === undefined, needed: false };
  return gap === undefined
    ? { scheduled: true }
    : { scheduled: false, problem: gap.what, remedy: gap.hint, firstExpiry: await firstExpiryDay(plan, dirState) };
}

/**
 * Checks certificate renewal and the portal. It omits what it can't observe because of damaged files, which other
 * checks report.
 * @param responds - Resolves to whether any member responds.
 */
export async function observeServices(
  plan: Plan,
  { dir, dirState, signal }: Pick<Session, 'dir' | 'dirState' | 'signal'>,
  responds: Promise<boolean>,
): Promise<ServiceStatus> {
  const [renewal, running] = await Promise.all([
    observeRenewal(plan, { dir, dirState, signal }, responds).catch(unlessUnreadable),
    plan.portal && isPortalRunning(plan, { dir, signal }).catch(unlessUnreadable),
  ]);
  const remedy = running === false ? await portalPlacementAdvice(plan) : undefined;
  const isOnHost = plan.portal?.member !== undefined;
  const sharesMemberRelease = isOnHost && plan.cluster.engine === 'included';
  const report = running && !sharesMemberRelease ? await askPortal(plan, dir).catch(unlessUnreadable) : undefined;
  const nodeVersion = isOnHost && report?.node;
  const needsUpgrade = !isOnHost && report !== undefined && isEarlierQuorate(report.quorate, version());
  return {
    ...(renewal && { renewal }),
    ...(running !== undefined && {
      portal: {
        running,
        ...(remedy && { remedy }),
        ...(nodeVersion && { nodeVersion }),
        ...(needsUpgrade && { needsUpgrade }),
      },
    }),
  };
}

export function unlessUnreadable(error: unknown): undefined {
  if (error instanceof PkiError || (error instanceof WizardError && error.code !== 'cancelled')) return undefined;
  throw error;
}

function renewalSteps({ manual, remedy }: NonNullable<ServiceStatus['renewal']>): Hint {
  if (manual) return `before that day, run ${command('cert renew --all')}, and install the new files on the hosts`;
  return [{ command: ['upkeep', '--install'], ...(remedy !== undefined && { text: `${remedy}; then` }) }];
}

export function serviceFindings(
  { plan, dir }: { readonly plan: Plan; readonly dir: string },
  { renewal, portal }: ServiceStatus,
  lastBackup: string | undefined,
): readonly DoctorFinding[] {
  const findings: DoctorFinding[] = [];
  if (renewal?.scheduled === false && renewal.needed !== false) {
    const what = `${renewal.problem}; the first expires on ${renewal.firstExpiry ?? 'an unknown day'}`;
    findings.push(doctorAdvisoryFinding('renewal-unscheduled', 'certificates', what, renewalSteps(renewal)));
  }
  // Backups on the hosts have findings of their own.
  const lacksTimer = renewal?.manual === true || renewal?.needed === false;
  if (lacksTimer && lastBackup === undefined && !hasHostUpkeep(plan))
    findings.push(
      doctorAdvisoryFinding('upkeep-absent', 'backups', 'upkeep has saved none yet', [
        { command: ['upkeep', '--install'] },
      ]),
    );
  if (plan.portal !== undefined && portal?.running === false) {
    const what = `it does not respond at ${portalUrl(plan.portal)}`;
    const remedy = portal.remedy ?? startPortalHint(plan, dir);
    findings.push(doctorAdvisoryFinding('portal-down', 'the portal', what, remedy));
  }
  return findings;
}
