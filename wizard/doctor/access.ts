import type { Ledger } from '#pki';
import { quoteShellIfNeeded, quoteShellPrintable } from '#templates';
import { planAccess } from '../access/plan-access.js';
import type { UsersAndRoles } from '../access/users-and-roles.js';
import { type Plan, rootUserAndRole, usersOf } from '../plan/plan.js';
import { userNameRule } from '../plan/rules.js';
import { quoteIfNeeded } from '../shown.js';
import { missingApiServerUserHint } from '../store/client.js';
import { type DoctorFinding, doctorErrorFinding, doctorWarningFinding } from './finding.js';

// Compares users and roles of the store with the plan and with the issued certificates.

/** @param isKubernetes whether a Kubernetes API server uses this store */
export const authFindings = (authIsOn: boolean, plan: Plan | undefined, isKubernetes: boolean): DoctorFinding[] => {
  if (authIsOn) return [];
  // Without a user of its own the API server would be rejected once auth is enabled.
  const first = isKubernetes ? `${missingApiServerUserHint}; then ` : '';
  const hint =
    plan === undefined
      ? 'etcdctl user add root; etcdctl user grant-role root root; etcdctl auth enable'
      : 'quorate bootstrap';
  return [doctorErrorFinding('auth-off', 'the cluster', 'auth is disabled', `${first}${hint}`)];
};

export function accessDriftFindings(live: UsersAndRoles, plan: Plan): DoctorFinding[] {
  const { changes } = planAccess(live, plan.access, false, undefined);
  return changes
    .filter(({ action }) => action !== 'keep')
    .map(({ kind, name, because }) =>
      doctorWarningFinding('access-differs', `${kind} ${quoteIfNeeded(name)}`, because),
    );
}

/** Names that no certificate of this CA can have. */
const isUncertifiable = (name: string): boolean => userNameRule(name) !== undefined;

/** @param ledger of the CA that signs client certificates */
export function userCertificateFindings(
  live: UsersAndRoles,
  ledger: Pick<Ledger, 'select'>,
  plan: Plan,
  now: Date,
): DoctorFinding[] {
  const certified = new Set(
    [...ledger.select({ now, states: ['issued'], profiles: ['client'] })].map(({ subject }) => subject),
  );
  const planned = usersOf(plan).map(({ name }) => name);
  // Invited users get certificates from the portal on demand, and the ledger is updated later.
  const invited = new Set(plan.access.users.filter(({ key }) => key === 'portal').map(({ name }) => name));
  const without = [...live.users.keys()].filter(
    (user) => !certified.has(user) && !invited.has(user) && !live.people?.has(user),
  );
  const unknown = [...certified].filter((name) => !live.users.has(name));
  return [
    ...without.map((user) =>
      doctorWarningFinding(
        'user-without-certificate',
        `user ${quoteIfNeeded(user)}`,
        'no valid certificate of this CA has this name',
        certificateFix(user, planned),
      ),
    ),
    ...unknown.map((name) =>
      doctorWarningFinding(
        'certificate-without-user',
        `certificate ${quoteIfNeeded(name)}`,
        'valid, but the store has no user with this name',
        planned.includes(name) ? 'quorate access apply' : `quorate cert revoke ${quoteShellIfNeeded(name)}`,
      ),
    ),
  ];
}

function certificateFix(user: string, planned: readonly string[]): string {
  if (user === rootUserAndRole) return 'quorate apply';
  if (planned.includes(user)) return `quorate cert renew ${quoteShellIfNeeded(user)} --new-key`;
  if (isUncertifiable(user)) return `etcdctl user delete ${quoteShellPrintable(user)}`;
  return `quorate user add ${quoteShellIfNeeded(user)} --role ROLE; or etcdctl user delete ${quoteShellIfNeeded(user)}`;
}
