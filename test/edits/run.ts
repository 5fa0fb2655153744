// Runs the rows of a topic, and checks what their outcomes promise.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import type { ExecutionContext } from 'ava';
import { parse, stringify } from 'yaml';
import { openCluster } from '../../wizard/library/open.ts';
import { applyFieldEdits, parseAssignment } from '../../wizard/plan/field-edits.ts';
import type { EngineName } from '../../wizard/plan/plan.ts';
import type { Requirement } from '../support/required-tools.ts';
import { assignmentsBetween } from './assignments.ts';
import { Cluster } from './cluster.ts';
import { checkOneCluster, oldKit, processIds, request } from './observe.ts';
import { previewEdits, setOptions } from './preview.ts';
import type { AcceptedRow, Refused, Round, Row, Topic } from './row.ts';
import type { SiteKind } from './site.ts';
import { portalRecords, watchForChanges } from './unchanged.ts';

/** Also starts or installs a cluster that does not run. */
export const applyLive = ['apply', '--live', '--yes'];
const apply = ['apply', '--yes'];

const titleOf = ({ edits }: Row): string => edits.map(({ change, path }) => `${change} ${path}`).join(', ');

export async function startCluster(cluster: Cluster): Promise<void> {
  await cluster.start(applyLive);
  await cluster.expectPlannedMembers();
  await cluster.handOutKits();
  await request(cluster, oldKit(cluster, 'app'), 'put /app/first kept');
}

/** `plan` finds no difference, and another `apply` changes nothing. */
export async function checkConverged(cluster: Cluster): Promise<void> {
  const checkUnchanged = await watchForChanges(cluster, portalRecords);
  await cluster.quorate(['plan']);
  assert.deepEqual(JSON.parse((await cluster.quorate([...apply, '--json'])).stdout).changes, []);
  await checkUnchanged();
}

async function checkRefusal(cluster: Cluster, { edits, says }: Refused): Promise<void> {
  const plan = await readFile(cluster.planFile);
  await cluster.edit(edits);
  try {
    const checkUnchanged = await watchForChanges(cluster);
    const { code, stdout, stderr } = await cluster.attempt('plan');
    assert.match(stdout + stderr, says);
    assert.equal(code, 1);
    assert.match((await cluster.quorate(apply, 1)).stderr, says);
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
  const earlierPlan = await readFile(cluster.planFile, 'utf8');
  await cluster.edit(rows.flatMap(({ edits }) => edits));
  // The ID keeps the plan from being refused as the copy of an earlier one.
  await appendFile(cluster.planFile, `\n\n#   a comment, which any rewriting would move or lose: ${randomUUID()}`);
  const editedPlan = await readFile(cluster.planFile, 'utf8');

  const preview = await previewEdits(cluster);
  await verify(`plan after ${title}`, () => {
    const printed = preview.output.stdout + preview.output.stderr;
    assert.equal(preview.output.code, 2, printed);
    for (const { warns } of rows) if (warns !== undefined) assert.match(printed, warns);
  });
  await verify(`before confirming ${title}`, () => preview.checkUnconfirmed(earlierPlan));

  const { stdout, stderr } = await cluster.quorate(apply, isLeftToUser ? 2 : 0);
  await verify(`the plan file after ${title}`, async () =>
    assert.equal(await readFile(cluster.planFile, 'utf8'), editedPlan),
  );
  if (isLeftToUser) await cluster.quorate(['plan'], 2);
  else await cluster.expectPlannedMembers();
  await verify(title, () => checkRestarts(cluster, rows, before));
  await verify(`the preview of ${title}`, preview.checkApplied);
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
  if (rows.length === 0 || (round.only ?? cluster.site.kind) !== cluster.site.kind) return;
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

/** The texts of the plan before and after a round. */
interface PlanTexts {
  readonly before: string;
  readonly after: string;
}

/** Undoes a round with `apply --set`. Its outcome is not in the table, so it only has to match its preview. */
async function undoRound(cluster: Cluster, { before, after }: PlanTexts): Promise<void> {
  const present = await readFile(cluster.planFile, 'utf8');
  const edits = assignmentsBetween(parse(after), parse(before)).map(parseAssignment);
  if (edits.length === 0) return;
  const undone = `${stringify(applyFieldEdits(parse(present), edits))}# undone on purpose\n`;
  await writeFile(cluster.planFile, undone);
  const preview = await previewEdits(cluster);
  const isRefused = preview.output.code === 1;
  if (!isRefused) await preview.checkUnconfirmed(present);
  await writeFile(cluster.planFile, present);
  const checkUnchanged = await watchForChanges(cluster);
  const { code, stdout, stderr } = await cluster.attempt('apply', '--yes', ...setOptions(present, undone));
  assert.equal(code === 1, isRefused, `${preview.output.stdout}${preview.output.stderr}${stdout}${stderr}`);
  if (isRefused) return checkUnchanged();
  await cluster.expectPlannedMembers();
  await preview.checkApplied();
  // `apply` never replaces a key.
  if (/--new-key\b/.test(stdout + stderr)) await cluster.followHints(stdout + stderr, 'cert renew');
}

async function runTopic(t: ExecutionContext, cluster: Cluster, topic: Topic, undoes: boolean): Promise<void> {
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
  const texts: PlanTexts[] = [];
  for (const round of topic.rounds) {
    const before = await readFile(cluster.planFile, 'utf8');
    await runRound(cluster, round, verify);
    texts.unshift({ before, after: await readFile(cluster.planFile, 'utf8') });
  }
  if (undoes)
    for (const [at, each] of texts.entries())
      await verify(`undoing round ${texts.length - at}`, () => undoRound(cluster, each));
  t.is(failures, 0);
}

export function testTopic(
  tools: Requirement,
  kind: SiteKind,
  engine: EngineName,
  topic: Topic,
  { undoes = false } = {},
): void {
  if ((topic.only ?? kind) !== kind) return;
  tools.serial(`${engine}: edits of ${topic.title} have their outcomes`, async (t) => {
    await runTopic(t, await Cluster.create(t, kind, engine, topic.spareHosts), topic, undoes);
  });
}
