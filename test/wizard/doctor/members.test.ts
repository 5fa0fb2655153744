import test from 'ava';
import type { MemberInfo, MemberStatus } from '#cluster';
import {
  endpointFindings,
  hashFindings,
  type MemberStatusResponse,
  membershipFindings,
  otherEndpoints,
  statusFindings,
} from '../../../wizard/doctor/members.ts';
import { diskFindings, parseMetrics, percentile99, quotaFindings } from '../../../wizard/doctor/metrics.ts';
import { samplePlan } from '../../support/plans.ts';

// What can't be planted in a real cluster in a moment: judged from what members would say.

const mebibyte = 1024 * 1024;

const seen = (n: number, status: Partial<MemberStatus> = {}, tookMs = 1): MemberStatusResponse => ({
  endpoint: `https://m${n}:2379`,
  tookMs,
  status: {
    header: { memberId: BigInt(n), revision: 7 },
    leader: 1n,
    version: '3.6.0',
    errors: [],
    alarms: [],
    index: 9,
    appliedIndex: 9,
    dbSize: mebibyte,
    dbSizeInUse: mebibyte,
    term: 1,
    learner: false,
    ...status,
  } as unknown as MemberStatus,
});

const member = (n: number, more: Partial<MemberInfo> = {}): MemberInfo => ({
  id: BigInt(n) as MemberInfo['id'],
  name: `m${n}`,
  learner: false,
  clientUrls: [`https://10.0.0.${n}:2379`],
  peerUrls: [`https://10.0.0.${n}:2380`],
  ...more,
});

const three = [1, 2, 3];
const codes = (found: readonly { readonly code: string }[]): string[] => found.map(({ code }) => code);

test('three healthy members produce no findings', (t) => {
  const all = three.map((n) => seen(n));
  t.deepEqual(
    [
      ...statusFindings(all),
      ...membershipFindings(
        three.map((n) => member(n)),
        all,
        undefined,
        true,
      ),
    ],
    [],
  );
});

for (const [code, status, tookMs] of [
  ['no-leader', { leader: 0n }],
  ['alarm-raised', { alarms: [{ kind: 'NOSPACE' }] }],
  ['apply-lags', { index: 100_000 }],
  ['versions-differ', { version: '3.5.0' }],
  ['slow-answers', {}, 1_200],
] as const) {
  test(`a member's status produces the finding ${code}`, (t) =>
    t.deepEqual(
      codes(
        [statusFindings, endpointFindings].flatMap((check) =>
          check([seen(1), seen(2, status as Partial<MemberStatus>, tookMs)]),
        ),
      ),
      [code],
    ));
}

for (const [code, more] of [
  ['member-unstarted', { name: '' }],
  ['dead-address', { clientUrls: ['https://0.0.0.0:2379'] }],
  ['dead-address', { clientUrls: ['https://localhost:2379'] }],
  ['plain-url', { peerUrls: ['http://10.0.0.3:2380'] }],
] as const) {
  test(`a member list entry produces the finding ${code}: ${JSON.stringify(more)}`, (t) => {
    const members = [member(1), member(2), member(3, more)];
    t.deepEqual(
      codes(
        membershipFindings(
          members,
          three.map((n) => seen(n)),
          undefined,
          true,
        ),
      ),
      [code],
    );
  });
}

test('a lost quorum, an even number of voters, a learner and differences from the plan are reported', (t) => {
  const plan = samplePlan('included', 'systemd', 3);
  const members = [
    member(1),
    member(2),
    member(3, { name: 'x' }),
    member(4, { name: 'y' }),
    member(5, { learner: true }),
  ];
  t.deepEqual(codes(membershipFindings(members, [seen(1)], plan, true)), ['no-quorum', 'even-voters', 'is-learner']);
});

test('membership changes are suggested only while the cluster has a quorum', (t) => {
  const plan = samplePlan('included', 'systemd', 3);
  const members = [member(1), member(2), member(3, { name: '' }), member(4), member(5, { learner: true })];
  const hints = (responses: readonly MemberStatusResponse[], known: typeof plan | undefined): string =>
    membershipFindings(members, responses, known, true)
      .map(({ code, hint }) => `${code}: ${hint}`)
      .join('\n');
  const leaderless = [seen(1, { leader: 0n as MemberStatus['leader'] })];
  for (const responses of [leaderless, [seen(1)]]) {
    t.notRegex(hints(responses, plan), /remove|promote|member add/);
    t.regex(hints(responses, plan), /member-unstarted: .*quorate recover/);
  }
  t.notRegex(hints(leaderless, undefined), /remove|promote|quorate recover/);
  t.regex(hints([seen(1), seen(2), seen(4)], plan), /etcdctl member remove 0*3/);
  t.regex(hints([seen(1)], undefined), /etcdctl member remove 0*3/);
});

test('a member that never started gets the exact member list, and a forced cluster only if that loses no data', (t) => {
  const leaderless = [seen(1, { leader: 0n as MemberStatus['leader'] })];
  const hintFor = (...members: MemberInfo[]): string =>
    membershipFindings(members, leaderless, undefined, true).find(({ code }) => code === 'member-unstarted')?.hint ??
    '';
  const second = hintFor(member(1), member(2, { name: '' }));
  t.regex(second, /--initial-cluster='?m1=https:\/\/10.0.0.1:2380,NAME=https:\/\/10.0.0.2:2380'?;/);
  t.regex(second, /NAT.*start m1 once with --force-new-cluster/);
  t.notRegex(hintFor(member(1), member(2), member(3, { name: '' })), /force-new-cluster/);
});

test('hashes are compared only between members with the same compacted revision', async (t) => {
  const { signal } = new AbortController();
  const all = [seen(1), seen(2)];
  const hashes = (second: { hash: number; compactRevision: number }) => ({
    hashKeys: async (endpoint: string) => ({
      header: {},
      hash: 1,
      compactRevision: -1,
      ...(endpoint.includes('m2') ? second : {}),
    }),
  });
  const found = async (second: { hash: number; compactRevision: number }) =>
    codes(await hashFindings(hashes(second) as never, all, signal));
  t.deepEqual(await found({ hash: 2, compactRevision: -1 }), ['hashes-differ']);
  t.deepEqual(await found({ hash: 1, compactRevision: -1 }), []);
  t.deepEqual(await found({ hash: 2, compactRevision: 5 }), ['not-checked', 'not-checked']);
});

const histogram = (slow: number): string => `# HELP etcd_disk_wal_fsync_duration_seconds x
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.001"} 10
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.512"} ${1000 - slow}
etcd_disk_wal_fsync_duration_seconds_bucket{le="1.024"} ${1000 - slow / 2}
etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} 1000
etcd_disk_wal_fsync_duration_seconds_count 1000
etcd_server_quota_backend_bytes 1.048576e+08
`;

test('a slow disk is detected by the 99th percentile of fsync durations', (t) => {
  t.true((percentile99(parseMetrics(histogram(0)), 'etcd_disk_wal_fsync_duration_seconds') ?? 9) < 0.512);
  t.is(percentile99(parseMetrics(histogram(100)), 'etcd_disk_wal_fsync_duration_seconds'), 1.024);
  t.deepEqual(diskFindings('e', parseMetrics(histogram(0))), []);
  t.deepEqual(diskFindings('e', parseMetrics(histogram(100)))[0]?.severity, 'error');
  t.deepEqual(diskFindings('e', parseMetrics('')), []);
});

test('a store is reported if it is near its quota or mostly unused space', (t) => {
  const figures = parseMetrics(histogram(0));
  t.deepEqual(codes(quotaFindings(seen(1, { dbSize: 90 * mebibyte, dbSizeInUse: 80 * mebibyte }), figures)), [
    'store-full',
  ]);
  t.deepEqual(codes(quotaFindings(seen(1, { dbSize: 200 * mebibyte, dbSizeInUse: 20 * mebibyte }), parseMetrics(''))), [
    'store-sparse',
  ]);
  t.deepEqual(quotaFindings(seen(1), figures), []);
  // Unlike etcdctl's command, it needs no revision.
  t.regex(quotaFindings(seen(1, { dbSize: 90 * mebibyte }), figures)[0]?.hint ?? '', /^quorate compact/);
});

test('endpoint discovery skips wildcard, loopback, malformed and unencrypted URLs', async (t) => {
  const advertised = [
    ['https://10.0.0.1:2379'],
    ['http://10.0.0.2:2379', 'https://10.0.0.2:2379'],
    ['http://evil.example:80'],
    ['https://0.0.0.0:2379'],
    ['https://localhost:2379'],
    ['https://a:b@10.0.0.6:2379', 'unix:///tmp/x', 'https://10.0.0.6:99999', 'https://[::]:2379'],
    ['https://[fd00::7]:2379'],
  ];
  const client = {
    endpoints: ['https://10.0.0.1:2379'],
    status: async () => seen(1).status,
    memberList: async () => advertised.map((clientUrls, at) => member(at + 1, { clientUrls })),
  };
  const { signal } = new AbortController();
  t.deepEqual(await otherEndpoints(client, signal), ['https://10.0.0.2:2379', 'https://[fd00::7]:2379']);
});
