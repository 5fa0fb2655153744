import { readFile } from 'node:fs/promises';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';

const { serial: test } = requires('etcd');

for (const engine of ['included', 'etcd'] as const)
  test(`a local member that does not start with a new setting is rolled back, and its log file is read (${engine})`, async (t) => {
    const { at, run } = await appliedCluster(t, { engine });
    const logTo = (path: string) => run(['apply', '--yes', '--set', `cluster.settings.log-outputs=${path}`]);
    const logger = engine === 'etcd' ? ['--set', 'cluster.settings.logger=zap'] : [];
    t.like(
      await run(['apply', '--live', '--yes', '--set', `cluster.settings.log-outputs=${at('own.log')}`, ...logger]),
      { code: 0 },
    );
    t.regex((await run(['logs'])).stdout, /==> \S+own\.log <==\n.*"level"/);

    const plan = await readFile(at('quorate.yaml'), 'utf8');
    const { code, stderr } = await logTo('/dev/null/etcd.log');
    t.regex(
      stderr,
      /\/dev\/null[\s\S]*rolled back to the previous settings; the cluster is healthy\n.*the plan is as it was/,
    );
    t.is(code, 1);
    t.is(await readFile(at('quorate.yaml'), 'utf8'), plan);
    for (const command of ['status', 'plan']) t.like(await run([command]), { code: 0 }, command);
  });
