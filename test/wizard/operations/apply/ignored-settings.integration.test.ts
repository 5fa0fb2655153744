import { readFileSync } from 'node:fs';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { recordPlan } from '../../../support/record.ts';
import { requires } from '../../../support/required-tools.ts';

requires('etcd').test(
  'apply refuses a setting that the installed etcd lacks, and up starts with a warning',
  async (t) => {
    const { dir, at, run, writePlan } = await appliedCluster(t, { engine: 'etcd' });
    const readSettings = (): string => readFileSync(at('members/m1/etc/quorate/member.env'), 'utf8');
    const before = readSettings();
    // No version has both.
    writePlan((text) => text.replace('engine: etcd', '$&, settings: { debug: false, corrupt-check-time: 1h }'));
    const refused = await run(['apply', '--yes']);
    t.is(refused.code, 1);
    t.regex(
      refused.stderr,
      /etcd 3\.\d\.\d+ ignores the setting .*\nhint: use (log-level|experimental-corrupt-check-time) /,
    );
    t.is(readSettings(), before);

    // As if it had been applied with another version of etcd.
    await recordPlan(dir);
    const started = await run(['up', '--detach']);
    t.is(started.code, 0, started.stderr);
    t.regex(started.stderr, /warning: etcd 3\.\d\.\d+ ignores the setting/);
  },
);
