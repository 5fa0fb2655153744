// The work of the process that ends grants on local members of etcd, and closes their watches. It locks DIR only while
// it restarts a member.

import { setTimeout as delay } from 'node:timers/promises';
import { findRestartObstacle } from '../../access/restarts/close.ts';
import { type Restarter, UnattendedRestarts } from '../../access/unattended-restarts.ts';
import { unattendedRestart, withLock } from '../../dir/lock.ts';
import { readDirPlan } from '../../dir/plan-store.ts';
import { findEndDateProcess } from '../../dir/process-records.ts';
import { findRevokedUsersAndMembers } from '../../dir/revoked-holders.ts';
import type { Session } from '../../dir/session.ts';
import { withRootClient } from '../../members/client/client.ts';
import { rootTls } from '../../members/client/versions.ts';
import { restartSomeMembers } from '../../members/rollout/deliver.ts';
import { openWorkspace, reopenWorkspace, type Workspace } from '../../members/workspace.ts';
import { enforcerOf } from '../../plan/enforcer.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { firstMessage } from '../../util/errors/suppressed.ts';

const checkMs = 1_000;
/** The plan and root's certificate are read again after this many checks, and after a failure. */
const checksPerConnection = 60;

async function restartMember(session: Session, name: string): Promise<void> {
  const workspace = await reopenWorkspace(session);
  const members = workspace.plan.members.filter((member) => member.name === name);
  const hasRevoked = (await findRevokedUsersAndMembers(workspace)).members.length > 0;
  const obstacle = hasRevoked ? "a member's certificate is revoked" : await findRestartObstacle(workspace);
  if (obstacle !== undefined || (await restartSomeMembers(workspace, members)).length === 0)
    throw new WizardError('unhealthy', `${name} was not restarted: ${obstacle ?? `${command('restart')} shows why`}`);
}

const restarterOf = (workspace: Workspace): Restarter => ({
  members: workspace.plan.members.map(({ name }) => name),
  restart: (name) => restartMember(workspace, name),
  exclusively: (work) => withLock(workspace.dir, { command: unattendedRestart, signal: workspace.signal }, work),
  now: workspace.now,
  did: (text) => workspace.report.say(text),
});

/** Ends grants until the process is stopped, DIR no longer records it, or the plan no longer needs it. */
export async function endGrantsLocally(session: Session): Promise<void> {
  const { dir, dirState, signal, report } = session;
  const isWanted = async (): Promise<boolean> => {
    await delay(checkMs, undefined, { signal }).catch(() => {});
    return !signal.aborted && (await findEndDateProcess(dir))?.pid === process.pid;
  };
  const restarts = new UnattendedRestarts();
  let lastFailure = '';
  const watch = (workspace: Workspace): Promise<void> =>
    withRootClient(workspace.plan, dirState, async (client) => {
      const site = { client, tls: await rootTls(dir), signal };
      for (let checks = 0; checks < checksPerConnection; checks += 1) {
        await restarts.advance(site, restarterOf(workspace));
        lastFailure = '';
        if (!(await isWanted())) return;
      }
    });
  while (await isWanted()) {
    try {
      const { plan } = (await readDirPlan(session)) ?? {};
      if (plan === undefined) continue;
      if (enforcerOf(plan) !== 'process') return;
      await watch(openWorkspace(session, plan));
    } catch (error) {
      // No failure ends the process, because the members or DIR may be repaired at any time.
      const failure = firstMessage(error);
      if (failure !== lastFailure && !signal.aborted) report.warn(failure);
      lastFailure = failure;
    }
  }
}
