// Runs the same commands with and without pending edits, and compares their effects.

import { readFile, rm, writeFile } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import type { ExecutionContext } from 'ava';
import { parse, stringify } from 'yaml';
import type { EngineName, Plan } from '../../../wizard/plan/plan.js';
import { execute } from '../../support/programs.js';
import { shared } from '../../support/shared-fixture.js';
import { Cluster } from '../cluster.js';
import { set } from '../edit.js';
import { topics } from '../table.js';
import { type Case, furtherLists, type PendingRow, pendingRows, titleOf } from './cases.js';
import { mayDiffer, mayRefuse } from './exemptions.js';
import { type Observation, Observer } from './observe.js';

/** The user whom no edit concerns. */
const bystander = 'zed';

type Access = Plan['access'];

const withoutRepeats = <Entry extends { readonly name: string }>(list: readonly Entry[]): Entry[] =>
  list.filter(({ name }, at) => list.findIndex((each) => each.name === name) === at);

/** Gives all users a temporary role, which `user revoke` has to divide. */
function withTeam({ roles, users }: Access): object {
  const permissions = [
    { access: 'readwrite', prefix: '/service/' },
    { access: 'read', prefix: '/pay/' },
  ];
  return {
    roles: [...withoutRepeats(roles), { name: 'team', permissions }],
    users: [...withoutRepeats(users), { name: bystander, roles: ['writer'] }].map((user) => ({
      ...user,
      roles: [...user.roles, 'team'],
      until: { team: '2098-01-31' },
    })),
  };
}

const commandsFor = ({ name, roles }: Access['users'][number]): string[] => [
  `user add ${name} --role ${roles.join(' ')}`,
  `user revoke ${name} --read /pay/`,
  `user grant ${name} --read /granted/`,
  `role grant ${roles[0]} --read /more/${name}/`,
  `invite ${name}`,
  `user add ${name} --for patroni`,
  `user revoke ${name} ${roles[0]}`,
  `cert revoke ${name} --reason key-compromise`,
  `user remove ${name}`,
];

/**
 * Which commands run for the users whom a case edits. With `brief`, all of them run for the bystander and for one
 * edited user, and the others get only the first three: `user add`, `user revoke` and `user grant`.
 */
type Extent = 'complete' | 'brief';

function commandsForAll(users: Access['users'], extent: Extent): string[] {
  return users.flatMap((user, at) => commandsFor(user).slice(0, extent === 'brief' && at > 1 ? 3 : undefined));
}

const addsAccess = (line: string): boolean => /^(user add|user grant|role grant|invite)/.test(line);

/** The bystander, and then the users whose entry or first role is edited. */
function namedUsers(before: Access, after: Access): Access['users'] {
  const isEdited = (list: 'users' | 'roles', name: string | undefined): boolean => {
    const [old, edited] = [before, after].map((access) => access[list].find((each) => each.name === name));
    return !isDeepStrictEqual(old, edited);
  };
  const [holder] = before.users.filter(({ roles }) => isEdited('roles', roles[0]));
  return [
    ...before.users.filter(({ name }) => name === bystander),
    ...before.users.filter((user) => user.name !== bystander && (user === holder || isEdited('users', user.name))),
  ];
}

interface Step {
  readonly line: string;
  readonly code: number | null;
  readonly stderr: string;
  readonly after: Observation;
}

const differingSubjects = (one: Observation, other: Observation): string[] =>
  [...new Set([...one.keys(), ...other.keys()])].filter((subject) => one.get(subject) !== other.get(subject));

function linesOnlyIn(one: string | undefined, other = ''): string {
  const others = other.split('\n');
  return JSON.stringify(one?.split('\n').filter((line) => !others.includes(line)));
}

/** Names each difference once, with the command that caused it. */
function compareSteps(pending: Case, steps: readonly Step[], expected: readonly Step[]): string[] {
  const reported = new Set<string>();
  return steps.flatMap(({ line, code, stderr, after }, at) => {
    const without = expected[at] as Step;
    const problems = code === without.code ? [] : [`exits with ${code} instead of ${without.code}: ${stderr}`];
    for (const subject of differingSubjects(after, without.after)) {
      const [found, wanted] = [after.get(subject), without.after.get(subject)];
      const difference = `${subject} has ${linesOnlyIn(found, wanted)} instead of ${linesOnlyIn(wanted, found)}`;
      if (reported.has(subject) || mayDiffer(pending, difference)) continue;
      reported.add(subject);
      problems.push(difference);
    }
    return problems.map((problem) => `${line}: ${problem}`);
  });
}

/** A cluster that returns to its first state for each sequence of commands. */
class Comparison {
  readonly #cluster: Cluster;
  readonly #plan: Plan;
  readonly #expected = new Map<string, readonly Step[]>();

  constructor(cluster: Cluster, plan: Plan) {
    this.#cluster = cluster;
    this.#plan = plan;
  }

  async findProblems(pending: Case, isRunning: boolean, extent: Extent): Promise<string[]> {
    const lines = [
      'user add newcomer --role team --password',
      'invite guest --role team',
      `snapshot save ${this.#cluster.dir}/saved.db`,
      ...commandsForAll(namedUsers(this.#plan.access, (pending.plan as Plan).access), extent),
    ];
    const steps = await this.#run(lines, isRunning, pending);
    const accepted = steps.map(({ line }) => line);
    const key = JSON.stringify([isRunning, accepted]);
    const expected = this.#expected.get(key) ?? (await this.#run(accepted, isRunning));
    this.#expected.set(key, expected);
    const failed = expected.filter(({ code }) => isRunning && code !== 0);
    return [
      ...failed.map(({ line, stderr }) => `${line}: fails without an edit: ${stderr}`),
      ...compareSteps(pending, steps, expected),
    ];
  }

  /** Leaves out the commands that are rightly refused. */
  async #run(lines: readonly string[], isRunning: boolean, pending?: Case): Promise<readonly Step[]> {
    const cluster = this.#cluster;
    await rm(cluster.dir, { recursive: true });
    await execute('cp', ['-a', cluster.file('first'), cluster.dir]);
    if (isRunning) await cluster.quorate(['up', '--detach']);
    if (pending !== undefined) await writePlan(cluster, pending.plan);
    const observer = new Observer(cluster, isRunning);
    const first = await observer.observe();
    const steps: Step[] = [];
    for (const line of lines) {
      const { code, stderr } = await cluster.attempt(...line.split(' '), '--yes');
      const after = await observer.observe();
      const isRefused = code !== 0 && isDeepStrictEqual(after, steps.at(-1)?.after ?? first);
      if (!(pending && isRefused && mayRefuse(pending, addsAccess(line), stderr)))
        steps.push({ line, code, stderr, after });
    }
    await cluster.quorate(['down']);
    return steps;
  }
}

const writePlan = (cluster: Cluster, plan: object): Promise<void> =>
  writeFile(cluster.planFile, stringify(plan, { aliasDuplicateObjects: false }));

/**
 * The first two begin with the entries of all topics. `plain` has one member, and lacks the portal and the intermediate
 * CA, which its edits add.
 */
type Beginning = 'one member' | 'three members' | 'plain';

const editsMembers = ({ edits }: PendingRow): boolean => edits.some(({ path }) => path.startsWith('members'));

export const rowsFor: Readonly<Record<Beginning, readonly PendingRow[]>> = {
  'one member': pendingRows.filter((row) => !editsMembers(row)),
  'three members': pendingRows.filter(editsMembers),
  plain: [
    { edits: [set('pki.authority', 'intermediate')], earlier: [] },
    // The first invitation creates the portal as the plan has it, so this one has the defaults.
    { edits: [set('portal', { host: 'localhost', graceDays: 30 })], earlier: [] },
  ],
};

async function createCluster(t: ExecutionContext, engine: EngineName, beginning: Beginning) {
  const cluster = await Cluster.create(t, 'local', engine, 1);
  for (const topic of beginning !== 'plain' ? topics.filter(({ only }) => only !== 'servers') : []) {
    await topic.prepare?.(cluster);
    await cluster.edit(topic.initial);
  }
  if (beginning !== 'plain') await cluster.edit(furtherLists);
  const merged: Plan = parse(await readFile(cluster.planFile, 'utf8'));
  const members = merged.members.slice(0, beginning === 'three members' ? 3 : 1);
  const plan = { ...merged, members, access: withTeam(merged.access) } as Plan;
  await writePlan(cluster, plan);
  await cluster.expectPlannedMembers();
  for (const args of [['apply', '--yes'], ['up', '--detach'], ['down']]) await cluster.quorate(args);
  await execute('cp', ['-a', cluster.dir, cluster.file('first')]);
  return { cluster, plan };
}

export const clusterStates = ['running', 'stopped'] as const;
type ClusterState = (typeof clusterStates)[number];

/** Part of the titles of the edits to try one at a time, which explains the failure of a combined case. */
const singledOut = process.env.PENDING_EDITS;

function selectCases(t: ExecutionContext, cases: readonly Case[]): readonly Case[] {
  if (singledOut === undefined) return cases;
  const singles = cases
    .flatMap((each) => each.singles ?? each)
    .filter(({ edits }) => edits.some((edit) => titleOf(edit).includes(singledOut)));
  t.log(`${singles.length} single cases`);
  // A case has up to a hundred of them, which exceed the suite's limit.
  t.timeout((singles.length + 1) * 5 * 60_000);
  return singles;
}

/** Returns a function that compares some of the cases on one shared cluster, and fails with all differences. */
export function comparisonOn(engine: EngineName, beginning: Beginning, extent: Extent = 'complete') {
  const setUp = shared(async (t: ExecutionContext) => {
    const { cluster, plan } = await createCluster(t, engine, beginning);
    return { cluster, plan, comparison: new Comparison(cluster, plan) };
  });
  return async (
    t: ExecutionContext,
    casesOf: (plan: object, cluster: Cluster) => readonly Case[],
    states: readonly ClusterState[] = clusterStates,
  ): Promise<void> => {
    const { cluster, plan, comparison } = await setUp(t);
    const failures: string[] = [];
    for (const pending of selectCases(t, casesOf(plan, cluster)))
      for (const state of states) {
        const problems = await comparison.findProblems(pending, state === 'running', extent);
        const title = `${state}, with ${pending.edits.map(titleOf).join(', ')}`;
        if (problems.length > 0) failures.push(title, ...problems);
      }
    if (failures.length > 0) t.log('test/edits/README.md says how to try these edits one at a time');
    t.is(failures.length, 0, failures.join('\n'));
  };
}
