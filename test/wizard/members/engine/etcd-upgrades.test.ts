import test from 'ava';
import { versionWarnings } from '../../../../wizard/members/engine/etcd-flaws.ts';
import {
  checkUpgrade,
  findRejectedSettings,
  manualPreparations,
  panicsAt,
} from '../../../../wizard/members/engine/etcd-upgrades.ts';
import { withPreparations } from '../../../../wizard/members/rollout/preparation.ts';
import type { ChangeScope, MinorChange, RolloutStep } from '../../../../wizard/members/runtime/driver.ts';
import { finalError } from '../../../../wizard/members/runtime/log-patterns.ts';
import { listManualPreparations } from '../../../../wizard/operations/apply/members/running-version.ts';
import { parsePlanText } from '../../../../wizard/plan/parse.ts';

/** A log entry of the v2 API, and the versions that panic at it. */
const entries = [
  ['PUT', '/0/members/8e9e05c52164694d/attributes', ['3.7.3', '3.8.0']],
  ['PUT', '/0/version', ['3.7.3', '3.8.0']],
  ['QGET', '', ['3.6.14', '3.7.3', '3.7.4', '3.8.0']],
  ['SYNC', '', ['3.6.14', '3.7.3', '3.7.4', '3.8.0']],
  ['PUT', '/1/0/version', ['3.6.14', '3.7.3', '3.7.4', '3.8.0']],
] as const;

for (const [method, path, expected] of entries)
  test(`etcd ${expected.join(', ')} can't replay the entry ${method} ${path}`, (t) => {
    const versions = ['0.8.0', '3.4.23', '3.5.33', '3.6.14', '3.7.3', '3.7.4', '3.8.0'];
    t.deepEqual(
      versions.filter((version) => panicsAt([{ method, path }], version)),
      [...expected],
    );
  });

/** The present and the next version, the cluster version, and the steps for members that Quorate does not control. */
const instructions = [
  ['3.5.32', '3.5.33', '3.5.0', []],
  ['3.4.23', '3.5.33', '3.4.0', [/snapshot save/]],
  ['3.5.33', '3.6.14', '3.5.0', [/snapshot save/, /on 3\.5 with snapshot-count: 1, .* without/, /check v2store/]],
  ['3.6.14', '3.7.1', '3.6.0', [/snapshot save/, /on 3\.6 with snapshot-count: 1, .* without/]],
  ['3.7.1', '3.6.14', '3.7.0', [/snapshot save/, /downgrade enable 3\.6, .* storage version 3\.6/]],
  ['3.6.14', '3.5.33', '3.5.0', [/snapshot save/]],
] as const;

for (const [from, to, clusterVersion, expected] of instructions)
  test(`the steps by hand from etcd ${from} to ${to}, at cluster version ${clusterVersion}`, (t) => {
    const steps = manualPreparations({ from, to, running: [from, clusterVersion] });
    t.is(steps.length, expected.length);
    for (const [at, pattern] of expected.entries()) t.regex(steps[at] ?? '', pattern);
  });

/** The running versions, and what `plan --live` lists for a plan with etcd 3.6.14. */
const listed = [
  [['3.6.14', '3.6.11'], /^$/],
  [['3.5.33', '3.5.32'], /^step 1 of 3 .*snapshot save\nstep 2 of 3 .*Raft snapshot.*\nstep 3 of 3 .*v2store.*$/],
  [['3.5.33', '3.6.14'], /^$/],
  [['3.5.33', '3.5.16'], /^it can't be upgraded from etcd 3.5.16 .*: first upgrade all members to 3.5.37: .*$/],
  [['3.7.1'], /^step 1 of 2 .*\nstep 2 of 2 .*downgrade enable 3.6.*$/],
] as const;

for (const [running, expected] of listed)
  test(`the steps to etcd 3.6.14 that are listed for copied files and members of ${running.join(', ')}`, (t) => {
    const text = `
      version: 1
      cluster: { name: demo, engine: etcd, run: systemd, filesOnly: true, etcdVersion: 3.6.14 }
      members: [{ name: m1, host: 10.0.0.1 }]`;
    const changes = listManualPreparations(parsePlanText(text, 'quorate.yaml').plan, running);
    t.regex(changes.map(({ effect, hint }) => `${effect}: ${hint}`).join('\n'), expected);
  });

const releases = ['0.8.0', '3.4.23', '3.5.31', '3.5.32', '3.6.12', '3.6.13', '3.7.0', '3.8.0'];

/** Settings, and the releases that exit with them. */
const rejected = [
  [{ logger: 'capnslog' }, '3.5.31 3.5.32 3.6.12 3.6.13 3.7.0 3.8.0'],
  [{ logger: 'zap', 'log-outputs': '/var/log/etcd/etcd.log' }, ''],
  [{ 'log-outputs': '/var/log/etcd/etcd.log' }, '3.4.23'],
  [{ 'log-outputs': 'stderr,stdout' }, '3.4.23'],
  [{ 'log-outputs': 'stderr' }, ''],
  [{ 'v2-deprecation': 'not-yet' }, '3.6.12 3.6.13 3.7.0 3.8.0'],
  [{ 'v2-deprecation': 'write-only-skip-check' }, '3.5.31 3.6.12'],
  [{ 'v2-deprecation': 'write-only' }, ''],
  [{ 'v2-deprecation': 'writeonly' }, '3.5.31 3.5.32 3.6.12 3.6.13 3.7.0 3.8.0'],
  [{ 'feature-gates': 'FastLeaseKeepAlive=false' }, '3.6.12 3.6.13'],
  [{ 'feature-gates': 'InitialCorruptCheck=true, PriorityRequest=true' }, '3.6.12 3.6.13'],
  [{ 'feature-gates': 'InitialCorruptCheck=true,AllBeta=false' }, ''],
  [{ 'auth-token': 'jwt,priv-key=/etc/jwt.key,sign-method=EdDSA' }, '3.4.23 3.5.31 3.5.32'],
  [{ 'auth-token': 'jwt,priv-key=/etc/jwt.key,sign-method=ES256' }, ''],
] as const;

for (const [settings, expected] of rejected)
  test(`the releases of etcd that exit with ${JSON.stringify(settings)}`, (t) => {
    t.is(releases.filter((version) => findRejectedSettings(settings, version).length > 0).join(' '), expected);
  });

for (const [from, to] of [
  ['3.4.23', '3.6.14'],
  ['3.5.30', '3.6.14'],
  ['3.5.33', '3.7.1'],
  ['3.6.10', '3.7.1'],
] as const)
  test(`from etcd ${from} to ${to}, the hint has the command for a release that causes no warning`, (t) => {
    const [{ hint = '' } = {}] = checkUpgrade({ from, to, running: [] });
    const [, via = ''] = /^first upgrade all members to (\S+): quorate deploy --etcd \1,/.exec(hint) ?? [];
    t.regex(via, /^3\.\d\.\d+$/);
    t.deepEqual([...versionWarnings(via), ...checkUpgrade({ from, to: via, running: [] })], []);
    t.deepEqual(checkUpgrade({ from: via, to, running: [] }), []);
  });

const release = { id: 'etcd', version: '3.7.1' };
const stage: RolloutStep = { kind: 'stage-release', to: release, member: 'm1', scope: 'version' };
const restart: RolloutStep = { kind: 'restart', member: 'm1', scope: 'version' };
const upload = (scope: ChangeScope): RolloutStep => ({
  kind: 'upload',
  paths: [],
  restartFor: [],
  member: 'm1',
  scope,
});

const orders = [
  ['the test of the release', [stage, restart], 'stage-release save-snapshot restart'],
  ['a revocation', [upload('certificates'), restart], 'upload save-snapshot restart'],
  ['no upload of a unit, which may name another binary', [upload('settings'), restart], 'save-snapshot upload restart'],
] as const;

for (const [title, steps, expected] of orders)
  test(`the preparation of an upgrade follows ${title}`, (t) => {
    const change: MinorChange = {
      from: '3.6.14',
      to: '3.7.1',
      preparations: ['save-snapshot'],
      convertsData: false,
      members: ['m1'],
    };
    const phases = withPreparations({ phases: steps.map((step) => [step]), deferred: [] }, change);
    t.is(phases.map(([step]) => step?.kind).join(' '), expected);
  });

test("the error for a panic of etcd's apply loop has its cause", (t) => {
  const line =
    '{"level":"panic","msg":"execute job failed","job":"server_applyAll","panic":"unmarshal should never fail"}';
  t.is(finalError([line])?.text, 'execute job failed: unmarshal should never fail');
});
