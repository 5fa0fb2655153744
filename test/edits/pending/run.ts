// Runs the same commands with and without pending edits, and compares their effects.

import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { ExecutionContext } from 'ava';
import { parse, stringify } from 'yaml';
import { entriesByName } from '../../../wizard/plan/differences.js';
import type { EngineName } from '../../../wizard/plan/plan.js';
import { commandOf } from '../../commands/columns.js';
import { environmentFor, useInvitation } from '../../commands/fixture.js';
import { execute } from '../../support/programs.js';
import { type Ended, runHere } from '../../support/quorate.js';
import { requires } from '../../support/required-tools.js';
import { shared } from '../../support/shared-fixture.js';
import { Cluster } from '../cluster.js';
import { type Step, steps } from './commands.js';
import { describeDifferences, type Observation, Observer } from './observe.js';
import { initial, type PendingPlan, pendingPlans } from './plans.js';

const noEdits: PendingPlan = { title: 'no edits', edits: [] };

/** The applied plan with these edits. */
async function editedText(cluster: Cluster, { edits, tail = '' }: PendingPlan, { takes }: Step): Promise<string> {
  const plan = parse(await readFile(join(cluster.dir, 'applied.yaml'), 'utf8'));
  for (const edit of edits) if (!takes?.test(edit.path)) edit.perform(plan, cluster);
  return stringify(plan, { aliasDuplicateObjects: false }) + tail;
}

/** A command adds its entries after the pending ones, and `editedText` has them before those. */
const withoutOrder = (text: string): unknown =>
  JSON.parse(JSON.stringify(parse(text)), (_, value) => {
    const entries = entriesByName(value);
    return entries === undefined ? value : Object.fromEntries(entries);
  });

/** One run of all steps, from the cluster's first state. */
class Sequence {
  readonly observer: Observer;
  readonly #cluster: Cluster;
  #printed = '';

  private constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.observer = new Observer(cluster);
  }

  static async begin(cluster: Cluster): Promise<Sequence> {
    await cluster.quorate(['down']);
    await rm(cluster.dir, { recursive: true });
    await execute('cp', ['-a', cluster.file('first'), cluster.dir]);
    await cluster.quorate(['up', '--detach']);
    return new Sequence(cluster);
  }

  /** @returns the command's result, and the plan file with which it began */
  async run(step: Step, pending: PendingPlan): Promise<Ended & { readonly written: string }> {
    const written = await editedText(this.#cluster, pending, step);
    await writeFile(this.#cluster.planFile, written);
    const ended = await this.#perform(step.line);
    if (ended.code === 0) this.#printed = ended.stdout;
    return { ...ended, written };
  }

  async #perform(line: string): Promise<Ended> {
    const { dir, site } = this.#cluster;
    const { host, clientPort } = site.memberFields(1) as { host: string; clientPort: number };
    const words = line.replace('OUT', join(dir, 'out')).replace('SECOND', `${host}:${clientPort}`).split(' ');
    if (line === 'JOIN') await useInvitation(dir, JSON.parse(this.#printed));
    else if (words[0] === 'LOSE') for (const path of words.slice(1)) await rm(join(dir, path));
    // With --yes, `up` applies the plan.
    else return runHere([...words, ...(words[0] === 'up' ? [] : ['--yes']), '--dir', dir], 0, environmentFor(line));
    return { code: 0, stdout: '', stderr: '' };
  }
}

/** Creates the cluster, and observes it before the steps and after each, without a pending edit. */
async function prepare(t: ExecutionContext, engine: EngineName) {
  const cluster = await Cluster.create(t, 'local', engine);
  await cluster.edit(initial);
  await cluster.expectPlannedMembers();
  for (const args of [['apply'], ['up', '--detach'], ['down']]) await cluster.quorate(args);
  await execute('cp', ['-a', cluster.dir, cluster.file('first')]);
  const sequence = await Sequence.begin(cluster);
  const expected = [await sequence.observer.observe()];
  for (const step of steps) {
    const { code, stdout, stderr } = await sequence.run(step, noEdits);
    if (code !== (step.code ?? 0)) throw new Error(`${step.line} exits with ${code}:\n${stdout}${stderr}`);
    expected.push(await sequence.observer.observe());
  }
  return { cluster, expected };
}

/** Checks that the plan file still has the pending edits, beside the command's own. */
async function checkPlanFile(t: ExecutionContext, cluster: Cluster, pending: PendingPlan, step: Step, written: string) {
  const text = await readFile(cluster.planFile, 'utf8');
  if (pending.refusal !== undefined) t.is(text, written, step.line);
  else t.deepEqual(withoutOrder(text), withoutOrder(await editedText(cluster, pending, step)), step.line);
}

async function compare(t: ExecutionContext, cluster: Cluster, expected: readonly Observation[], pending: PendingPlan) {
  const sequence = await Sequence.begin(cluster);
  const check = async (title: string, wanted: Observation | undefined): Promise<void> =>
    void t.deepEqual(describeDifferences(await sequence.observer.observe(), wanted), [], title);
  await check('at first', expected[0]);
  for (const [at, step] of steps.entries()) {
    const [before, after] = [expected[at], expected[at + 1]];
    let ended = await sequence.run(step, pending);
    await checkPlanFile(t, cluster, pending, step, ended.written);
    const editsPlan = !isDeepStrictEqual(before?.get('applied.yaml'), after?.get('applied.yaml'));
    if (pending.refusal !== undefined && editsPlan && !commandOf(step)?.isUrgent) {
      t.is(ended.code, 1, step.line);
      t.regex(ended.stderr, pending.refusal, step.line);
      await check(`the refusal of ${step.line}`, before);
      ended = await sequence.run(step, noEdits);
    }
    t.is(ended.code, step.code ?? 0, `${step.line}:\n${ended.stdout}${ended.stderr}`);
    await check(step.line, after);
  }
}

export function testPendingPlans(engine: EngineName): void {
  const { serial: test } = requires('etcd');
  const prepared = shared((t) => prepare(t, engine));
  for (const pending of pendingPlans)
    test(`${engine}: with ${pending.title}, each command does what it does without the edits`, async (t) => {
      const { cluster, expected } = await prepared(t);
      t.teardown(async () => writeFile(cluster.planFile, await editedText(cluster, noEdits, { line: '' })));
      await compare(t, cluster, expected, pending);
    });
}
