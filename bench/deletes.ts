// Requests that delete many keys at one revision, and how other clients are served meanwhile.
import { setTimeout as sleep } from 'node:timers/promises';
import { etcdserverpb } from '../cluster/wire/generated/messages.js';
import { ask, type Request, requestOf } from './client.ts';
import type { Cluster } from './clusters.ts';
import { fill } from './lists.ts';
import { type Members, probe, putOf, withMembers } from './probes.ts';
import { measure, type Round, type Section, sectionOf } from './section.ts';

const keys = 200_000;
const lease = 1;
/** Members write the deletions to their files after they have responded. */
const settleMs = 5000;

async function besidePuts([leader, follower]: Members, request: Request): Promise<Round> {
  const end = ask(leader.session, request).then(() => sleep(settleMs));
  const { maxGapMs, failed } = await probe(follower.session, putOf('small', 256), 20, end);
  return { 'longest pause ms': maxGapMs, 'failed puts': failed };
}

async function deletePrefix(members: Members): Promise<Round> {
  await fill(members[0].session, 'old', keys, 100);
  const range = { key: Buffer.from('old/'), rangeEnd: Buffer.from('old0') };
  return besidePuts(members, requestOf('KV/DeleteRange', etcdserverpb.DeleteRangeRequest.encode(range)));
}

async function revokeLease(members: Members): Promise<Round> {
  const [{ session }] = members;
  await ask(session, requestOf('Lease/LeaseGrant', etcdserverpb.LeaseGrantRequest.encode({ ID: lease, TTL: 3600 })));
  await fill(session, 'leased', keys, 100, lease);
  return besidePuts(members, requestOf('Lease/LeaseRevoke', etcdserverpb.LeaseRevokeRequest.encode({ ID: lease })));
}

export const measureDeletes = async (clusters: readonly Cluster[]): Promise<Section> =>
  sectionOf(
    await measure(clusters, 1, {
      [`a prefix of ${keys} keys`]: (cluster) => withMembers(cluster, deletePrefix),
      [`a lease with ${keys} keys`]: (cluster) => withMembers(cluster, revokeLease),
    }),
  );
