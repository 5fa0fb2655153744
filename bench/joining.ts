import { type Cluster, quorate } from './clusters.ts';
import { fill } from './lists.ts';
import { probe, putOf, withMembers } from './probes.ts';
import { run, secondsOf } from './processes.ts';
import { measure, type Round, type Section, sectionOf } from './section.ts';

const addMember = (cluster: Cluster, megabytes: number): Promise<Round> =>
  withMembers(cluster, async ([leader, follower]) => {
    await fill(leader.session, 'objects', megabytes * 200, 5000);
    const port = Number(leader.endpoint.split(':')[1]) + 50;
    const args = [quorate, 'member', 'add', 'm4', `127.0.0.1:${port},${port + 1}`, '--yes', '--dir', cluster.dir];
    const seconds = secondsOf(() => run(process.execPath, args));
    const { maxGapMs, failed } = await probe(follower.session, putOf('small', 256), 50, seconds);
    return { seconds: await seconds, 'longest pause ms': maxGapMs, 'failed puts': failed };
  });

/** Measures `quorate member add`, which starts a learner and promotes it, while puts continue. */
export const measureJoining = async (clusters: readonly Cluster[], megabytes: number): Promise<Section> =>
  sectionOf(
    await measure(clusters, 1, { [`a member joins ${megabytes} MB`]: (cluster) => addMember(cluster, megabytes) }),
  );
