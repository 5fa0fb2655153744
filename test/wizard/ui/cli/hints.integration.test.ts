import { mkdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import test from 'ava';
import { monitoringFiles } from '#templates';
import { readIsolationReason } from '../../../../wizard/members/runtime/local/member-log.ts';
import { finalError, lastExitReason, meansLostData } from '../../../../wizard/members/runtime/log-patterns.ts';
import { endsBroken } from '../../../support/final-checks/index.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { appliedCluster, plannedCluster } from '../../../support/local-cluster.ts';
import { quorate, runHere, runHint } from '../../../support/quorate.ts';

test('hints of the PKI, the wizard and the store run as printed', async (t) => {
  const cluster = await plannedCluster(t, { dir: join(temporaryFolder(t), "ann's cluster") });
  const follow = async (args: readonly string[], pattern: RegExp): Promise<void> => {
    const { stderr } = await cluster.run(args);
    const hinted = await runHint(pattern.exec(stderr)?.[1] ?? 'false', temporaryFolder(t));
    t.is(hinted.code, 0, stderr + hinted.stderr);
  };
  await follow(['cert', 'list'], /or with (quorate apply.*) if there is a plan/);
  await follow(['member', 'list'], /^hint: (quorate up.*)/m);
  writeFileSync(cluster.at('bad.db'), Buffer.alloc(20_000, 1));
  await follow(['snapshot', 'status', cluster.at('bad.db')], /take a new snapshot: (.*)/);
});

test('hints name a DIR that QUORATE_DIR selected', async (t) => {
  const { dir } = await plannedCluster(t);
  const { stderr } = await runHere(['cert', 'list'], 0, { QUORATE_DIR: dir });
  t.true(stderr.includes(`quorate apply --dir ${dir} `), stderr);
});

test('alert rules do not depend on how Quorate was called', async (t) => {
  const { dir } = await appliedCluster(t);
  const folder = temporaryFolder(t);
  await quorate(['monitoring', folder, '--dir', relative('.', dir)], '', { npm_lifecycle_script: 'quorate' });
  const rules = readFileSync(join(folder, monitoringFiles.rules), 'utf8');
  t.true(rules.includes(`quorate up --detach --dir ${dir}`));
  t.notRegex(rules, /npx|--dir \./);
});

test('a member with damaged data is recognized by the code in its log, whatever the wording', async (t) => {
  endsBroken(t, 'the data of m2 stays damaged');
  const cluster = await appliedCluster(t, { count: 3 });
  t.is((await cluster.run(['up', '-d'])).code, 0);
  await cluster.run(['down']);
  truncateSync(cluster.at('data/m2/store/data.mdb'), 5000);
  const { stderr } = await cluster.run(['up', '-d']);
  t.true(stderr.includes(`hint: quorate member replace m2 --dir ${cluster.dir}\n`), stderr);
  const log = readFileSync(cluster.at('run/m2.log'), 'utf8').replace(/^(error|hint): .*/gm, '$1: other words');
  for (const read of [finalError, lastExitReason]) t.true(meansLostData(read(log.split('\n')) ?? { text: '' }), log);
});

test('a member that refuses a peer without data has not lost its own', async (t) => {
  const dir = temporaryFolder(t);
  mkdirSync(join(dir, 'run'));
  const line = { level: 'warn', msg: 'refused a member that lost its data', hint: 'quorate member replace m2' };
  writeFileSync(join(dir, 'run/m1.log'), JSON.stringify(line));
  t.is(await readIsolationReason(dir, 'm1', 0), undefined);
});
