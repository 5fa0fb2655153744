// How long the certificates of a plan are valid. docs/reference/security.md explains the trade-off.

import { type LeafRequest, maxLeafDays, type ProfileChoice } from '#pki';
import { apiServerUser } from './applications.ts';
import { certificateLimit } from './enforcer.ts';
import { hasHostUpkeep, type Plan, type User } from './plan.ts';

export type PlannedValidity = Pick<LeafRequest, 'days' | 'endsWithCa' | 'notAfter'>;

export const untilCaExpires: PlannedValidity = { days: maxLeafDays, endsWithCa: true };

/** Whether the cluster runs without renewal until its CA expires. */
export const isLongLived = ({ pki }: Plan): boolean => pki.longLived === true;

/**
 * The validity of a certificate for a member or another machine.
 * @param days - The validity to use if the plan is not long-lived.
 */
export const machineValidity = (plan: Plan, days = plan.pki.certDays): PlannedValidity =>
  isLongLived(plan) ? untilCaExpires : { days };

function usualValidity(plan: Plan, { name, longLived, application }: User): PlannedValidity {
  if (longLived === undefined && (name === apiServerUser || application !== undefined)) return machineValidity(plan);
  return longLived === true ? untilCaExpires : { days: plan.pki.certDays };
}

export function userValidity(plan: Plan, user: User): PlannedValidity {
  const notAfter = certificateLimit(plan, user);
  return { ...usualValidity(plan, user), ...(notAfter && { notAfter }) };
}

/** Whether a certificate lasts until its user's access ends. It is then never renewed, and may have expired. */
export const lastsUntilEndDate = ({ notAfter }: PlannedValidity, certificate: { readonly notAfter: Date }): boolean =>
  notAfter !== undefined && certificate.notAfter >= notAfter;

/**
 * Whether `cert issue` creates long-lived certificates for a profile. Gateway clients and Prometheus count as machines.
 */
export const isLongLivedProfile = (plan: Plan, profile: ProfileChoice): boolean =>
  isLongLived(plan) && (profile === 'proxy-client' || profile === 'metrics-client');

/** Whether the cluster needs no upkeep on the machine with DIR. */
export const runsUnattended = (plan: Plan): boolean => isLongLived(plan) && hasHostUpkeep(plan);
