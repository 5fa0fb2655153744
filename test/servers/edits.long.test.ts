import { set } from '../edits/edit.ts';
import type { Round, Row, Topic } from '../edits/row.ts';
import { clusterTopic } from '../edits/rows/cluster.ts';
import { etcdPathTopic } from '../edits/rows/etcd-path.ts';
import { hostsTopic } from '../edits/rows/hosts.ts';
import { upkeepTopic } from '../edits/rows/upkeep.ts';
import { testTopic } from '../edits/run.ts';
import { topics } from '../edits/table.ts';
import { engineOfRow } from '../support/engines.ts';
import { onServersWith } from './servers.ts';

const tools = onServersWith('etcdctl', 'curl', 'openssl', 'ss');

const needsServers = ({ only }: Row): boolean => only === 'servers';

/**
 * Leaves out what edits/local.long.test.ts proves: the other refusals, and the rounds after the last one that needs
 * servers. Earlier rounds stay, because later ones build on their edits.
 */
function roundsForServers({ only, rounds }: Topic): readonly Round[] {
  if (only === 'servers') return rounds;
  return rounds
    .slice(0, rounds.findLastIndex(({ rows }) => rows.some(needsServers)) + 1)
    .map((round) => ({ ...round, rows: round.rows.filter((row) => row.outcome !== 'refused' || needsServers(row)) }));
}

/** Each value continues on the cluster of its key, whose edits do not affect it. It has no `afterStart`. */
const sequels = new Map([
  [clusterTopic, hostsTopic],
  [etcdPathTopic, upkeepTopic],
]);

function forServers(topic: Topic): Topic {
  const rounds = roundsForServers(topic);
  // No row for servers is about keys, and these are the cheapest.
  const initial = [set('pki.keyType', 'ecdsa-p256'), ...topic.initial];
  const sequel = sequels.get(topic);
  if (sequel === undefined) return { ...topic, initial, rounds };
  return {
    ...topic,
    title: `${topic.title}, and of ${sequel.title}`,
    spareHosts: Math.max(topic.spareHosts ?? 0, sequel.spareHosts ?? 0),
    async prepare(cluster) {
      await topic.prepare?.(cluster);
      await sequel.prepare?.(cluster);
    },
    initial: [...initial, ...sequel.initial],
    rounds: [...rounds, ...roundsForServers(sequel)],
  };
}

// Each topic has the other engine in edits/local.long.test.ts.
for (const [row, topic] of topics.entries()) {
  const combined = forServers(topic);
  if (combined.rounds.length > 0 && !sequels.values().some((sequel) => sequel === topic))
    testTopic(tools, 'servers', engineOfRow(row + 1), combined);
}
