// Checks whether the upkeep timer can become root on the hosts without a terminal or an SSH agent.

import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Session } from '../../dir/session.ts';
import { collectText } from '../../members/runtime/ssh/channel.ts';
import { isRefusedLogin } from '../../members/runtime/ssh/failures.ts';
import { sshArguments } from '../../members/runtime/ssh/ssh.ts';
import { localChannel, runsOnThisMachine } from '../../members/runtime/ssh/this-machine.ts';
import type { Plan } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import type { Finding } from '../../util/errors/finding.ts';

const timeoutMs = 30_000;
const options = ['BatchMode=yes', 'ControlPath=none', 'ConnectTimeout=10', 'RemoteCommand=none'].flatMap((each) => [
  '-o',
  each,
]);
const becomeRoot = `sh -c '[ "$(id -u)" = 0 ] || sudo -n true'`;
/** ssh's exit code for its own failures. */
const loginFailed = 255;

type Outcome = 'root' | 'login refused' | 'sudo refused' | 'unreachable';

async function outcomeOf(child: ChildProcessWithoutNullStreams): Promise<Outcome> {
  child.stdin.end();
  child.stdout.resume();
  const [stderr, [code]] = await Promise.all([
    collectText(child.stderr),
    once(child, 'exit').catch(() => [loginFailed]),
  ]);
  if (code === loginFailed) return isRefusedLogin(stderr) ? 'login refused' : 'unreachable';
  return code === 0 ? 'root' : 'sudo refused';
}

/**
 * Tries to log in to each host and become root without any prompt, and reports refusals. Hosts that are down are not
 * reported.
 */
export async function checkUnattendedLogin(
  plan: Plan,
  { dir, signal }: Pick<Session, 'dir' | 'signal'>,
): Promise<readonly Finding[]> {
  const { SSH_AUTH_SOCK, SSH_ASKPASS, DISPLAY, ...env } = process.env;
  const limit = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
  const outcomes = await mapConcurrent(plan.members, (member) => {
    const args = [...options, ...sshArguments(plan, member, dir), '--', member.ssh ?? member.host, becomeRoot];
    // Detached, so that a jump host can't prompt either.
    return outcomeOf(
      runsOnThisMachine(member)
        ? localChannel.spawn(becomeRoot, limit)
        : spawn('ssh', args, { env, signal: limit, detached: true }),
    );
  });
  signal.throwIfAborted();
  const namesWith = (outcome: Outcome): string =>
    plan.members.flatMap(({ name }, at) => (outcomes[at] === outcome ? [name] : [])).join(', ');
  const noLogin = namesWith('login refused');
  const noSudo = namesWith('sudo refused');
  const findings: Finding[] = [];
  if (noLogin !== '')
    findings.push({
      what: `a timer can't log in to ${noLogin} without your SSH agent or passphrase`,
      hint: 'authorize an SSH key without a passphrase on the servers (ssh-keygen, ssh-copy-id), and name it in ~/.ssh/config or as cluster.ssh.key in the plan',
    });
  if (noSudo !== '')
    findings.push({
      what: `a timer can't type the sudo password for ${noSudo}`,
      hint: 'allow your user sudo without a password there',
    });
  return findings;
}
