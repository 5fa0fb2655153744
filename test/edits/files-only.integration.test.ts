// Needs its own process: the table has a top-level await.

import { readFile, writeFile } from 'node:fs/promises';
import test from 'ava';
import { engineOfRow } from '../support/engines.ts';
import { Cluster } from './cluster.ts';
import { type Edit, remove, set } from './edit.ts';
import { dryRun, dryRunsOnHosts } from './preview.ts';
import { accessTopic } from './rows/access.ts';
import { certificatesTopic } from './rows/certificates.ts';
import { clusterTopic } from './rows/cluster.ts';
import { membersTopic } from './rows/members.ts';

/** Only a single member may have its host on this machine. */
const oneHost = [
  remove('members', 'm2'),
  remove('members', 'm3'),
  set('cluster.run', 'systemd'),
  set('cluster.filesOnly', true),
];

const fitsOneHost = ({ path }: Edit): boolean => !/^members(?!\[m1\])/.test(path);

/** A plan can't return to an earlier revision. */
const isReversible = ({ path }: Edit): boolean => path !== 'revision';

// Without a portal or upkeep, etcd would refuse the end dates among the edits of access.
const engineOf = (at: number, topic: unknown) => (topic === accessTopic ? 'included' : engineOfRow(at));

for (const [at, topic] of [clusterTopic, membersTopic, accessTopic, certificatesTopic].entries())
  test.serial(`with files only, the dry runs preview edits of ${topic.title}, and their reverse`, async (t) => {
    const cluster = await Cluster.create(t, 'local', engineOf(at, topic));
    const checkDryRuns = async (): Promise<void> => {
      for (const words of dryRunsOnHosts(cluster)) {
        const { code, stderr } = await dryRun(cluster, words);
        t.is(code, 0, `${words.join(' ')}: ${stderr}`);
      }
    };
    await cluster.edit([...topic.initial, ...oneHost]);
    await cluster.quorate(['apply', '--yes']);
    for (const round of topic.rounds) {
      const rows = round.rows.filter(({ only, outcome }) => only === undefined && outcome !== 'refused');
      const edits = rows
        .flatMap((row) => row.edits)
        .filter(fitsOneHost)
        .filter(isReversible);
      if (edits.length === 0) continue;
      const before = await readFile(cluster.planFile);
      await cluster.edit(edits);
      const after = await readFile(cluster.planFile);
      await checkDryRuns();
      const isLeftToUser = rows.some(({ outcome }) => outcome === 'left to the user');
      const { stdout, stderr } = await cluster.quorate(['apply', '--yes'], isLeftToUser ? 2 : 0);
      if (isLeftToUser) await round.followUp?.(cluster, stdout + stderr);
      await writeFile(cluster.planFile, before);
      await checkDryRuns();
      await writeFile(cluster.planFile, after);
    }
  });
