import test from 'ava';
import { hostLayoutFor } from '../../../../wizard/members/runtime/runtimes.ts';
import { compareSettings } from '../../../../wizard/members/runtime/setting-changes.ts';
import { formatPlannedSetting, formatPresentValue } from '../../../../wizard/members/runtime/setting-texts.ts';
import { parsePlanText } from '../../../../wizard/plan/parse.ts';

const listChanges = (path: string, present: string, planned: string): string[] =>
  compareSettings(path, present, planned).map((each) => `${formatPlannedSetting(each)}, ${formatPresentValue(each)}`);

test('flags are listed with both values, but not comments, quotes or the initial members', (t) => {
  const present =
    '# old\nETCD_NAME="m1"\nETCD_LOG_LEVEL=debug\nETCD_INITIAL_CLUSTER=a\nGOGC=50\nETCD_AUTH_TOKEN_TTL=5\n';
  const planned = '# new\nETCD_NAME=m1\nETCD_SNAPSHOT_COUNT=9\nETCD_INITIAL_CLUSTER=b\nETCD_AUTH_TOKEN_TTL=6\n';
  t.deepEqual(listChanges('member.env', present, planned), [
    'snapshot-count 9, was unset',
    'auth-token-ttl 6, was 5',
    'log-level (default), was debug',
    'GOGC (removed), was 50',
  ]);
});

test('a repeated directive is listed with all its values, in order', (t) => {
  const present = '[Service]\nExecStartPre=a\nExecStartPre=b\nAmbientCapabilities=\n';
  const planned = '[Service]\nExecStartPre=b\nExecStartPre=a\nAmbientCapabilities=CAP_CHOWN\n';
  t.deepEqual(listChanges('etcd.service', present, planned), [
    'ExecStartPre=b, a, was a, b',
    'AmbientCapabilities=CAP_CHOWN, was empty',
  ]);
});

for (const [path, line] of [
  ['member.env', 'ETCD_DISCOVERY_PASSWORD=%'],
  ['member.env', 'AWS_ACCESS_KEY=%'],
  ['etcd.service', 'Environment=GOGC=50 "api_token=two %"'],
  ['etcd.service', 'Environment=HTTPS_PROXY=http://ann:%@proxy'],
  ['etcd.service', 'SetCredential=login:%'],
  ['etcd.service', 'ExecStartPre=notify --password=%'],
] as const)
  test(`a changed secret is listed without its values: ${line}`, (t) => {
    const changes = listChanges(path, line.replace('%', 'hunter1'), line.replace('%', 'hunter2'));
    t.is(changes.length, 1);
    t.notRegex(changes.join(), /hunter/);
  });

test('control characters from a host are escaped', (t) => {
  t.deepEqual(listChanges('etcd.service', 'Nice=\u001b[2J1', 'Nice=1'), ['Nice=1, was \\u{1b}[2J1']);
});

function renderManifest(fields: string): string {
  const text = `version: 1
cluster: { name: demo, engine: etcd, run: static-pod, ${fields} }
members: [{ name: m1, host: 10.0.0.1 }]`;
  const { plan } = parsePlanText(text, 'quorate.yaml');
  const layout = hostLayoutFor(plan);
  return plan.members.flatMap((member) => layout.files(member))[0]?.content ?? '';
}

test("a pod's flags and fields are listed, also if the host's manifest is damaged", (t) => {
  const planned = renderManifest('settings: { snapshot-count: 9000 }, pod: { resources: { requests: { cpu: 2 } } }');
  t.deepEqual(listChanges('m1.yaml', renderManifest(''), planned), [
    'snapshot-count 9000, was unset',
    'resources.requests.cpu: 2, was 100m',
  ]);
  t.true(listChanges('m1.yaml', 'spec: [', planned).includes('snapshot-count 9000, was unset'));
});
