// Runs the rows of a topic, and checks what their outcomes promise.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import type { ExecutionContext } from 'ava';
import { openCluster } from '../../wizard/library/open.js';
import type { EngineName } from '../../wizard/plan/plan.js';
import { digests, readTree } from '../lifecycle/processes.js';
import type { Requirement } from '../support/required-tools.js';
import { Cluster } from './cluster.js';
import { checkOneCluster, oldKit, processIds, request } from './observe.js';
import type { AcceptedRow, Refused, Round, Row, Topic } from './row.js';
import type { SiteKind } from './site.js';

export const applyLive = ['apply', '--live', '--yes'];
const planLive = ['plan', '--live'];

/** Members and the portal write these while no command runs. */
const volatilePaths = /\/(data|run|portal-state)$|-lock$/;

const titleOf = ({ edits }: Row): string => edits.map(({ change, path }) => `${change} ${path}`).join(', ');

/** @returns a check that no file in DIR has changed, and no member has restarted */
async function watchForChanges(cluster: Cluster, ignored?: RegExp): Promise<() => Promise<void>> {
  const read = async () =>
    new Map([...digests(await readTree(cluster.dir, volatilePaths)), ...(await processIds(cluster))]);
  const before = await read();
  return async () => {
    const after = await read();
    const names = new Set([...before.keys(), ...after.keys()]);
    const changed = [...names].filter((name) => before.get(name) !== after.get(name) && !ignored?.test(name));
    assert(changed.length === 0, `nothing should change, but these did: ${changed.join(', ')}`);
  };
}

export async function startCluster(cluster: Cluster): Promise<void> {
  await cluster.quorate(applyLive);
  await cluster.expectPlannedMembers();
  await cluster.handOutKits();
  await request(cluster, oldKit(cluster, 'app'), 'put /app/first kept');
}

/** `plan` finds no difference, and another `apply` changes nothing. */
export async function checkConverged(cluster: Cluster): Promise<void> {
  // It still records what the portal has issued meanwhile.
  const checkUnchanged = await watchForChanges(cluster, /(ledger\.mdb|history\.jsonl)$/);
  await cluster.quorate(planLive);
  assert.deepEqual(JSON.parse((await cluster.quorate([...applyLive, '--json'])).stdout).changes, []);
  await checkUnchanged();
}

async function checkRefusal(cluster: Cluster, { edits, says }: Refused): Promise<void> {
  const plan = await readFile(cluster.planFile);
  await cluster.edit(edits);
  try {
    const checkUnchanged = await watchForChanges(cluster);
    const { code, stdout, stderr } = await cluster.attempt(...planLive);
    assert.match(stdout + stderr, says);
    assert.notEqual(code, 0);
    assert.match((await cluster.quorate(applyLive, 1)).stderr, says);
    // Only the library shows error codes, and this process does not reach servers.
    if (cluster.site.kind === 'local')
      await assert.rejects(async () => (await openCluster({ dir: cluster.dir })).apply(), { code: 'plan-refused' });
    await checkUnchanged();
  } finally {
    await writeFile(cluster.planFile, plan);
  }
}

async function checkRestarts(cluster: Cluster, rows: readonly Row[], before: ReadonlyMap<string, string>) {
  const after = await processIds(cluster);
  const names = [...before.keys()];
  const expected = names.filter((name) =>
    rows.some((row) => row.outcome === 'after a restart' && (row.restarts === 'all' || row.restarts.includes(name))),
  );
  const restarted = names.filter((name) => before.get(name) !== after.get(name));
  assert.deepEqual({ restarted }, { restarted: expected });
}

/** Records a failure and continues, so that one run shows all rows that fail. */
type Verify = (title: string, check: () => unknown) => Promise<void>;

async function applyRows(cluster: Cluster, rows: readonly AcceptedRow[], { followUp }: Round, verify: Verify) {
  const title = rows.map(titleOf).join('; ');
  const isLeftToUser = rows.some(({ outcome }) => outcome === 'left to the user');
  const locksOutKits = rows.some((row) => row.locksOutKits);
  const before = await processIds(cluster);
  await cluster.edit(rows.flatMap(({ edits }) => edits));

  const checkUnchanged = await watchForChanges(cluster);
  const preview = await cluster.attempt(...planLive);
  await verify(`plan --live after ${title}`, async () => {
    const printed = preview.stdout + preview.stderr;
    const isReadOnUse = rows.every((row) => row.outcome === 'in effect' && row.isReadOnUse);
    assert.equal(preview.code, isReadOnUse ? 0 : 2, printed);
    for (const { warns } of rows) if (warns !== undefined) assert.match(printed, warns);
    await checkUnchanged();
  });

  const { stdout, stderr } = await cluster.quorate(applyLive, isLeftToUser ? 2 : 0);
  if (isLeftToUser) await cluster.quorate(planLive, 2);
  else await cluster.expectPlannedMembers();
  await verify(title, () => checkRestarts(cluster, rows, before));
  await followUp?.(cluster, stdout + stderr);
  if (locksOutKits) await cluster.handOutKits();

  for (const row of rows)
    await verify(titleOf(row), async () => {
      if (row.says !== undefined) assert.match(stdout + stderr, row.says);
      await row.check?.(cluster);
      await row.keeps?.(cluster);
    });
  await verify(`after ${title}`, () => checkConverged(cluster));
}

async function runRound(cluster: Cluster, round: Round, verify: Verify): Promise<void> {
  const rows = round.rows.filter(({ only }) => [undefined, cluster.site.kind, cluster.engine].includes(only));
  if (rows.length === 0) return;
  for (const row of rows)
    await verify(titleOf(row), async () => {
      if (row.outcome === 'refused') await checkRefusal(cluster, row);
      else if (row.check !== undefined)
        await assert.rejects(async () => row.check?.(cluster), 'its check passes before the edit');
    });
  const accepted = rows.filter((row) => row.outcome !== 'refused');
  if (accepted.length > 0) await applyRows(cluster, accepted, round, verify);
  await checkOneCluster(cluster);
}

async function runTopic(t: ExecutionContext, cluster: Cluster, topic: Topic): Promise<void> {
  let failures = 0;
  const verify: Verify = async (title, check) => {
    try {
      await check();
    } catch (error) {
      failures += 1;
      t.log(`${title}: ${error}`);
    }
  };
  await topic.prepare?.(cluster);
  await cluster.edit(topic.initial);
  await startCluster(cluster);
  await topic.afterStart?.(cluster);
  for (const round of topic.rounds) await runRound(cluster, round, verify);
  t.is(failures, 0);
}

export function testTopic(tools: Requirement, kind: SiteKind, engine: EngineName, topic: Topic): void {
  if ((topic.only ?? kind) !== kind) return;
  tools.serial(`${engine}: edits of ${topic.title} have their outcomes`, async (t) => {
    await runTopic(t, await Cluster.create(t, kind, engine, topic.spareHosts), topic);
  });
}
