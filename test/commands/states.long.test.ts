// Runs every command in the states in which a cluster can't do everything. See README.md.

import test, { type ExecutionContext } from 'ava';
import { onServersWith } from '../servers/servers.ts';
import { runDoctor } from '../support/final-checks/doctor.ts';
import { endsBroken } from '../support/final-checks/index.ts';
import type { Ended } from '../support/quorate.ts';
import { commandOf } from './columns.ts';
import { type Column, describeOutcome, readColumn, writeColumn } from './outcomes.ts';
import { accessRows, clusterRows, hostRows, type Row } from './rows.ts';
import { adoptedCluster, clusterWithHostDown, ownCluster, type State } from './states.ts';

const reports = [
  ...['plan', 'plan --live', 'plan --offline', 'status', 'doctor', 'compact', 'defrag', 'cert list', 'user list'],
  ...['user show bob', 'role list', 'device list', 'member list', 'snapshot list', 'kv get /app/a', 'kv put /app/a 1'],
  ...['plan', 'export', 'explain bob /bob/', 'denied', 'requests', 'history', 'matrix'].map((word) => `access ${word}`),
].map((line) => ({ line }));

const needsInput = ({ line, given = [] }: Row): boolean => line.includes('-stdin') || given.includes('JOIN');
const rows: readonly Row[] = [...reports, ...accessRows, ...clusterRows].filter((row) => !needsInput(row));

/** These exit with 1 when they report a problem. */
const reportsProblems = /^(status|doctor|plan)\b/;

/** Commands that stay in the foreground, need arguments, or log in to a host that the test has not set up. */
const isUnsuitable = /^(up|portal|device revoke|user grant|user revoke|deploy)$|[A-Z]{3}/;

/** Returns the first command of the last hint, without the program's name and `--dir`. */
const suggestionOf = ({ stderr }: Ended): string | undefined =>
  [...stderr.matchAll(/^hint: .*?quorate (.+?) --dir /gm)].at(-1)?.[1];

function findProblem(line: string, { code, stderr }: Ended): string | undefined {
  if (/this is a bug|\n +at /.test(stderr)) return 'it has crashed';
  return code === 1 && !reportsProblems.test(line) && !/^hint: /m.test(stderr) ? 'it has no hint' : undefined;
}

/** The table does not depend on whether the etcd in PATH is flawed, which `doctor` reports as an error. */
async function exitCodeOf(state: State, line: string, { code }: Ended): Promise<Ended['code']> {
  const [name, ...options] = line.split(' ');
  if (name !== 'doctor' || code !== 1) return code;
  return (await runDoctor((words) => state.run(words.join(' ')), ...options)).code;
}

function checkColumn(t: ExecutionContext, stage: string, outcomes: Column): void {
  if (process.env.QUORATE_UPDATE === '1') writeColumn(stage, outcomes);
  t.deepEqual(outcomes, readColumn(stage));
}

async function checkCommands(t: ExecutionContext, stage: string, state: State): Promise<void> {
  const outcomes = new Map<string, string>();
  const problems: string[] = [];
  const followed = new Set<string>();
  let suggestions = 0;
  for (const { line, given = [] } of rows) {
    await state.reset();
    for (const each of given) await state.run(each);
    const before = await state.observe();
    const result = await state.run(line);
    const after = await state.observe();
    outcomes.set(line, describeOutcome(await exitCodeOf(state, line, result), before, after));
    const problem = findProblem(line, result);
    if (problem !== undefined) problems.push(`${line}: ${problem}: ${result.stderr}`);
    const suggested = result.code === 0 ? undefined : suggestionOf(result);
    if (suggested !== undefined) suggestions += 1;
    if (suggested === undefined || followed.has(suggested) || isUnsuitable.test(suggested)) continue;
    followed.add(suggested);
    const { code, stderr } = await state.run(suggested);
    const isTooEarly =
      /^hint: .*once the members run/m.test(result.stderr) && /the cluster does not respond/.test(stderr);
    // For members that the user installs, the job of `recover` is to name the steps.
    const namesSteps = suggested === 'recover' && /Quorate has not started them.*\nhint: on its host/.test(stderr);
    if (code !== 0 && !isTooEarly && !namesSteps && /^error: /m.test(stderr) && !reportsProblems.test(suggested))
      problems.push(`${line} suggests ${suggested}: ${stderr}`);
  }
  checkColumn(t, stage, outcomes);
  t.not(suggestions, 0);
  t.is(problems.join('\n'), '');
}

/** By the heading of their column in outcomes.txt. */
const stages: Readonly<Record<string, (t: ExecutionContext) => Promise<State>>> = {
  unwritten: (t) => ownCluster(t, { lines: [] }),
  written: (t) => ownCluster(t, { lines: ['doctor --fix'] }),
  'for hosts': (t) => ownCluster(t, { lines: ['apply'], isForHosts: true }),
  packaged: (t) => ownCluster(t, { lines: ['apply', 'deploy --script FILES/installers'], isForHosts: true }),
  unreachable: (t) => ownCluster(t, { lines: ['apply'], isForHosts: true, wasSeen: true }),
  stopped: (t) => ownCluster(t, { lines: ['apply', 'down'] }),
  adopted: (t) => adoptedCluster(t, { auth: 'certificate' }),
  'no CA key': (t) => adoptedCluster(t, { auth: 'password', key: 'missing' }),
};

for (const [stage, create] of Object.entries(stages))
  test.serial(
    `each command has its exit code and effect, and a failure suggests one that works: ${stage}`,
    async (t) => {
      endsBroken(t, 'the last command may have been refused halfway');
      await checkCommands(t, stage, await create(t));
    },
  );

onServersWith('etcd').serial('each command has its exit code and effect while a host is down', async (t) => {
  endsBroken(t, 'a host stays down');
  // Each attempt to reach that host takes seconds, so one row per command has to do.
  const all = [...rows, ...hostRows];
  const firsts = all.filter((row) => all.find((other) => commandOf(other) === commandOf(row)) === row);
  const state = await clusterWithHostDown(t);
  const outcomes = new Map<string, string>();
  const problems: string[] = [];
  for (const { line } of firsts) {
    const before = await state.observe();
    const result = await state.run(line);
    outcomes.set(line, describeOutcome(result.code, before, await state.observe()));
    const problem = findProblem(line, result);
    if (problem !== undefined) problems.push(`${line}: ${problem}: ${result.stderr}`);
  }
  checkColumn(t, 'host down', outcomes);
  t.is(problems.join('\n'), '');
});
