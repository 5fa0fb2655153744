import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { processIdentity } from '../../../../wizard/dir/process-identity.ts';
import { localDataFolder } from '../../../../wizard/members/runtime/local/launch.ts';
import { stalledFault } from '../../../../wizard/members/runtime/local/member-faults.ts';
import { defaultPlan, type Member } from '../../../../wizard/plan/plan.ts';
import { temporaryFolder } from '../../../support/folders.ts';

const member: Member = { name: 'm1', host: '127.0.0.1', clientPort: 2379, peerPort: 2380, addresses: [] };

test('killing a member that does not serve is suggested only once it has stopped writing', async (t) => {
  const dir = temporaryFolder(t);
  const cwd = join(localDataFolder(defaultPlan, member, dir), 'snapshots');
  for (const folder of [cwd, join(dir, 'run')]) mkdirSync(folder, { recursive: true });
  const transfer = 'echo writes; until [ -e ../stop ]; do echo chunk >>incoming; sleep 0.02; done; echo stalls; read _';
  const child = spawn('sh', ['-c', transfer], { cwd });
  t.teardown(() => void child.kill());
  await once(child.stdout, 'data');
  const { pid, host, started } = processIdentity(child.pid ?? 0);
  writeFileSync(join(dir, 'run', 'm1.pid'), [pid, host, started].join('\n'));
  const nextStep = async (): Promise<string> => (await stalledFault(defaultPlan, dir, member, 'silent')).next;

  t.regex(await nextStep(), /^wait, then run quorate status/);
  writeFileSync(join(cwd, '..', 'stop'), '');
  await once(child.stdout, 'data');
  t.regex(await nextStep(), /^quorate down m1; quorate up/);
});
