// What ends access on a member's host without an administrator: revocation lists, and end dates.

import { EtcdClient, type MemberStatus } from '#cluster';
import { readClientFiles, readText } from '#pki';
import { describeEndedGrant, endPassedGrants } from '../../../access/end-dates.js';
import { importHostCopy } from '../../../access/migrations/host-copies.js';
import type { Session } from '../../../dir/session.js';
import { isUnavailable } from '../../../members/client/client.js';
import { requestStatus, serves } from '../../../members/client/survey.js';
import type { HostInstallation } from './installation.js';
import { exchangeRevocationList } from './revocation-list.js';

interface Job extends Pick<Session, 'signal' | 'now'> {
  did(text: string): void;
}

/** Runs a task through the host's own member, unless that does not serve. */
async function atOwnMember(
  { client: files, endpoint }: HostInstallation,
  { signal }: Job,
  task: (client: EtcdClient, status: MemberStatus, keyPath: string) => Promise<void>,
): Promise<void> {
  if (files === undefined) return;
  const client = EtcdClient.connect({ endpoints: [endpoint], tls: await readClientFiles(files) });
  try {
    const response = await requestStatus(client, endpoint, { signal });
    if (serves(response) && !response.status.learner) await task(client, response.status, files.key);
  } catch (error) {
    if (!isUnavailable(error)) throw error;
  } finally {
    client.close();
  }
}

/** If the host's member does not serve, the other hosts end the grants. */
export const endGrantsOnHost = (installation: HostInstallation, job: Job): Promise<void> =>
  atOwnMember(installation, job, async (client, _status, keyPath) => {
    await importHostCopy(client, await readText(keyPath), job.signal);
    for (const grant of await endPassedGrants(client, job.now(), job.signal)) job.did(describeEndedGrant(grant));
  });

/** The job that runs every minute. It restarts no member, so etcd keeps serving the connections that are open. */
export async function runAccessJob(installation: HostInstallation, job: Job): Promise<void> {
  try {
    await atOwnMember(installation, job, (client, { alarms }) =>
      exchangeRevocationList(installation, client, { ...job, mayWrite: alarms.length === 0 }),
    );
  } finally {
    // The included store ends grants itself.
    if (installation.engine === 'etcd') await endGrantsOnHost(installation, job);
  }
}
