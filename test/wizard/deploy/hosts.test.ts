import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { defaultPlan, type Member, type Plan } from '../../../wizard/plan/plan.js';
import { hostTasks, isNothing, type Wanted } from '../../../wizard/rollout/planner.js';
import { type Facts, parseFacts } from '../../../wizard/runtime/hosts/facts.js';
import { hostFindings } from '../../../wizard/runtime/hosts/preflight.js';
import { Connections } from '../../../wizard/runtime/hosts/ssh.js';
import { survey } from '../../../wizard/runtime/hosts/survey.js';
import { memberTree } from '../../../wizard/workspace/layout.js';
import { temporaryFolder } from '../../certificates.js';

const member: Member = { name: 'm1', host: '10.0.0.1', clientPort: 2379, peerPort: 2380, addresses: [] };
const plan: Plan = { ...defaultPlan, cluster: { name: 'demo', engine: 'included', run: 'systemd' }, members: [member] };

const answer = (clock: number): string => `clock ${clock}
architecture x86_64
systemd 252
free 20000000
sync 210
state inactive
port 0100007F:0016
port 00000000000000000000000001000000:0CEA
program 
`;

const facts = (more = '', clock = 1000): Facts => parseFacts(answer(clock) + more, { from: 1000, to: 1200 });
const program = { version: '0.1.0', architecture: 'x86_64' };

test('a host says what it is like, and the difference of clocks is only what the answer could not take', (t) => {
  const found = facts('data log\ndata store\nsetting ETCD_NAME=m1\nrestart due\n', 1100);
  t.like(found, { architecture: 'x86_64', systemd: 252, syncMs: 0.21, aheadMs: 0, runs: false, restartDue: true });
  t.deepEqual(found.data, ['log', 'store']);
  t.deepEqual([...found.ports], [22, 3306]);
  t.deepEqual([...found.settings], [['ETCD_NAME', 'm1']]);
  t.is(facts('', 5000).aheadMs, 3800);
  t.is(facts('', 400).aheadMs, -600);
});

const unfit = test.macro<[string, Facts, RegExp, Partial<Plan['cluster']>?]>({
  exec(t, _title, found, said, cluster = {}) {
    const findings = hostFindings({ ...plan, cluster: { ...plan.cluster, ...cluster } }, member, found, program);
    t.regex(findings.map(({ what }) => what).join('\n'), said);
  },
  title: (_, title) => `a member is not brought to a host ${title}`,
});

test('a plain server is fit', (t) => t.deepEqual(hostFindings(plan, member, facts(), program), []));
test(unfit, 'whose clock is wrong', facts('', 200_000), /clock is 199 s ahead/);
test(unfit, 'that is nearly full', { ...facts(), freeBytes: 1e8 }, /only 0\.1 GB of disk space are free/);
test(unfit, 'of another architecture', { ...facts(), architecture: 'aarch64' }, /processor is aarch64/);
test(unfit, 'whose port is taken', facts('port 00000000:094B\n'), /^port 2379 is in use by another program$/);
test(unfit, 'with foreign data', facts('data store\n'), /has data of another installation/);
test(
  unfit,
  "with another cluster's data",
  facts('data store\nsetting ETCD_NAME=m1\nsetting ETCD_INITIAL_CLUSTER_TOKEN=other\n'),
  /data of member m1 of cluster other/,
);
test(unfit, 'with an etcd that takes any certificate for a member', facts('etcd 3.3.25\n'), /older than 3\.4/, {
  engine: 'etcd',
});

const upgrade = test.macro<[string, string, RegExp]>({
  exec(t, present, next, said) {
    const found = facts(
      `data member\nsetting ETCD_NAME=m1\nsetting ETCD_INITIAL_CLUSTER_TOKEN=demo\netcd ${present}\n`,
    );
    const withEtcd: Plan = { ...plan, cluster: { ...plan.cluster, engine: 'etcd' } };
    const findings = hostFindings(withEtcd, member, found, { ...program, version: next });
    t.regex(findings.map(({ what, hint }) => `${what}; ${hint}`).join('\n'), said);
  },
  title: (_, present, next) => `etcd ${present} on a host and ${next} to bring`,
});

test(upgrade, '3.4.23', '3.5.16', /^$/);
test(upgrade, '3.5.16', '3.5.9', /^$/);
test(upgrade, '3.4.23', '3.6.0', /can't be upgraded .*; first upgrade all members to 3\.5$/);
test(upgrade, '3.6.0', '3.5.32', /can't go back from etcd 3\.6\.0 to 3\.5\.32/);
test(upgrade, '3.5.31', '3.6.0', /needs 3\.5\.32 or later/);

for (const [title, lines, said] of [
  ['an older version', 'foreign-version 3.4.23\n', /can't be upgraded from etcd 3\.4\.23 to 3\.6\.0/],
  ['its log elsewhere', 'foreign-version 3.5.32\nforeign-log elsewhere\n', /write-ahead log is in a folder of its own/],
] as const) {
  test(`an etcd with ${title} is not taken over`, (t) => {
    const found = facts(`foreign /srv/etcd\netcd 3.6.0\n${lines}`);
    const withEtcd: Plan = { ...plan, cluster: { ...plan.cluster, engine: 'etcd' } };
    const findings = hostFindings(withEtcd, member, found, { ...program, version: '3.6.0' }, true);
    t.regex(findings.map(({ what }) => what).join('\n'), said);
  });
}
test(upgrade, '3.5.32', '3.6.0', /^$/);

const digest = 'a'.repeat(64);
const wanted: Wanted = {
  engine: 'included',
  files: new Map([
    ['/etc/quorate/server.crt', digest],
    ['/etc/quorate/member.env', digest],
  ]),
  settings: new Map([
    ['ETCD_NAME', 'm1'],
    ['ETCD_INITIAL_CLUSTER', 'm1=a,m2=b'],
  ]),
  ...{ isPod: false, program: undefined, data: false, restart: false },
};
const placed = `state active\nfile ${digest}  /etc/quorate/server.crt\nfile ${digest}  /etc/quorate/member.env\nsetting ETCD_NAME=m1\n`;
const running = (text: string): Facts => parseFacts(text + answer(0), { from: 0, to: 1 });

test('only what differs is done, and a member is restarted only for what it does not notice', (t) => {
  t.true(isNothing(hostTasks(wanted, running(placed))));
  const renewed = running(placed.replace(`${digest}  /etc/quorate/server`, `${'b'.repeat(64)}  /etc/quorate/server`));
  t.like(hostTasks(wanted, renewed), { files: ['/etc/quorate/server.crt'], member: 'keep' });
  const grown = running(placed.replace(`${digest}  /etc/quorate/member`, `${'b'.repeat(64)}  /etc/quorate/member`));
  t.like(hostTasks(wanted, grown), { files: ['/etc/quorate/member.env'], member: 'keep' });
  const renamed = running(
    placed
      .replace(`${digest}  /etc/quorate/member`, `${'b'.repeat(64)}  /etc/quorate/member`)
      .replace('NAME=m1', 'NAME=m2'),
  );
  t.like(hostTasks(wanted, renamed), { member: 'restart' });
  t.like(hostTasks({ ...wanted, program: '/opt/quorate/2/bin' }, running(placed)), {
    program: true,
    member: 'restart',
  });
  t.like(hostTasks(wanted, running(`${placed}restart due\n`)), { files: [], member: 'restart' });
});

/** Puts an `ssh` into PATH that takes half a second and answers as a plain server does. */
async function withSlowHosts(t: ExecutionContext): Promise<string> {
  const folder = await temporaryFolder(t);
  const ssh = join(folder, 'ssh');
  writeFileSync(
    ssh,
    `#!/bin/sh\nsleep 0.5\ncase "$*" in *' id -u') echo 0 ;; *) cat <<'END'\n${answer(Date.now())}END\n;; esac\n`,
  );
  chmodSync(ssh, 0o755);
  process.env.PATH = `${folder}${delimiter}${process.env.PATH}`;
  return folder;
}

test.serial('fifty hosts are looked at in about the time of one', async (t) => {
  const dir = await withSlowHosts(t);
  const members = Array.from({ length: 50 }, (_, at) => ({ ...member, name: `m${at}`, host: `10.0.0.${at + 1}` }));
  for (const { name } of members) mkdirSync(join(dir, memberTree(name), 'etc'), { recursive: true });
  const connections = await Connections.open();
  const look = async (chosen: readonly Member[]): Promise<number> => {
    const from = performance.now();
    const targets = await survey({
      ...{ plan: { ...plan, members }, dir, members: chosen, connections, program: undefined, adopted: new Set() },
      ...{ mayAsk: false, restart: false, restore: false, signal: new AbortController().signal, say: () => {} },
    });
    t.is(targets.length, chosen.length);
    return performance.now() - from;
  };
  const one = await look(members.slice(0, 1));
  const all = await look(members);
  t.log(`one: ${one.toFixed(0)} ms, fifty: ${all.toFixed(0)} ms`);
  t.true(all < 10 * one);
});

test.serial('a host that closes new connections because it is busy is asked again', async (t) => {
  const folder = await temporaryFolder(t);
  const asked = join(folder, 'asked');
  const ssh = join(folder, 'ssh');
  const closed = 'echo "Connection closed by 10.0.0.1 port 22" >&2; exit 255';
  writeFileSync(ssh, `#!/bin/sh\necho >>'${asked}'\n[ $(wc -l <'${asked}') -gt 2 ] || { ${closed}; }\necho 0\n`);
  chmodSync(ssh, 0o755);
  process.env.PATH = `${folder}${delimiter}${process.env.PATH}`;
  const connections = await Connections.open();
  await connections.to(plan, member, folder).connect(AbortSignal.timeout(20_000));
  t.is(readFileSync(asked, 'utf8').length, 3);
  await connections.close();
});
