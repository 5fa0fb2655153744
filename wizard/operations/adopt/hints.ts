// Hints about what to do next with an adopted cluster. Pure.

import type { KnownClient } from '../../dir/adoption.ts';
import type { Plan } from '../../plan/plan.ts';
import { command } from '../../util/errors/hints.ts';
import { quoteIfNeeded } from '../../util/format.ts';

const maxNames = 10;

/** Explains how to enable auth with `bootstrap`, which, unlike `etcdctl auth enable`, first checks these clients. */
export function enableAuthHint(clients: readonly KnownClient[]): string {
  const names = clients.slice(0, maxNames).map(({ name }) => quoteIfNeeded(name));
  const found = names.length === 0 ? '' : ` (found: ${names.join(', ')}${clients.length > maxNames ? ', …' : ''})`;
  return `add a user for each client${found}, with the role root for a Kubernetes API server; then ${command('bootstrap')}, which first lists the clients that would be locked out`;
}

/**
 * Explains how to renew the expired certificates of a cluster that Quorate did not create.
 * @param plan - Undefined if the cluster has not been adopted yet.
 */
export const expiredCertificatesHint = (plan: Plan | undefined): string =>
  plan?.cluster.kubeadm === undefined
    ? 'first renew the certificates with the tool that issued them (kubeadm: kubeadm certs renew all)'
    : `${command('cert renew --yes')} renews them, also after they have expired`;
