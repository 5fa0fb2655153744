// Runs the same commands with and without pending edits, and compares their effects.

import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { ExecutionContext } from 'ava';
import { parse, stringify } from 'yaml';
import { entriesByName } from '../../../wizard/plan/differences.ts';
import type { EngineName } from '../../../wizard/plan/plan.ts';
import { callOf } from '../../../wizard/ui/cli/command.ts';
import { commandOf } from '../../commands/columns.ts';
import { environmentFor, useInvitation } from '../../commands/fixture.ts';
import { runDoctor } from '../../support/final-checks/doctor.ts';
import { allowDoctorErrors } from '../../support/final-checks/index.ts';
import { execute } from '../../support/programs.ts';
import { type Ended, runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { shared } from '../../support/shared-fixture.ts';
import { vouchForCopy } from '../../support/workspace.ts';
import { Cluster } from '../cluster.ts';
import { type Step, steps } from './commands.ts';
import { describeDifferences, type Observation, Observer } from './observe.ts';
import { initial, type PendingPlan } from './plans.ts';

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
    await vouchForCopy(cluster.dir);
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
    if (line === 'JOIN') await useInvitation(dir, JSON.parse(this.#printed).invitations[0]);
    else if (words[0] === 'LOSE') for (const path of words.slice(1)) await rm(join(dir, path));
    else if (words[0] === 'doctor') return runDoctor((args) => runHere([...args, '--dir', dir]), '--fix', '--yes');
    // With --yes, `up` applies the plan.
    else return runHere([...words, ...(words[0] === 'up' ? [] : ['--yes']), '--dir', dir], 0, environmentFor(line));
    return { code: 0, stdout: '', stderr: '' };
  }
}

/** The cluster before the steps and after each, without a pending edit. */
interface Baseline {
  readonly cluster: Cluster;
  readonly expected: readonly Observation[];
  readonly problems: readonly string[];
}

const checkExit = ({ line, code: wanted = 0 }: Step, { code, stdout, stderr }: Ended): string[] =>
  code === wanted ? [] : [`${line} exits with ${code} instead of ${wanted}:\n${stdout}${stderr}`];

async function prepare(t: ExecutionContext, engine: EngineName): Promise<Baseline> {
  // The steps revoke a kit, and finish a rotation without renewing it or the certificate for metrics.
  allowDoctorErrors(t, 'revoked', 'chain-incomplete');
  const cluster = await Cluster.create(t, 'local', engine);
  await cluster.edit(initial);
  await cluster.expectPlannedMembers();
  await cluster.start(['up', '--detach', '--yes']);
  await cluster.quorate(['down']);
  await execute('cp', ['-a', cluster.dir, cluster.file('first')]);
  const sequence = await Sequence.begin(cluster);
  const expected = [await sequence.observer.observe()];
  const problems: string[] = [];
  for (const step of steps) {
    problems.push(...checkExit(step, await sequence.run(step, noEdits)).map((text) => `without edits, ${text}`));
    expected.push(await sequence.observer.observe());
  }
  return { cluster, expected, problems };
}

/** Whether the plan file still has the pending edits, beside the command's own. */
async function keepsEdits(cluster: Cluster, pending: PendingPlan, step: Step, written: string): Promise<boolean> {
  const text = await readFile(cluster.planFile, 'utf8');
  if (pending.refusal !== undefined) return text === written;
  return isDeepStrictEqual(withoutOrder(text), withoutOrder(await editedText(cluster, pending, step)));
}

/** Names each difference once, with the command that caused it. */
async function findProblems({ cluster, expected }: Baseline, pending: PendingPlan): Promise<string[]> {
  const sequence = await Sequence.begin(cluster);
  const problems: string[] = [];
  const reported = new Set<string>();
  const compare = async (title: string, wanted: Observation | undefined): Promise<void> => {
    for (const [subject, difference] of describeDifferences(await sequence.observer.observe(), wanted)) {
      if (!reported.has(subject)) problems.push(`${title}: ${subject} ${difference}`);
      reported.add(subject);
    }
  };
  await compare('at first', expected[0]);
  for (const [at, step] of steps.entries()) {
    const [before, after] = [expected[at], expected[at + 1]];
    let ended = await sequence.run(step, pending);
    if (!(await keepsEdits(cluster, pending, step, ended.written))) problems.push(`${step.line} spoils the plan file`);
    const editsPlan = before?.get('applied.yaml') !== after?.get('applied.yaml');
    const command = commandOf(step);
    if (pending.refusal !== undefined && editsPlan && !(command && callOf(command, {}).isUrgent)) {
      if (ended.code !== 1 || !pending.refusal.test(ended.stderr))
        problems.push(`${step.line} is not refused for the plan: ${ended.stderr}`);
      await compare(`the refusal of ${step.line}`, before);
      ended = await sequence.run(step, noEdits);
    }
    const leavesWithdrawal = step.line.startsWith('up ') && /that the plan withdraws still works/.test(ended.stderr);
    problems.push(...checkExit(leavesWithdrawal ? { ...step, code: 2 } : step, ended));
    await compare(step.line, after);
  }
  return problems;
}

export function testPendingPlans(engine: EngineName, plans: readonly PendingPlan[]): void {
  const { serial: test } = requires('etcd');
  const baselineOf = shared((t) => prepare(t, engine));
  for (const pending of plans)
    test(`${engine}: with ${pending.title}, each command does what it does without the edits`, async (t) => {
      const baseline = await baselineOf(t);
      const { cluster } = baseline;
      t.teardown(async () => writeFile(cluster.planFile, await editedText(cluster, noEdits, { line: '' })));
      const problems = [...baseline.problems, ...(await findProblems(baseline, pending))];
      t.is(problems.length, 0, problems.join('\n'));
    });
}
