import { ClusterError, type EtcdClient } from '#cluster';
import type { Ledger } from '#pki';
import { quoteShellIfNeeded, quoteShellPrintable } from '#templates';
import type { AccessFacts } from '../access/desired/facts.ts';
import { reportAccess } from '../access/desired/report.ts';
import { previewAccess } from '../access/preview.ts';
import type { UsersAndRoles } from '../access/users-and-roles.ts';
import { missingApiServerUserHint } from '../members/client/client.ts';
import { certificateLimit } from '../plan/enforcer.ts';
import { type Plan, rootUserAndRole, usersOf } from '../plan/plan.ts';
import { userNameRule } from '../plan/rules.ts';
import { command, renderHint } from '../util/errors/hints.ts';
import { formatTimestamp, quoteIfNeeded } from '../util/format.ts';
import {
  applyLive,
  type DoctorFinding,
  doctorAdvisoryFinding,
  doctorErrorFinding,
  doctorWarningFinding,
} from './finding.ts';

// Compares users and roles of the store with the plan and with the issued certificates.

/** @param isKubernetes - whether a Kubernetes API server uses this store */
export const authFindings = (authIsOn: boolean, plan: Plan | undefined, isKubernetes: boolean): DoctorFinding[] => {
  if (authIsOn) return [];
  // Without a user of its own the API server would be rejected once auth is enabled.
  const enable =
    plan === undefined
      ? {
          text: `enabling auth locks out every client without a user and a role: run ${command('adopt')} with these options, then ${command('bootstrap')}, which first lists those clients`,
        }
      : { command: ['bootstrap'] };
  const hint = isKubernetes
    ? `${missingApiServerUserHint}; ${plan === undefined ? '' : 'then '}${renderHint([enable])}`
    : [enable];
  return [doctorErrorFinding('auth-off', 'the cluster', 'auth is disabled', hint)];
};

/** Finds a client whose user does not exist. Any user may read their own entry. */
export async function missingUserFindings(
  client: EtcdClient,
  user: string,
  signal: AbortSignal,
): Promise<DoctorFinding[]> {
  try {
    await client.auth.userGet(user, { signal });
    return [];
  } catch (cause) {
    if (!(cause instanceof ClusterError && cause.code === 'user-not-found')) throw cause;
    const name = quoteShellPrintable(user);
    const what = `the cluster has no user with its common name, ${quoteIfNeeded(user)}`;
    const hint = `use the certificate of an existing user, or run as root: etcdctl user add ${name} --no-password && etcdctl user grant-role ${name} ROLE`;
    return [doctorErrorFinding('user-missing', 'your client certificate', what, hint)];
  }
}

/** No apply changes a user whom the plan lacks, so nothing else shows an administrator who was added with etcdctl. */
const unplannedRootFinding = (name: string): DoctorFinding =>
  doctorAdvisoryFinding(
    'users-unplanned',
    `user ${quoteIfNeeded(name)}`,
    'has the role root, but is not in the plan',
    `add it to the plan with "key: existing"; or ${command('user remove', name)}`,
  );

export function accessDriftFindings(facts: AccessFacts): DoctorFinding[] {
  const { changes, unowned } = previewAccess(facts);
  const differences = changes
    .filter(({ action }) => action !== 'keep')
    .map(({ kind, name, because, diff }) =>
      doctorWarningFinding(
        'access-differs',
        `${kind} ${quoteIfNeeded(name)}`,
        diff.length === 0 ? because : `${because}: ${diff.join(', ')}`,
      ),
    );
  const roots = unowned.filter((name) => facts.store.users.get(name)?.includes(rootUserAndRole));
  return [...differences, ...roots.map(unplannedRootFinding), ...userFindings(facts)];
}

const owners = {
  plan: 'the plan',
  request: 'an approved request',
  'sign-in': 'single sign-on',
  store: 'the store',
} as const;

/** Users who may have access that they should not have, which only an administrator can decide. */
export function userFindings(facts: AccessFacts): DoctorFinding[] {
  return reportAccess(facts).flatMap(({ name, owner, grants, failingSince, sharedWith }) => {
    const where = `user ${quoteIfNeeded(name)}`;
    const remove = command('user remove', name);
    const findings: DoctorFinding[] = [];
    if (failingSince !== undefined && grants.length > 0) {
      const what = `the checks with the provider have failed since ${formatTimestamp(failingSince)} UTC`;
      findings.push(
        doctorAdvisoryFinding(
          'user-unverified',
          where,
          what,
          `the portal's log has the reason; if they have left: ${remove}`,
        ),
      );
    }
    if (sharedWith !== undefined) {
      const what = `both ${owners[owner]} and ${owners[sharedWith]} have given out this name, so two people may share its roles`;
      findings.push(
        doctorAdvisoryFinding('name-shared', where, what, `${remove}, then add each person under their own name`),
      );
    }
    return findings;
  });
}

/** Names that no certificate of this CA can have. */
const isUncertifiable = (name: string): boolean => userNameRule(name) !== undefined;

/** @param ledger - of the CA that signs client certificates */
export function userCertificateFindings(
  live: UsersAndRoles,
  ledger: Pick<Ledger, 'select'>,
  plan: Plan,
  now: Date,
): DoctorFinding[] {
  const valid = [...ledger.select({ now, states: ['issued'], profiles: ['client'] })];
  const certified = new Set(valid.map(({ subject }) => subject));
  const planned = usersOf(plan).map(({ name }) => name);
  // Invited users get certificates from the portal on demand, and the ledger is updated later.
  const invited = new Set(plan.access.users.filter(({ key }) => key === 'portal').map(({ name }) => name));
  const ended = new Set(
    plan.access.users.filter((user) => (certificateLimit(plan, user) ?? now) < now).map(({ name }) => name),
  );
  const without = [...live.users.keys()].filter(
    (user) => !certified.has(user) && !invited.has(user) && !ended.has(user) && !live.people?.has(user),
  );
  // An adopted client may work without a user of that name: with a password, or while auth is disabled.
  const issued = new Set(valid.filter(({ foundAt }) => foundAt === undefined).map(({ subject }) => subject));
  const unknown = [...issued].filter((name) => !live.users.has(name));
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
        planned.includes(name) ? applyLive : command('cert revoke', name),
      ),
    ),
  ];
}

function certificateFix(user: string, planned: readonly string[]): string {
  if (user === rootUserAndRole) return command('apply');
  if (planned.includes(user))
    return `${command('cert renew', user, '--new-key')}; or, if its access is to end: ${command('user remove', user)}`;
  if (isUncertifiable(user)) return `etcdctl user delete ${quoteShellPrintable(user)}`;
  return `${command('user add', user, '--role', 'ROLE')}; or etcdctl user delete ${quoteShellIfNeeded(user)}`;
}
