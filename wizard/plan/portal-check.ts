import { errorFinding, type PlanFinding, warningFinding } from '../util/errors/finding.ts';
import { command } from '../util/errors/hints.ts';
import { asRecord, valueAt } from '../util/input.ts';
import { missingOwnerClaims } from './job-claims.ts';
import type { PlanCheck, PlanParts } from './parts.ts';
import { type Plan, rootUserAndRole } from './plan.ts';

export const portalChecks: readonly PlanCheck[] = [portalMember, portalCertificate, jobUsers, jobOwners];

/** Whether `quorate deploy` can run the portal beside a member. */
export const canRunPortal = ({ run }: Pick<Plan['cluster'], 'run'>): boolean => run === 'systemd';

function portalMember({ portal: { member: name }, run, members }: PlanParts): PlanFinding[] {
  if (name === undefined || run === undefined) return [];
  const path = ['portal', 'member'];
  if (!canRunPortal({ run })) {
    const hint = `leave it out, and run ${command('portal')}; its folder can be copied to another machine`;
    return [errorFinding(path, 'needs run: systemd', hint)];
  }
  if (members.some(({ value }) => value.name === name)) return [];
  return [errorFinding(path, 'is no member', `one of ${members.map(({ value }) => value.name).join(', ')}`)];
}

/** Refuses a certificate without its key, and a key without its certificate. */
function portalCertificate({ portal }: PlanParts): PlanFinding[] {
  const certificate = portal.certificate;
  const key = portal.key;
  if ((certificate === undefined) === (key === undefined)) return [];
  const [there, missing] =
    certificate === undefined ? (['key', 'certificate'] as const) : (['certificate', 'key'] as const);
  return [errorFinding(['portal', there], `needs portal.${missing} as well`)];
}

/**
 * Checks each CI job's user. A missing user is only a warning, so that `quorate user remove` can end a job's access at
 * once.
 */
function jobUsers({ portal: { jobs }, users }: PlanParts): PlanFinding[] {
  return (Array.isArray(jobs) ? jobs : []).flatMap((job, index) => {
    const path = ['portal', 'jobs', index, 'user'];
    const name = valueAt(job, 'user');
    const user = users.find(({ value }) => value.name === name)?.value;
    const hint = `access.users needs { name: ${name}, roles: [ROLE], key: portal }`;
    if (name === rootUserAndRole)
      return [errorFinding(path, "a job can't be root", 'give the role root to another user')];
    if (user === undefined)
      return [warningFinding(path, 'is not a user of the plan, so the job gets no certificate', hint)];
    return user.key === 'portal' ? [] : [errorFinding(path, 'does not get certificates from the portal', hint)];
  });
}

/**
 * Warns of a CI job whose claims don't identify its owner. The portal refuses such a job; an error here would keep
 * the whole plan from opening.
 */
function jobOwners({ portal: { jobs } }: PlanParts): PlanFinding[] {
  return (Array.isArray(jobs) ? jobs : []).flatMap((job, index) => {
    const claims = Object.entries(asRecord(valueAt(job, 'claims'))).map(([name, value]) => [name, String(value)]);
    const [first, ...others] = missingOwnerClaims({
      issuer: String(valueAt(job, 'issuer')),
      claims: Object.fromEntries(claims),
    });
    if (first === undefined) return [];
    const what = "would match other owners' projects, so the job gets no certificate";
    return [
      warningFinding(
        ['portal', 'jobs', index, 'claims'],
        what,
        `add ${first}: OWNER/PROJECT, or one of ${others.join(', ')}`,
      ),
    ];
  });
}
