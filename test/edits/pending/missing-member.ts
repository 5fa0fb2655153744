// Revocations in a cluster that has a member which the plan lacks.

import assert from 'node:assert/strict';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { peerName } from '#pki';
import type { Verification } from '../../../wizard/access/probes/verification.ts';
import type { EngineName } from '../../../wizard/plan/plan.ts';
import { type EtcdctlOptions, etcdctlFor, isAllowed, kitIn, runEtcdctl } from '../../support/etcdctl.ts';
import { endsBroken } from '../../support/final-checks/index.ts';
import { main } from '../../support/quorate.ts';
import { until } from '../../support/wait.ts';
import { Cluster, type Member } from '../cluster.ts';
import { add, remove, set } from '../edit.ts';
import { clientUrl, oldKit, request } from '../observe.ts';
import { startCluster } from '../run.ts';
import type { SiteKind } from '../site.ts';

const connectionOf = (cluster: Cluster, user: string, member: Member): EtcdctlOptions => ({
  ...kitIn(cluster.file(`kits/${user}`), user),
  endpoints: [clientUrl(member)],
  on: cluster.site.onAdminMachine,
});

/** Revokes the user's certificate. Returns what the command reports, and through which members etcdctl still writes. */
async function revoke(cluster: Cluster, user: string) {
  const { code, stdout, stderr } = await cluster.attempt('cert', 'revoke', user, '--yes', '--json');
  assert(stdout !== '', stderr);
  const verifications: readonly Verification[] = JSON.parse(stdout).verifications;
  const unconfirmed = verifications.flatMap(({ member, outcome }) =>
    outcome === 'confirmed' ? [] : `${outcome} ${member}`,
  );
  const accepting = await cluster.atEveryMember(async (member) =>
    (await isAllowed(connectionOf(cluster, user, member), 'put', '/app/a', 'b')) ? member.name : [],
  );
  return { code, unconfirmed, accepting: accepting.flat() };
}

const everywhere = { code: 0, unconfirmed: [], accepting: [] };
const missed = (member: string) => ({ code: 1, unconfirmed: [`refuted ${member}`], accepting: [member] });

const peerUrlOf = ({ host, peerPort }: Member): string => `https://${host}:${peerPort}`;

/** Starts a member beside m1, without a revocation list. */
async function startByHand(cluster: Cluster, member: Member): Promise<void> {
  const [server] = cluster.site.servers;
  const folder = server === undefined ? cluster.file('m4') : '/srv/m4';
  await cp(join(cluster.dir, 'members/m1/etc/quorate'), join(server?.disk ?? '', folder), { recursive: true });
  await cluster.quorate([
    'cert',
    'issue',
    'peer',
    'm4',
    member.host,
    peerName,
    '--out',
    join(server?.disk ?? '', folder),
  ]);
  const quorate = server === undefined ? `${process.execPath} ${main}` : 'quorate';
  const line = [
    cluster.engine === 'etcd' ? 'etcd' : `${quorate} serve`,
    '--name m4 --data-dir data --initial-cluster-state existing',
    `--initial-cluster ${[...cluster.members, member].map((each) => `${each.name}=${peerUrlOf(each)}`).join()}`,
    `--listen-client-urls ${clientUrl(member)} --advertise-client-urls ${clientUrl(member)}`,
    `--listen-peer-urls ${peerUrlOf(member)} --initial-advertise-peer-urls ${peerUrlOf(member)}`,
    '--cert-file server.crt --key-file server.key --trusted-ca-file ca.crt --client-cert-auth',
    '--peer-cert-file m4.crt --peer-key-file m4.key --peer-trusted-ca-file ca.crt --peer-client-cert-auth',
  ];
  await cluster.onHost('m1', `cd ${folder}; setsid -f ${line.join(' ')} </dev/null >log 2>&1`);
}

async function checkOldPlan(t: ExecutionContext, cluster: Cluster): Promise<void> {
  await cluster.edit([remove('members', 'm3'), set('cluster.settings[snapshot-count]', 4321)]);
  t.deepEqual(await revoke(cluster, 'ann'), everywhere);
  const removal = await cluster.quorate(['user', 'remove', 'eve', '--yes', '--json']);
  await request(cluster, oldKit(cluster, 'eve'), 'get /app/a', 'rejected');
  t.like(JSON.parse(removal.stdout), { store: 'removed', stillWorks: [] });

  t.regex((await cluster.quorate(['apply', '--yes'], 1)).stderr, /has the member m3, which the plan lacks/);
  t.deepEqual(await revoke(cluster, 'bob'), everywhere);
  await cp(join(cluster.dir, 'applied.yaml'), cluster.planFile);
  await request(cluster, oldKit(cluster, 'bob'), 'get /app/a', 'rejected');
}

async function checkForeignMember(t: ExecutionContext, cluster: Cluster): Promise<void> {
  const first = cluster.member('m1');
  const added = { name: 'm4', host: first.host, clientPort: cluster.port('client'), peerPort: cluster.port('peer') };
  const root = connectionOf(cluster, 'root', first);
  const addLearner = ['member', 'add', 'm4', '--learner', `--peer-urls=${peerUrlOf(added)}`];
  await until('m4 is added', async () => (await runEtcdctl(root, ...addLearner)).outcome === 'allowed');
  t.deepEqual(await revoke(cluster, 'cy'), { ...everywhere, code: 2, unconfirmed: [`unverified ${peerUrlOf(added)}`] });

  const [, id = ''] = /^(\w+), unstarted/m.exec(await etcdctlFor(root)('member', 'list')) ?? [];
  await startByHand(cluster, added);
  // With auth enabled, only etcd's leader accepts a promotion.
  await until('m4 is promoted', async () => {
    const promote = (member: Member) => runEtcdctl(connectionOf(cluster, 'root', member), 'member', 'promote', id);
    return (await cluster.atEveryMember(promote)).some(({ outcome }) => outcome === 'allowed');
  });
  await until(
    'm4 serves',
    async () => (await runEtcdctl(connectionOf(cluster, 'app', added), 'get', '/app/a')).outcome === 'allowed',
  );
  cluster.members = [...cluster.members, added];
  t.deepEqual(await revoke(cluster, 'dee'), missed('m4'));
  const status = await cluster.attempt('status', '--json');
  t.regex(status.stdout, /revoked certificate of cy still works at m4/);
}

export async function checkMissingMembers(t: ExecutionContext, kind: SiteKind, engine: EngineName): Promise<void> {
  endsBroken(t, 'm4 was added by hand, and has no CRL');
  const cluster = await Cluster.create(t, kind, engine);
  await cluster.edit(
    ['ann', 'bob', 'cy', 'dee', 'eve'].map((name) => add('access.users', { name, roles: ['writer'] })),
  );
  await startCluster(cluster);
  await checkOldPlan(t, cluster);
  await checkForeignMember(t, cluster);
}
