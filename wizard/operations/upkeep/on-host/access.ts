// What ends access on a member's host without an administrator: revocation lists, and end dates.

import { EtcdClient, type MemberStatus } from '#cluster';
import { type ClientFiles, readClientFiles, readText } from '#pki';
import { describeEndedGrant, endPassedGrants } from '../../../access/end-dates.ts';
import { importHostCopy } from '../../../access/migrations/host-copies.ts';
import { type Restarter, UnattendedRestarts } from '../../../access/unattended-restarts.ts';
import type { Session } from '../../../dir/session.ts';
import { isUnavailable } from '../../../members/client/client.ts';
import { requestStatus, serves } from '../../../members/client/survey.ts';
import { again, poll } from '../../../util/poll.ts';
import type { HostInstallation } from './installation.ts';
import { restartOwnMember } from './restart.ts';
import { exchangeRevocationList } from './revocation-list.ts';

interface Job extends Pick<Session, 'signal' | 'now'> {
  did(text: string): void;
}

/** Runs a task through the host's own member, unless that does not serve. */
async function atOwnMember(
  { client: files, endpoint }: HostInstallation,
  { signal }: Job,
  task: (client: EtcdClient, status: MemberStatus, keyPath: string, tls: ClientFiles) => Promise<void>,
): Promise<void> {
  if (files === undefined) return;
  const tls = await readClientFiles(files);
  await using client = EtcdClient.connect({ endpoints: [endpoint], tls });
  try {
    const response = await requestStatus(client, endpoint, { signal });
    if (serves(response) && !response.status.learner) await task(client, response.status, files.key, tls);
  } catch (error) {
    if (!isUnavailable(error)) throw error;
  }
}

/** If the host's member does not serve, the other hosts end the grants. */
export const endGrantsOnHost = (installation: HostInstallation, job: Job): Promise<void> =>
  atOwnMember(installation, job, async (client, _status, keyPath) => {
    await importHostCopy(client, await readText(keyPath), job.signal);
    for (const grant of await endPassedGrants(client, job.now(), job.signal)) job.did(describeEndedGrant(grant));
  });

async function endAccessOnce(installation: HostInstallation, job: Job): Promise<void> {
  try {
    await atOwnMember(installation, job, (client, { alarms }) =>
      exchangeRevocationList(installation, client, { ...job, mayWrite: alarms.length === 0 }),
    );
  } finally {
    // The included store ends grants itself.
    if (installation.engine === 'etcd') await endGrantsOnHost(installation, job);
  }
}

const pollMs = 2_000;
/** How long the job waits for its turn to restart the member. systemd ends it after ten minutes. */
const turnTimeoutMs = 300_000;

/** The job that runs every minute. On etcd, it restarts the host's member if that serves watches of ended grants. */
export async function runAccessJob(installation: HostInstallation, job: Job): Promise<void> {
  const { signal } = job;
  if (installation.engine !== 'etcd') return endAccessOnce(installation, job);
  const restarts = new UnattendedRestarts();
  const restarter: Restarter = {
    ...job,
    members: [installation.member],
    restart: () => restartOwnMember(installation),
    exclusively: (work) => work(),
  };
  // While another member restarts, this one may briefly have no leader. The job then keeps waiting.
  let isWaiting = false;
  await poll({ intervalMs: pollMs, timeoutMs: turnTimeoutMs, signal }, async (isLate) => {
    await endAccessOnce(installation, job).finally(() =>
      atOwnMember(installation, job, async (client, _status, _keyPath, tls) => {
        const progress = await restarts.advance({ client, tls, signal }, restarter);
        isWaiting = progress === 'waiting' || (isWaiting && progress === 'unhealthy');
      }),
    );
    return isWaiting && !isLate() ? again : undefined;
  });
}
