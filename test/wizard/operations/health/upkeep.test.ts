import test from 'ava';
import type { UpkeepReport } from '../../../../wizard/members/client/upkeep-reports.ts';
import { describeHostUpkeep } from '../../../../wizard/operations/health/host-backups.ts';
import type { MemberReport, StatusReport } from '../../../../wizard/operations/health/report.ts';
import { hostUpkeepProblems } from '../../../../wizard/operations/health/upkeep.ts';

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
    hostUpkeep: { isUploaded: false, backups: [], failures: [], errors: [] },
  };
  const problemsAt = (time: string): string[] =>
    hostUpkeepProblems(report, 24, 'quorate', new Date(time)).map(({ what }) => what);
  t.deepEqual(problemsAt('2027-01-01T02:00:00Z'), []);
  t.deepEqual(problemsAt('2027-01-01T05:00:00Z'), ['no backup has been saved yet']);
});

const [early, late] = ['2027-01-01T01:00:00.000Z', '2027-01-01T02:00:00.000Z'];
const members: readonly MemberReport[] = [
  { name: 'm1', endpoint: '', pid: undefined, state: 'unreachable' },
  { name: 'm2', endpoint: '', pid: undefined, state: 'no leader', id: 'b' },
];
const ofFollower: UpkeepReport = { member: 'm2', memberId: 'b', node: '24.1.0', errors: [] };
const ofLostLeader: UpkeepReport = { ...ofFollower, member: 'm1', memberId: 'a', backupAt: late, newestAt: late };

function summarize(reports: readonly UpkeepReport[], settings: { command?: string } = {}) {
  const hostUpkeep = describeHostUpkeep('demo', { folder: '/backups', ...settings }, members, reports);
  const report = { cluster: 'demo', engine: 'etcd', healthy: false, members, certificates: [], hostUpkeep } as const;
  const problems = hostUpkeepProblems(report, 24, 'quorate', new Date(late)).map(({ what }) => what);
  return { last: hostUpkeep.lastBackup, problems };
}

test('a backup on a host that is down is not good, unless it was uploaded', (t) => {
  t.deepEqual(summarize([ofLostLeader]), {
    last: undefined,
    problems: ['all backups are on hosts whose members do not respond: m1'],
  });
  t.deepEqual(summarize([ofLostLeader], { command: 'upload' }), { last: late, problems: [] });
});

test('the backup on a surviving host is good', (t) => {
  t.deepEqual(summarize([ofLostLeader, { ...ofFollower, newestAt: early }]), {
    last: early,
    problems: ['only the host of m2 is known to have a recent backup'],
  });
});

test('a backup is not good if its file is gone, or if its member was replaced', (t) => {
  t.is(summarize([{ ...ofFollower, backupAt: early }]).last, undefined);
  t.is(summarize([{ ...ofFollower, memberId: 'c', newestAt: early }]).last, undefined);
});
