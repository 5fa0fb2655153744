import { type PlanFinding, refused } from '../finding.js';
import type { Check, PlanParts } from './parts.js';
import type { Plan } from './plan.js';

export const portalChecks: readonly Check[] = [portalMember, portalCertificate];

/** Whether `quorate deploy` can run the portal beside a member: hosts with etcd or static pods don't have the program. */
export const runsPortal = ({ engine, run }: Pick<Plan['cluster'], 'engine' | 'run'>): boolean =>
  engine === 'included' && run === 'systemd';

function portalMember({ portal: { member: name }, engine, run, members }: PlanParts): PlanFinding[] {
  if (name === undefined || engine === undefined || run === undefined) return [];
  const path = ['portal', 'member'];
  if (!runsPortal({ engine, run })) {
    const hint = 'leave it out, and run quorate portal; its folder can be copied to another machine';
    return [refused(path, 'needs engine: included and run: systemd', hint)];
  }
  if (members.some(({ value }) => value.name === name)) return [];
  return [refused(path, 'is no member', `one of ${members.map(({ value }) => value.name).join(', ')}`)];
}

/** A certificate without its key, or the other way round. */
function portalCertificate({ portal }: PlanParts): PlanFinding[] {
  const [certificate, key] = [portal.certificate, portal.key];
  if ((certificate === undefined) === (key === undefined)) return [];
  const [there, missing] =
    certificate === undefined ? (['key', 'certificate'] as const) : (['certificate', 'key'] as const);
  return [refused(['portal', there], `needs portal.${missing} as well`)];
}
