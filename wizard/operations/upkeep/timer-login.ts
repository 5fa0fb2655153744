import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { mapConcurrent } from '../../concurrent.js';
import type { Plan } from '../../plan/plan.js';
import { isDeployed } from '../../runtime/hosts/deployed.js';
import { sshArguments } from '../../runtime/hosts/ssh.js';
import type { Session } from '../../session.js';

const timeoutMs = 30_000;
const options = ['BatchMode=yes', 'ControlPath=none', 'ConnectTimeout=10', 'RemoteCommand=none'].flatMap((each) => [
  '-o',
  each,
]);

/** The members whose hosts require an SSH agent, which a timer does not have. */
export async function findMembersNeedingSshAgent({ dir, signal }: Session, plan: Plan): Promise<readonly string[]> {
  if (!(await isDeployed(dir))) return [];
  const { SSH_AUTH_SOCK, ...env } = process.env;
  const refused = await mapConcurrent(plan.members, (member) => {
    const args = [...options, ...sshArguments(plan, member, dir), '--', member.ssh ?? member.host, 'true'];
    return promisify(execFile)('ssh', args, { env, signal, timeout: timeoutMs }).then(
      () => [],
      () => [member.name],
    );
  });
  signal.throwIfAborted();
  return refused.flat();
}
