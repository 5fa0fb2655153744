import type { Round, Row, Topic } from '../edits/row.ts';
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

// Each topic has the other engine in edits/local.long.test.ts.
for (const [row, topic] of topics.entries()) {
  const rounds = roundsForServers(topic);
  if (rounds.length > 0) testTopic(tools, 'servers', engineOfRow(row + 1), { ...topic, rounds });
}
