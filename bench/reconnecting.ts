import { fileURLToPath } from 'node:url';
import { isMlDsa, type KeyType, supportsMlDsa } from '#pki';
import type { Cluster } from './clusters.ts';
import { probe, putOf, withMembers } from './probes.ts';
import { cpuSeconds, run } from './processes.ts';
import { type Measured, measure, type Round, type Section, sectionOf } from './section.ts';

const clientCount = 1000;
const keyTypes: readonly KeyType[] = ['ecdsa-p256', 'ecdsa-p384', 'rsa-3072', 'ml-dsa-65'];
const loadProgram = fileURLToPath(new URL('reconnect-load.ts', import.meta.url));

/** 1,000 clients connect at once, while one that is connected to the leader writes. */
export const reconnectClients = (cluster: Cluster, to: 'all members' | 'the leader'): Promise<Round> =>
  withMembers(cluster, async ([leader]) => {
    const access = { ...cluster.access, ...(to === 'the leader' && { endpoints: [leader.endpoint] }) };
    const before = cpuSeconds(cluster.pids);
    const loading = run(process.execPath, [loadProgram, JSON.stringify(access), String(clientCount)]);
    const { maxGapMs, failed } = await probe(leader.session, putOf('small', 256), 50, loading);
    const { seconds, retries } = JSON.parse(await loading);
    const cpuMs = (1000 * (cpuSeconds(cluster.pids) - before)) / clientCount;
    return { seconds, 'CPU ms per client': cpuMs, retries, 'longest pause ms': maxGapMs, 'failed puts': failed };
  });

/** @param beginFresh - replaces the running clusters by ones with this key type */
export async function measureReconnecting(
  beginFresh: (keyType: KeyType) => Promise<readonly Cluster[]>,
  rounds: number,
): Promise<Section> {
  const parts: Measured[] = [];
  for (const keyType of keyTypes.filter((type) => supportsMlDsa() || !isMlDsa(type))) {
    const load = (cluster: Cluster): Promise<Round> => reconnectClients(cluster, 'all members');
    parts.push(await measure(await beginFresh(keyType), rounds, { [keyType]: load }));
  }
  return sectionOf(Object.assign({}, ...parts));
}
