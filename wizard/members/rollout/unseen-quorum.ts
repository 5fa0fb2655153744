// Finds out whether a cluster that seems to have no quorum may still serve its clients. Its members may only be slow
// to respond to this machine, or a firewall may hide them.

import { type ClusterError, connectionFailuresOf } from '#cluster';
import { type Member, quorumSize } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { acceptsConnections } from '../client/health.ts';
import { serves, slowMemberTimeoutMs, surveyMember } from '../client/survey.ts';
import type { HostState } from '../runtime/driver.ts';
import { votersForRestart } from '../runtime/restart-quorum.ts';
import type { Workspace } from '../workspace.ts';
import type { ObservedState } from './model.ts';

/** Whether a status request that failed in this way leaves open that the member serves other clients. */
function isInconclusive({ engine }: Workspace, error: ClusterError): boolean {
  if (error.code === 'timeout') return true;
  // An etcd that waits for its first quorum accepts connections, but completes no TLS handshake. The included store
  // keeps its port closed until then, so its silence proves nothing.
  return connectionFailuresOf(error).includes('timeout') && engine.unit.listensAfterQuorum === true;
}

/**
 * Whether a member may be serving clients. It is not if it has stopped, has no leader, or fails the TLS handshake, as
 * with an expired certificate.
 */
async function mayBeServing(workspace: Workspace, member: Member, host: HostState | undefined): Promise<boolean> {
  if (host?.isRunning === false || host?.isListening === false) return false;
  // A member that is being moved may listen at an address that its host has lost.
  if (!(await acceptsConnections(member))) return host?.isListening === true && !host.isMoved;
  const response = await surveyMember(workspace, member, { timeoutMs: slowMemberTimeoutMs });
  return 'error' in response ? isInconclusive(workspace, response.error) : serves(response);
}

/**
 * Whether a majority of the voters may be serving clients, although `observed` shows no quorum. It is false for one or
 * two voters, whose clients are interrupted by any restart.
 * @param addresses - The plan's members, with the addresses at which they run.
 */
export async function mayHaveUnseenQuorum(
  workspace: Workspace,
  addresses: readonly Member[],
  observed: ObservedState,
): Promise<boolean> {
  const voters = observed.filter(({ role }) => role === 'voter');
  if (votersForRestart(voters.length) === 0) return false;
  workspace.report.progress('checking whether the members still serve their clients');
  const results = await mapConcurrent(voters, async ({ name, host, isServing }) => {
    const member = addresses.find((each) => each.name === name);
    return isServing || (member !== undefined && (await mayBeServing(workspace, member, host)));
  });
  return results.filter(Boolean).length >= quorumSize(voters.length);
}
