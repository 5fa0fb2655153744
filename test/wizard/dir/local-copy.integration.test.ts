import { execFileSync } from 'node:child_process';
import { readdirSync, renameSync, rmSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { openCluster } from '../../../wizard/index.ts';
import { stopAllMembers } from '../../../wizard/members/runtime/local/member-process.ts';
import { findUnguarded, guardedCommands } from '../../commands/guarded.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { appliedCluster } from '../../support/local-cluster.ts';
import { runHere } from '../../support/quorate.ts';

test('a copy of DIR changes neither the members nor the users of the original', async (t) => {
  const cluster = await appliedCluster(t);
  const copy = join(temporaryFolder(t), 'copy');
  t.teardown(() => stopAllMembers(copy));
  const inCopy = (command: string) => runHere([...command.split(' '), '--dir', copy]);
  const isRefused = async (command: string, reason: RegExp): Promise<void> => {
    const { code, stderr } = await inCopy(command);
    t.is(code, 1, command);
    t.regex(stderr, reason, command);
  };
  t.is((await cluster.run(['up', '--detach'])).code, 0);
  const pid = cluster.pid('m1');
  execFileSync('cp', ['-a', cluster.dir, copy]);
  const runsElsewhere = /members of demo run from .* is another copy of it/;
  t.deepEqual(await findUnguarded(guardedCommands(temporaryFolder(t)), inCopy, runsElsewhere), []);
  const library = await openCluster({ dir: copy });
  await t.throwsAsync(library.addUser('eve', { roles: ['writer'] }), { message: runsElsewhere });
  await t.throwsAsync(library.stop(), { message: runsElsewhere });
  rmSync(join(copy, 'run'), { recursive: true });
  await isRefused('user add eve', /is another copy of it/);
  t.is(cluster.pid('m1'), pid);
  t.is((await inCopy('kv put /app/x 1')).code, 0);

  t.is((await cluster.run(['down'])).code, 0);
  const setTimes = (time: Date): void => {
    const data = join(copy, 'data');
    for (const path of readdirSync(data, { recursive: true })) utimesSync(join(data, String(path)), time, time);
  };
  setTimes(new Date(Date.now() - 60_000));
  await isRefused('up --detach', /is an outdated copy of /);
  setTimes(new Date());
  t.is((await cluster.run(['cert', 'revoke', 'app', '--yes'])).code, 0);
  await isRefused('up --detach', /is an outdated copy of [\s\S]*rename or delete that folder/);

  renameSync(cluster.dir, `${cluster.dir}.old`);
  t.is((await inCopy('apply')).code, 0);
});
