import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '../../support/folders.ts';
import { appliedCluster } from '../../support/local-cluster.ts';
import { execute } from '../../support/programs.ts';
import { main } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';

requires('strace').test('a change opens the plan, the record and state.json once each', async (t) => {
  const cluster = await appliedCluster(t, { keyType: 'ecdsa-p256' });
  t.like(await cluster.run(['up', '--detach']), { code: 0 });
  const trace = join(temporaryFolder(t), 'trace');
  async function countOpens(line: string): Promise<number[]> {
    const command = [process.execPath, main, ...line.split(' '), '--yes', '--dir', cluster.dir];
    await execute('strace', ['-f', '--seccomp-bpf', '-e', 'trace=openat', '-o', trace, ...command]);
    const calls = readFileSync(trace, 'utf8');
    return ['quorate.yaml', 'applied.yaml', 'state.json'].map(
      (file) => calls.split(`"${cluster.at(file)}"`).length - 1,
    );
  }
  t.deepEqual(await countOpens('user add ann --role writer'), [1, 1, 1]);
  t.deepEqual(await countOpens('user revoke ann writer'), [1, 1, 1]);
  cluster.writePlan((plan) => plan.replace('prefix: /app/ }', '$&, { access: read, prefix: /more/ }'));
  t.deepEqual(await countOpens('apply'), [1, 1, 1]);
});
