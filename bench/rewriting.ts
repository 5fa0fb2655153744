// One key of 1 MB is rewritten and compacted: the data stays small, so the folder shows what the log keeps.
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { etcdserverpb } from '../cluster/wire/generated/messages.js';
import { ask, requestOf } from './client.ts';
import type { Cluster } from './clusters.ts';
import { withMembers } from './probes.ts';
import { put } from './requests.ts';
import { measure, type Round, type Section, sectionOf } from './section.ts';

const putsPerCompaction = 10;

function folderMegabytes(folder: string): number {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  const sizes = names.map((name) => statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0);
  return sizes.reduce((sum, size) => sum + size, 0) / 1e6;
}

function largestMemberMegabytes({ dir }: Cluster): number {
  const data = join(dir, 'data');
  const folders = readdirSync(data, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  return Math.max(...folders.map(({ name }) => folderMegabytes(join(data, name))));
}

const rewrite = (cluster: Cluster, puts: number): Promise<Round> =>
  withMembers(cluster, async ([{ session }]) => {
    const request = put(Buffer.from('rewritten'), Buffer.alloc(1e6, 'v'));
    const peaks: Record<string, number> = {};
    for (let done = 1; done <= puts; done++) {
      const { header } = etcdserverpb.PutResponse.decode(await ask(session, request));
      if (done % putsPerCompaction !== 0) continue;
      const revision = Number(header?.revision);
      await ask(session, requestOf('KV/Compact', etcdserverpb.CompactionRequest.encode({ revision })));
      const figure = `peak folder MB, Q${Math.ceil((4 * done) / puts)}`;
      peaks[figure] = Math.max(peaks[figure] ?? 0, largestMemberMegabytes(cluster));
    }
    return peaks;
  });

export const measureRewriting = async (clusters: readonly Cluster[], megabytes: number): Promise<Section> =>
  sectionOf(await measure(clusters, 1, { [`${megabytes} puts of 1 MB`]: (cluster) => rewrite(cluster, megabytes) }));
