// The default answers of the wizard and of invite, which the table's cluster of one member does not show.
// Needs the whole machine: its members listen on the usual ports, which the wizards of other tests probe.

import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { parsePlanText } from '../../wizard/plan/parse.ts';
import { defaultPlan, localPorts, type Plan } from '../../wizard/plan/plan.ts';
import { temporaryFolder } from '../support/folders.ts';
import { checkAndStopAtEnd } from '../support/local-cluster.ts';
import { main, quorate, runHere } from '../support/quorate.ts';
import { requires } from '../support/required-tools.ts';
import { film, withoutChances } from '../support/screens.ts';
import { openPane } from '../support/tmux.ts';

const { serial: test } = requires('tmux', 'etcdctl');

const command = (dir: string): string => `env -u NO_COLOR '${process.execPath}' '${main}' --dir '${dir}'`;

/** The usual ports may be in use where the test runs. */
const withUsualPorts = (plan: Plan): Plan => ({
  ...plan,
  members: plan.members.map((member, index) => ({ ...member, ...localPorts(index) })),
});

/** A folder whose members are stopped before it goes. */
function clusterFolder(t: ExecutionContext): string {
  const dir = join(temporaryFolder(t), 'quorate');
  checkAndStopAtEnd(t, dir);
  return dir;
}

test('pressing Enter three times starts a local three-member cluster that accepts a put', async (t) => {
  const dir = clusterFolder(t);
  const pane = openPane(t, `clear; ${command(dir)}`);
  const { take, end } = film(t, pane, 'try-it-here', dir, withoutChances);
  for (const [title, question] of [
    ['where', /Where will the cluster run\?[\s\S]*⏎ select\s*$/],
    ['how many members', /How many members/],
    ['review', /app: readwrite prefix \/app\/[\s\S]*\? Start it now\?[\s\S]*⏎ select\s*$/],
  ] as const) {
    await take(title, question);
    t.false(existsSync(dir));
    pane.press('Enter');
  }
  await take('it runs', /ended with 0/);
  end();
  const { plan } = parsePlanText(readFileSync(join(dir, 'quorate.yaml'), 'utf8'), 'quorate.yaml');
  t.deepEqual<unknown, unknown>(withUsualPorts(plan), defaultPlan);
  const put = `. '${dir}/users/app/app.env' && etcdctl put /app/hello world`;
  t.is(execFileSync('sh', ['-c', put], { encoding: 'utf8' }), 'OK\n');
  t.is((await quorate(['plan', '--dir', dir])).code, 0);
});

test('doctor finds no error after the default answers of the wizard and of invite', async (t) => {
  const dir = clusterFolder(t);
  const acceptDefaults = async (words: string, questions: readonly string[]): Promise<void> => {
    const pane = openPane(t, `${command(dir)} ${words}`);
    for (const question of questions) {
      await pane.shows(new RegExp(`^\\? ${question}`, 'm'), 120_000);
      pane.press('Enter');
    }
    t.regex(await pane.shows(/ended with/, 240_000), /ended with 0/);
    const doctor = await runHere(['doctor', '--dir', dir]);
    t.not(doctor.code, 1, doctor.stdout + doctor.stderr);
  };
  await acceptDefaults('', ['Where will the cluster run', 'How many members', 'Start it now']);
  await acceptDefaults('invite kim --read /shop/', ['Restart it to listen at']);
  t.regex(readFileSync(join(dir, 'users/app/app.env'), 'utf8'), /(https:\/\/(?!127\.).*){3}/);
});
