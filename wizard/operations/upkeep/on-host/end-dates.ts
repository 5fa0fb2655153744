import { EtcdClient } from '#cluster';
import { readClientFiles, readText } from '#pki';
import { describeEndedGrant, endPassedGrants } from '../../../access/end-dates.js';
import { importHostCopy } from '../../../access/host-copies.js';
import { isUnavailable } from '../../../client/client.js';
import { requestStatus, serves } from '../../../client/survey.js';
import type { Session } from '../../../dir/session.js';
import type { HostInstallation } from './installation.js';

interface Job extends Pick<Session, 'signal' | 'now'> {
  did(text: string): void;
}

/** Ends grants through the host's own member. If that does not serve, the other hosts end them. */
export async function endGrantsOnHost({ client: files, endpoint }: HostInstallation, job: Job): Promise<void> {
  if (files === undefined) return;
  const client = EtcdClient.connect({ endpoints: [endpoint], tls: await readClientFiles(files) });
  try {
    const response = await requestStatus(client, endpoint, { signal: job.signal });
    if (!serves(response) || response.status.learner) return;
    await importHostCopy(client, await readText(files.key), job.signal);
    for (const grant of await endPassedGrants(client, job.now(), job.signal)) job.did(describeEndedGrant(grant));
  } catch (error) {
    if (!isUnavailable(error)) throw error;
  } finally {
    client.close();
  }
}
