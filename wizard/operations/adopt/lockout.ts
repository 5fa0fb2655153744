// Decides which clients the administrator must name in `--lock-out` before auth is enabled. Pure.

import { rootUserAndRole } from '../../plan/plan.ts';

/** Stands for a Kubernetes API server in `--lock-out`, because the name in its certificate may be unknown. */
export const kubernetesClient = 'kubernetes';

/** A known client whose certificate is valid. */
export interface ClientProspect {
  readonly name: string;
  readonly usedForAdoption?: boolean;
  /** The roles that the client will have once auth is enabled. */
  readonly roles: readonly string[];
}

export interface AuthLockout {
  readonly name: string;
  readonly evidence: string;
}

/**
 * Returns the reason to assume that a client uses this certificate, even if a member presents it too. Returns undefined
 * if there is no such evidence.
 */
export function evidenceOfUse(
  client: Pick<ClientProspect, 'usedForAdoption'>,
  clientCount: number,
): string | undefined {
  if (client.usedForAdoption === true) return 'its certificate was used for the adoption';
  return clientCount === 1 ? 'its certificate is the only known one' : undefined;
}

/**
 * Finds the clients that are evidently in use and that enabling auth would lock out.
 * @param users - The roles that each user will have once auth is enabled.
 */
export function findLockoutsToName(
  clients: readonly ClientProspect[],
  users: ReadonlyMap<string, readonly string[]>,
  hasKubernetes: boolean,
): readonly AuthLockout[] {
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
