// Which lockouts the administrator has to name before auth is enabled. Pure.

import { rootUserAndRole } from '../../plan/plan.js';

/** The name of an API server in `--lock-out`, since its certificate may be unknown. */
export const kubernetesClient = 'kubernetes';

/** A known client whose certificate is valid. */
export interface ClientProspect {
  readonly name: string;
  readonly usedForAdoption?: boolean;
  /** Once auth is enabled. */
  readonly roles: readonly string[];
}

export interface Lockout {
  readonly name: string;
  readonly evidence: string;
}

/** Why the certificate has to be taken for that of a client in use, even if a member presents it. */
export function evidenceOfUse(
  client: Pick<ClientProspect, 'usedForAdoption'>,
  clientCount: number,
): string | undefined {
  if (client.usedForAdoption === true) return 'its certificate was used for the adoption';
  return clientCount === 1 ? 'its certificate is the only known one' : undefined;
}

/** @param users the roles of all users, once auth is enabled */
export function findLockoutsToName(
  clients: readonly ClientProspect[],
  users: ReadonlyMap<string, readonly string[]>,
  hasKubernetes: boolean,
): readonly Lockout[] {
  const lockouts = clients.flatMap((client) => {
    const evidence = evidenceOfUse(client, clients.length);
    return evidence === undefined || client.roles.length > 0 ? [] : { name: client.name, evidence };
  });
  const allRoles = [...users, ...clients.map(({ name, roles }) => [name, roles] as const)];
  const hasApiServerUser = allRoles.some(
    ([name, roles]) => name !== rootUserAndRole && roles.includes(rootUserAndRole),
  );
  if (!hasKubernetes || hasApiServerUser) return lockouts;
  return [
    ...lockouts,
    { name: kubernetesClient, evidence: 'it has keys in /registry/, and no user besides root has the role root' },
  ];
}
