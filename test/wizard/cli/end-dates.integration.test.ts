// Every route that sets an end date says so if nothing enforces it. test/servers/scheduled-jobs.long.test.ts has the
// offer to schedule upkeep, which needs systemd.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { temporaryFolder } from '../../support/folders.js';
import { plannedCluster, rootClient } from '../../support/local-cluster.js';
import { runHere } from '../../support/quorate.js';

const until = '2099-01-31';
const entryOf = (name: string): string => `{ name: ${name}, roles: [root], until: { root: ${until} } }`;
const assignmentOf = (name: string): string => `access.users[${name}]={ roles: [root], until: { root: ${until} } }`;
const warningFor = (names: string): string => `nothing enforces the end date of ${names} (${until})`;

/** Runs a command that has to succeed, and returns what it says about end dates. */
async function endDateLines(t: ExecutionContext, words: readonly string[], daysAhead = 0): Promise<string[]> {
  const { code, stdout, stderr } = await runHere(words, daysAhead);
  t.is(code, 0, stderr);
  return (stdout + stderr).split('\n').filter((line) => /enforces the end date|revokes the role/.test(line));
}

async function warnsOnce(t: ExecutionContext, words: readonly string[], expected: string): Promise<void> {
  const lines = await endDateLines(t, words);
  t.true(lines.length === 1 && lines[0]?.includes(expected), `${words.join(' ')}: ${lines.join('\n')}`);
}

const afterStart = 'once the cluster runs, schedule upkeep: quorate upkeep --install';
const writtenPlans: Readonly<Record<string, readonly [options: string, step: string]>> = {
  'systemd units': ['10.0.0.1 --files-only --set upkeep.onHosts=false', afterStart],
  'static pods': ['10.0.0.1 --files-only --engine etcd --set cluster.run=static-pod', afterStart],
  'a StatefulSet': ['--engine etcd --set cluster.run=statefulset', afterStart],
  'hosts with upkeep of their own': [
    '10.0.0.1 --files-only --set upkeep.onHosts=true',
    'once the cluster runs, apply the plan to it: quorate access apply',
  ],
};

for (const [title, [options, step]] of Object.entries(writtenPlans))
  test(`an end date in the plan for ${title} gets a warning from init and apply`, async (t) => {
    const folder = temporaryFolder(t);
    const dir = join(folder, 'first');
    const init = ['init', ...options.split(' '), '--set', assignmentOf('ann'), '--yes', '--dir', dir];
    const expected = `warning: ${warningFor('ann')}; ${step}`;
    t.deepEqual(await endDateLines(t, [...init, '--dry-run']), []);
    await warnsOnce(t, init, expected);
    await warnsOnce(t, ['init', '--yes', '--dir', dir], expected);
    await warnsOnce(t, ['apply', '--yes', '--dir', dir], expected);
    await warnsOnce(t, ['init', '--answers', join(dir, 'quorate.yaml'), '--dir', join(folder, 'second')], expected);
  });

test('every command that sets an end date on a running cluster warns, until upkeep is scheduled', async (t) => {
  const cluster = await plannedCluster(t);
  const folder = temporaryFolder(t);
  const onDir = (line: string, ...more: string[]): string[] => [...line.split(' '), ...more, '--dir', cluster.dir];
  const editPlan = (name: string): void =>
    cluster.writePlan((text) => text.replace(/users:\s+\[/, `users: [${entryOf(name)}, `));
  const warnsOf = (name: string, words: readonly string[]) =>
    warnsOnce(t, words, `warning: ${warningFor(name)}; schedule upkeep: quorate upkeep --install`);

  for (const [name, line] of Object.entries({
    ann: 'init --yes',
    bob: 'apply --yes',
    cy: 'apply --live --yes',
    dan: 'access apply',
    eve: 'up --detach --yes',
  })) {
    editPlan(name);
    await warnsOf(name, onDir(line));
  }
  await warnsOf('fay', onDir('apply --yes --set', assignmentOf('fay')));
  await warnsOf('gus', onDir(`user add gus --role writer --until ${until} --json`));
  await warnsOf('app', onDir(`user grant app root --until ${until}`));
  const { stdout } = await runHere(['user', 'request', 'hal', '--out', folder, '--json']);
  const request = [join(folder, 'hal.csr'), '--fingerprint', JSON.parse(stdout).spoken];
  await warnsOf('hal', onDir(`user approve --role writer --until ${until}`, ...request));

  const file = join(folder, 'access.yaml');
  writeFileSync(file, `access: { users: [${entryOf('ida')}] }`);
  const kit = (name: string): string => cluster.at(`users/root/${name}`);
  const endpoint = `https://127.0.0.1:${cluster.members[0]?.clientPort}`;
  const credentials = ['--cacert', kit('ca.crt'), '--cert', kit('root.crt'), '--key', kit('root.key')];
  const withoutDir = ['access', 'apply', '--file', file, '--endpoints', endpoint, ...credentials];
  await warnsOnce(t, withoutDir, `warning: ${warningFor('ida')}; repeat this command after that date`);

  t.deepEqual(await endDateLines(t, onDir('user grant gus root --until never')), [], 'sets no end date');
  await warnsOnce(t, onDir('status'), 'users: nothing enforces the end date of ');

  // A run without a terminal, as from cron.
  await runHere(onDir('upkeep'));
  t.deepEqual(await endDateLines(t, onDir('status')), []);
  await warnsOnce(t, onDir('user grant gus root --until 1h'), 'upkeep revokes the role of gus on its first run after');
  t.is((await endDateLines(t, onDir('status'), 3)).length, 1, 'upkeep has stopped running');
  await runHere(onDir('upkeep'), 1);
  t.deepEqual(await rootClient(t, cluster).auth.userGet('gus'), ['writer']);
});
