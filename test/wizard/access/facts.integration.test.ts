// What the simulation does not cover: a log with gaps, and how DIR's facts are read.

import { mkdirSync, readFileSync } from 'node:fs';
import test from 'ava';
import { byName } from '../../../wizard/access/desired/facts.ts';
import { resolveUser } from '../../../wizard/access/desired/user.ts';
import { openDirSite } from '../../../wizard/access/dir-site.ts';
import type { AccessEvent } from '../../../wizard/access/history/events.ts';
import { summarizeHistory } from '../../../wizard/access/history/log.ts';
import { journalFolderIn } from '../../../wizard/access/records/journal.ts';
import { parsePlanText } from '../../../wizard/plan/parse.ts';
import { plannedCluster, rootClient } from '../../support/local-cluster.ts';
import { freePort } from '../../support/ports.ts';
import { testWorkspace } from '../../support/workspace.ts';

test("a reused name does not inherit the former user's roles, even if the log lacks the removal", (t) => {
  const approval = (role: string, at: string): AccessEvent[] =>
    (['approved', 'granted'] as const).map((kind) => ({
      id: `${kind} ${role}`,
      at,
      kind,
      user: 'ann',
      role,
      source: 'request',
      by: 'root',
    }));
  const facts = {
    plan: undefined,
    log: summarizeHistory([
      ...approval('root', '2026-01-01T00:00:00.000Z'),
      ...approval('reader', '2026-03-01T00:00:00.000Z'),
    ]),
    removals: byName([{ name: 'ann', at: '2026-02-01T00:00:00.000Z' }]),
    records: new Map(),
    store: { users: new Map(), roles: new Map() },
    now: new Date('2026-04-01'),
  };
  const { grants } = resolveUser(facts, 'ann', () => true);
  t.deepEqual(
    grants.map(({ role }) => role),
    ['reader'],
  );
});

test("while the portal is stopped, the log is current only if DIR has the portal's journal", async (t) => {
  const cluster = await plannedCluster(t);
  const { dir } = cluster;
  const port = await freePort();
  cluster.writePlan((text) => `${text}portal: { host: localhost, port: ${port} }\n`);
  t.like(await cluster.run(['apply']), { code: 0 });
  t.like(await cluster.run(['up', '--detach']), { code: 0 });
  const { plan } = parsePlanText(readFileSync(cluster.at('quorate.yaml'), 'utf8'), 'quorate.yaml');
  const site = await openDirSite(rootClient(t, cluster), testWorkspace(dir, plan), { copies: 'all' });
  t.like(await site.read(), { isLogCurrent: false });
  mkdirSync(journalFolderIn(dir), { recursive: true });
  t.like(await site.read(), { isLogCurrent: true });
});
