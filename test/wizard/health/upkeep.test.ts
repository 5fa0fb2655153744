import test from 'ava';
import type { StatusReport } from '../../../wizard/operations/health/report.js';
import { hostUpkeepProblems } from '../../../wizard/operations/health/upkeep.js';

test('hosts that have never saved a backup are a problem, except in their first hours', (t) => {
  const report: StatusReport = {
    cluster: 'demo',
    engine: 'etcd',
    healthy: true,
    members: [],
    certificates: [
      { name: 'authority', path: 'pki/ca.crt', daysLeft: 900, notBefore: '2020-01-01T00:00:00Z' },
      { name: 'm1 admin', path: 'members/m1/etc/quorate/admin.crt', daysLeft: 365, notBefore: '2027-01-01T00:00:00Z' },
    ],
    hostUpkeep: { failures: [], errors: [] },
  };
  const problemsAt = (time: string): string[] =>
    hostUpkeepProblems(report, 24, 'quorate', new Date(time)).map(({ what }) => what);
  t.deepEqual(problemsAt('2027-01-01T02:00:00Z'), []);
  t.deepEqual(problemsAt('2027-01-01T05:00:00Z'), ['no backup has been saved yet']);
});
