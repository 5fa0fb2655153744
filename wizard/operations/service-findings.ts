// What has to run besides the members: certificate renewal, and the portal.

import { PkiError } from '#pki';
import { isPortalRunning } from '../access/records/synchronize.js';
import { type DoctorFinding, doctorAdvisoryFinding } from '../doctor/finding.js';
import { WizardError } from '../errors/errors.js';
import type { Plan, PortalSettings } from '../plan/plan.js';
import { portalUrl } from '../plan/plan.js';
import { runtimeFor } from '../runtime/runtimes.js';
import type { Session } from '../workspace/session.js';
import { portalPlacementAdvice } from './portal/placement.js';
import { findRenewalGap, firstExpiryDay } from './upkeep/renewal.js';

export interface ServiceStatus {
  /** Absent unless `quorate deploy` manages the members. `problem` says why it is not scheduled. */
  readonly renewal?: {
    readonly scheduled: boolean;
    readonly problem?: string;
    readonly remedy?: string | undefined;
    readonly firstExpiry?: string | undefined;
  };
  /** Absent without a portal in the plan. */
  readonly portal?: { readonly running: boolean; readonly remedy?: string };
}

/** The arguments of the command that starts the portal. */
export const startPortalWords = ({ member }: PortalSettings): readonly string[] =>
  member === undefined ? ['portal', '--detach'] : ['deploy'];

async function observeRenewal(
  plan: Plan,
  dir: string,
  signal: AbortSignal,
): Promise<NonNullable<ServiceStatus['renewal']>> {
  const gap = await findRenewalGap(plan, { dir, signal });
  return gap === undefined
    ? { scheduled: true }
    : { scheduled: false, problem: gap.what, remedy: gap.hint, firstExpiry: await firstExpiryDay(plan, dir) };
}

/** Leaves out what damaged files keep it from observing; other checks report those. */
export async function observeServices(
  plan: Plan,
  { dir, signal }: Pick<Session, 'dir' | 'signal'>,
): Promise<ServiceStatus> {
  const [renewal, running] = await Promise.all([
    runtimeFor(plan)
      .driver.isDeployed(dir)
      .then((deployed) => (deployed ? observeRenewal(plan, dir, signal) : undefined))
      .catch(unlessUnreadable),
    plan.portal && isPortalRunning(plan, { dir, signal }).catch(unlessUnreadable),
  ]);
  const remedy = running === false ? await portalPlacementAdvice(plan) : undefined;
  return {
    ...(renewal && { renewal }),
    ...(running !== undefined && { portal: { running, ...(remedy && { remedy }) } }),
  };
}

function unlessUnreadable(error: unknown): undefined {
  if (error instanceof PkiError || (error instanceof WizardError && error.code !== 'cancelled')) return undefined;
  throw error;
}

export function serviceFindings(plan: Plan, { renewal, portal }: ServiceStatus): readonly DoctorFinding[] {
  const findings: DoctorFinding[] = [];
  if (renewal?.scheduled === false) {
    const what = `${renewal.problem}; the first expires on ${renewal.firstExpiry ?? 'an unknown day'}`;
    const install = { command: ['upkeep', '--install'] };
    const step = renewal.remedy === undefined ? install : { ...install, text: `${renewal.remedy}; then` };
    findings.push(doctorAdvisoryFinding('renewal-unscheduled', 'certificates', what, [step]));
  }
  if (plan.portal !== undefined && portal?.running === false) {
    const what = `it does not respond at ${portalUrl(plan.portal)}`;
    const remedy = portal.remedy ?? [{ command: startPortalWords(plan.portal) }];
    findings.push(doctorAdvisoryFinding('portal-down', 'the portal', what, remedy));
  }
  return findings;
}
