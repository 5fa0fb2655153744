import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import test from 'ava';
import { noPassphrases } from '../../../../wizard/dir/authority.ts';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { withPendingEdits } from '../../../../wizard/dir/plan-store.ts';
import { silentReporter } from '../../../../wizard/dir/session.ts';
import { reopenWorkspace } from '../../../../wizard/members/workspace.ts';
import { applyChanges, listApplicableChanges } from '../../../../wizard/operations/apply/apply.ts';
import { type LiveMembers, rejectSplitCluster } from '../../../../wizard/operations/member-state/live.ts';
import { Downloads } from '../../../../wizard/util/cached.ts';
import { asUser, etcdctlFor } from '../../../support/etcdctl.ts';
import { endsBroken } from '../../../support/final-checks/index.ts';
import { isAlive, plannedCluster, type TestCluster } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { eventually } from '../../../support/wait.ts';

const withEtcdctl = requires('etcdctl');

const asRoot = (cluster: TestCluster, ...words: string[]): Promise<string> =>
  etcdctlFor(asUser(cluster, 'root'))(...words);

withEtcdctl.test('apply takes a permission away even while a member is unavailable', async (t) => {
  endsBroken(t, 'm3 has lost its data');
  const cluster = await plannedCluster(t, { count: 3 });
  t.like(await cluster.run(['apply', '--live', '--yes']), { code: 0 });
  const pid = cluster.pid('m3') ?? Number.NaN;
  process.kill(pid, 'SIGTERM');
  await eventually('m3 has exited', () => (isAlive(pid) ? undefined : true));
  rmSync(cluster.at('data/m3'), { recursive: true });

  cluster.writePlan((text) =>
    text.replace('readwrite', 'read').replace('name: demo,', '$& settings: { log-level: warn },'),
  );
  const { code, stderr } = await cluster.run(['apply', '--live', '--yes']);
  t.is(code, 1);
  t.regex(stderr, /member m3 is unavailable/);
  t.regex(await asRoot(cluster, 'role', 'get', 'writer'), /KV Write:\n$/);
  const record = readFileSync(cluster.at('applied.yaml'), 'utf8');
  t.notRegex(record, /readwrite/);
  t.notRegex(record, /log-level/, 'm3 lacks the setting, so it is still pending');
});

withEtcdctl.test('apply fails if the cluster differs again when it is compared at the end', async (t) => {
  const cluster = await plannedCluster(t);
  const kit = (name: string): string => cluster.at(`users/root/${name}`);
  const flags = [`--cacert=${kit('ca.crt')}`, `--cert=${kit('root.crt')}`, `--key=${kit('root.key')}`];
  const progress = (text: string): void => {
    const endpoint = `--endpoints=https://127.0.0.1:${cluster.members[0]?.clientPort}`;
    if (text === 'verifying')
      execFileSync('etcdctl', [endpoint, ...flags, 'user', 'revoke-role', 'app', 'writer'], { timeout: 60_000 });
  };
  t.like(await cluster.run(['apply', '--live', '--yes']), { code: 0 });
  cluster.writePlan((text) => text.replace('readwrite', 'read'));
  const session = {
    dir: cluster.dir,
    dirState: onDisk(cluster.dir),
    signal: new AbortController().signal,
    now: () => new Date(),
    passphrases: noPassphrases,
    confirm: async () => true,
    upload: { isDeclined: false },
    downloads: new Downloads(),
    report: { ...silentReporter, progress },
  };
  const workspace = await reopenWorkspace(await withPendingEdits(session));
  await t.throwsAsync(applyChanges(workspace, await listApplicableChanges(workspace)), {
    code: 'unverified',
    message: 'these changes have not taken effect: user app',
  });
});

withEtcdctl.test('apply keeps a removed user who was given a certificate again', async (t) => {
  const cluster = await plannedCluster(t);
  t.like(await cluster.run(['apply', '--live', '--yes']), { code: 0 });
  t.like(await cluster.run(['user', 'remove', 'app', '--yes']), { code: 0 });
  t.like(await cluster.run(['cert', 'issue', 'client', 'app']), { code: 0 });
  await asRoot(cluster, 'user', 'add', 'app', '--no-password');

  cluster.writePlan((text) => text.replace('readwrite', 'read'));
  t.like(await cluster.run(['apply', '--live', '--yes']), { code: 0 });
  t.is(await asRoot(cluster, 'user', 'list'), 'app\nroot\n');

  t.notRegex((await cluster.run(['status'])).stderr, /not in the plan/);
  await asRoot(cluster, 'user', 'grant-role', 'app', 'root');
  t.regex((await cluster.run(['status'])).stderr, /user app: has the role root, but is not in the plan/);
});

test('members with one cluster ID are separate clusters if they do not list each other', (t) => {
  const member = (id: bigint, listed: readonly bigint[]) => ({
    member: { name: `m${id}` },
    status: { header: { clusterId: 7n, memberId: id } },
    list: listed.map((each) => ({ id: each })),
  });
  const check = (...serving: readonly object[]): void => rejectSplitCluster({ serving } as LiveMembers);
  t.notThrows(() => check(member(1n, [1n, 2n]), member(2n, [1n, 2n])));
  t.throws(() => check(member(1n, [1n]), member(2n, [1n, 2n])), { message: /that of m1 lacks m2$/ });
});

test('an apply that is not confirmed names the command that confirms it, with its options', async (t) => {
  const cluster = await plannedCluster(t);
  t.like(await cluster.run(['apply', '--live', '--yes']), { code: 0 });
  cluster.writePlan((text) => `${text}portal: { host: localhost, port: 18443 }\n`);
  const { code, stdout, stderr } = await cluster.run(['apply', '--live', '--no-restart']);
  t.is(code, 2);
  t.regex(stdout, /\+ portal +is started at/);
  t.regex(stderr, /hint: quorate apply --live --yes --no-restart/);
});

test('users and roles are listed last if they can be compared only once the members run', async (t) => {
  const cluster = await plannedCluster(t);
  cluster.writePlan((text) => `${text}portal: { host: localhost, port: 18443 }\n`);
  const { code, stdout } = await cluster.run(['plan', '--live']);
  t.is(code, 2);
  t.regex(stdout, /starts m1\n.*\+ portal .*~ users and roles +updated from the plan once the members run\n$/s);
});
