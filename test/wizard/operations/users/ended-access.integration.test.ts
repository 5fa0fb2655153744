import { etcdctlAs } from '../../../support/etcdctl.ts';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { runHere } from '../../../support/quorate.ts';
import { recordPlan } from '../../../support/record.ts';
import { requires } from '../../../support/required-tools.ts';
import { runOk } from '../../portal/kits.ts';

requires('etcdctl').test(
  'status says that access is still in effect after its end date, and what ends it',
  async (t) => {
    const cluster = await appliedCluster(t);
    await runOk(t, cluster, 'up', '--detach');
    await runOk(t, cluster, 'user', 'add', 'alice', '--role', 'writer', '--until', '2099-01-01');
    const alice = etcdctlAs(cluster, 'alice');
    const status = async (): Promise<string> => {
      const { stdout, stderr } = await runHere(['status', '--dir', cluster.dir]);
      return stdout + stderr;
    };
    cluster.writePlan((text) => text.replace('2099-01-01', '2020-01-01'));
    await recordPlan(cluster.dir);
    const report = await status();
    t.regex(report, /user alice: access as writer has ended, but is still in effect/);
    t.is(await alice('put', '/app/a', '1'), 'OK\n');

    const [, line = ''] = /still in effect.*?quorate (.*?) --dir/s.exec(report) ?? [];
    await runOk(t, cluster, ...line.split(' '), '--yes');
    t.regex(await alice('put', '/app/a', '2'), /permission denied/);
    t.notRegex(await status(), /still in effect/);
  },
);
