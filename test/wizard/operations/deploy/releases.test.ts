import { readFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import test, { type ExecutionContext } from 'ava';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { silentReporter } from '../../../../wizard/dir/session.ts';
import { ownCode } from '../../../../wizard/members/packaging/contents.ts';
import { packCompressedTar } from '../../../../wizard/members/packaging/tar.ts';
import { parseHostFacts } from '../../../../wizard/members/runtime/hosts/facts.ts';
import type { Host, HostContext } from '../../../../wizard/members/runtime/hosts/host.ts';
import { describeReleaseChanges } from '../../../../wizard/members/runtime/hosts/release-changes.ts';
import { ReleaseResolver } from '../../../../wizard/members/runtime/hosts/releases.ts';
import { hostLayoutFor } from '../../../../wizard/members/runtime/runtimes.ts';
import { defaultPlan, type Plan } from '../../../../wizard/plan/plan.ts';
import { Downloads } from '../../../../wizard/util/cached.ts';
import { temporaryFolder } from '../../../support/folders.ts';

const { version, codeId } = ownCode();
const member = (name: string, cluster = 'demo') =>
  `owner-state installed\nowner-cluster ${cluster}\nowner-member ${name}\ndata member\n`;
const ours = 'program /opt/etcd/3.6.1-aaaaaaaa/bin/etcd\nversion 3.6.1\n';
const packaged = (of: string) => `program /usr/bin/etcd\nversion ${of}\n`;

/** Resolves the release of m2 from the reports of m1 and m2, and lists what was fetched from hosts. */
async function resolve(t: ExecutionContext, fields: Partial<Plan['cluster']>, reports: readonly [string, string]) {
  process.env.XDG_CACHE_HOME = temporaryFolder(t);
  const plan: Plan = { ...defaultPlan, cluster: { name: 'demo', engine: 'etcd', run: 'systemd', ...fields } };
  const fetched: string[] = [];
  const download: Host['download'] = async (_action, output, args = []) => {
    fetched.push(...args);
    const archive = await packCompressedTar([{ path: 'etcd', mode: 0o755, content: readFileSync('/bin/true') }]);
    await output(Readable.from([archive]));
  };
  const inspect = (name: string, report: string) => ({
    host: { member: { name }, download } as Host,
    facts: parseHostFacts(`architecture x86_64\n${report}`),
  });
  const [peer, target] = [inspect('m1', reports[0]), inspect('m2', reports[1])];
  const layout = hostLayoutFor(plan);
  const dir = temporaryFolder(t);
  const context = {
    plan,
    dir,
    dirState: onDisk(dir),
    layout,
    signal: new AbortController().signal,
    report: silentReporter,
    downloads: new Downloads(),
  };
  const release = await new ReleaseResolver(context as HostContext, {}, [peer, target]).forMember(target);
  return { release, fetched };
}

const onLinux = process.platform === 'linux' ? test : test.skip;

const cases: readonly (readonly [title: string, peer: string, own: string, copied?: string, planned?: string])[] = [
  ['an empty host gets the etcd that Quorate installed on the others', ours, '', '3.6.1'],
  ["an empty host gets the etcd of the others' package", packaged('3.4.23'), '', '3.4.23'],
  ['a new host with a package gets the etcd that Quorate installed', ours, packaged('3.4.23'), '3.6.1'],
  ['a new host keeps its package if the others run one', packaged('3.4.23'), packaged('3.4.30')],
  ['a member keeps its etcd if the others have another', ours, member('m2') + packaged('3.5.1')],
  ["a member gets the plan's etcd from a host that has it", ours, member('m2') + packaged('3.5.1'), '3.6.1', '3.6.1'],
];

for (const [title, peer, own, copied, etcdVersion] of cases)
  onLinux(title, async (t) => {
    const { release, fetched } = await resolve(t, etcdVersion ? { etcdVersion } : {}, [member('m1') + peer, own]);
    t.deepEqual([release?.version, fetched.length], [copied, copied === undefined ? 0 : 1]);
  });

test("the etcd of another cluster's host is not copied", async (t) => {
  await t.throwsAsync(resolve(t, {}, [member('m1', 'other') + ours, '']), { message: /^can't download/ });
});

for (const [run, id] of [
  ['systemd', `/opt/quorate/${version}-aaaaaaaa`],
  ['static-pod', `localhost/quorate:${version}@aaaaaaaa`],
] as const)
  test(`a host with this build keeps its release, and nothing is fetched: ${run}`, async (t) => {
    const report = `${member('m2')}program ${id}\nnode 22.1.0\ncode ${codeId}\n`;
    const { release, fetched } = await resolve(t, { engine: 'included', run }, ['', report]);
    t.deepEqual([release?.id, fetched], [id, []]);
  });

test('the result of a rollout names the old and the new release once for all members', (t) => {
  const name = (of: string, build: string, nodeVersion = '24.1.0') => ({
    id: `/opt/quorate/${of}-${build.repeat(8)}`,
    version: of,
    nodeVersion,
  });
  const from = name('1.9.0', 'a');
  const targets = [name('1.10.0', 'b'), name('1.10.0', 'c'), name('1.8.0', 'b', '22.1.0'), name('1.9.0', 'b'), from];
  t.deepEqual(
    describeReleaseChanges(targets.map((to, at) => ({ member: `m${at + 1}`, product: 'Quorate', from, to }))),
    [
      'upgraded Quorate from 1.9.0 to 1.10.0 on m1, m2',
      'downgraded Quorate from 1.9.0 to 1.8.0 on m3, with Node.js 22.1.0',
      'replaced Quorate 1.9.0 (aaaaaaaa, Node.js 24.1.0) with 1.9.0 (bbbbbbbb, Node.js 24.1.0) on m4',
    ],
  );
});
