// The job of docs/how-to/automation.md is killed before a write to a host, and its DIR is lost. A colleague then revokes
// a role, and the next job has to finish. QUORATE_TEST_SIZE=large tries every write on both
// engines, from number KILLED_JOB_FIRST on.

import { writeFile } from 'node:fs/promises';
import type { ExecutionContext } from 'ava';
import which from 'which';
import type { EngineName } from '../../wizard/plan/plan.ts';
import { bothEngines, testEngine } from '../support/engines.ts';
import { binaryOf, withVersions } from '../support/etcd-releases.ts';
import '../support/restore-environment.ts';
import { join } from 'node:path';
import { shared } from '../support/shared-fixture.ts';
import { sized } from '../support/size.ts';
import { interruptingSsh, type KillPoint } from './killed-job.ts';
import { createAgeKey, createRepository, revokeAndCommit, serveEtcd } from './pipeline.ts';
import { withCommandHost } from './quorate.ts';
import { bootServers, onServersWith } from './servers.ts';
import { clientOf } from './site.ts';
import { setVersion, twoVersions } from './two-versions.ts';

const triesAll = sized(false, true);
/** Continues a search that was cut short. */
const firstWrite = Number(process.env.KILLED_JOB_FIRST ?? 1);
/** With two hosts, a step can also reach only some of them, and the search takes half the time. */
const hostCount = sized<2 | 3>(3, 2);
const lastMember = `m${hostCount}`;
/** Each round uses up two users. */
const maxRounds = sized(2, 40);
/** Debian has the first pair. A second round of the upgrade needs a downgrade, which 3.4 does not allow. */
const etcdBinaries = (): readonly string[] =>
  triesAll ? [binaryOf('3.5'), binaryOf('3.6')] : [binaryOf('3.4'), which.sync('etcd-3.5')];

async function setUp(t: ExecutionContext, engine: EngineName, memberCount: number) {
  const network = withCommandHost(t, await bootServers(t, hostCount));
  const versions = engine === 'etcd' ? await serveEtcd(t, network, etcdBinaries()) : [];
  const repository = await createRepository(t, network);
  const [kim, jobKey] = [await repository.clone('kim'), await createAgeKey(t, 'ci')];
  const members = network.servers.map(({ address }, at) => `  - { name: m${at + 1}, host: ${address} }\n`);
  const users = Array.from({ length: maxRounds }, (_, round) => [`ann${round}`, `bob${round}`]).flat();
  await writeFile(
    kim.planFile,
    `version: 1
cluster:
  name: demo
  engine: ${engine}${engine === 'etcd' ? `\n  etcdVersion: ${versions[0]}` : ''}
  run: systemd
  settings: { snapshot-count: 5000 }
  ssh: { config: ${network.sshConfig} }
pki: { keyType: ecdsa-p256 }
members:
${members.slice(0, memberCount).join('')}admins: [${kim.key.entry}, ${jobKey.entry}]
access:
  roles: [{ name: writer, permissions: [{ access: readwrite, prefix: /app/ }] }]
  users:
${users.map((name) => `    - { name: ${name}, roles: [writer] }\n`).join('')}`,
  );
  await kim.runOk('apply', '--live', '--yes');
  const { fingerprint } = JSON.parse((await kim.quorate('status', '--json')).stdout);
  for (const key of [kim.key, jobKey]) await key.trust(fingerprint);
  await kim.shell('git add .; git commit -m Install; git push -u origin main');
  const root = await clientOf(t, network, kim, 'root');
  const pull = () => kim.shell('quorate pull --identity "$AGE_KEY"');
  return { t, network, versions, repository, kim, jobKey, members, root, pull };
}

type Site = Awaited<ReturnType<typeof setUp>>;

interface Row {
  readonly title: string;
  readonly engines: readonly EngineName[];
  readonly memberCount?: number;
  /** The points that the default size tries. */
  readonly sample: readonly KillPoint[];
  /** Edits the plan, and returns the check that the edit has taken effect. */
  edit(site: Site, round: number): Promise<() => Promise<void>>;
}

const installationsOf = shared(twoVersions);

const sampledOn = (engine: EngineName): readonly EngineName[] => (triesAll ? bothEngines : [testEngine(engine)]);

const rows: readonly Row[] = [
  {
    title: 'a setting',
    engines: sampledOn('etcd'),
    sample: [
      { action: 'restart', number: 2 },
      { action: 'restart', number: 3, signal: 'TERM' },
    ],
    async edit({ t, kim, network }, round) {
      await kim.edit(/snapshot-count: \d+/, `snapshot-count: ${6000 + round}`);
      return async () => {
        for (const host of network.servers) {
          const loaded = await host.run(`grep -ahoz '^ETCD_SNAPSHOT_COUNT=.*' /proc/[0-9]*/environ || true`);
          t.deepEqual(new Set(loaded.match(/\d+/g)), new Set([String(6000 + round)]), host.name);
        }
      };
    },
  },
  {
    title: 'an upgrade',
    engines: ['etcd'],
    sample: [{ action: 'restart', number: 2 }],
    async edit(site) {
      const { t, kim, root, versions, repository, jobKey } = site;
      const [older = '', newer = ''] = versions;
      if ((await root('endpoint', 'status')).includes(`, ${newer},`)) {
        await kim.edit(newer, older);
        await kim.shell('git commit -am Downgrade; git push');
        t.like(await repository.apply(jobKey.file), { code: 0 });
      }
      await kim.edit(older, newer);
      return async () => {
        const status = await root('endpoint', 'status', '--cluster');
        t.is(status.split('\n').filter((line) => line.includes(`, ${newer},`)).length, hostCount, status);
      };
    },
  },
  {
    title: 'an upgrade',
    engines: ['included'],
    sample: [{ action: 'restart', number: 2 }],
    async edit({ t, kim, network, repository }, round) {
      const [, installation] = await installationsOf(t);
      const version = `99.0.${round + 1}`;
      await setVersion(installation, version);
      await repository.install(join(installation, 'dist/bundle/main.js'));
      await kim.edit(/$/, `# Quorate ${version}\n`);
      return async () => {
        for (const host of network.servers)
          t.regex(
            await host.run('readlink /proc/$(systemctl show -p MainPID --value quorate)/exe'),
            new RegExp(`/${version}-`),
          );
      };
    },
  },
  {
    title: 'a new member',
    engines: sampledOn('included'),
    memberCount: hostCount - 1,
    sample: [
      { action: 'start', number: 1 },
      { action: 'confirm', number: 1 },
    ],
    async edit({ t, kim, root, members, pull }, round) {
      await pull();
      if (round > 0) await kim.runOk('member', 'remove', lastMember, '--yes');
      await kim.edit(/^admins:/m, `${members.at(-1)}$&`);
      return async () =>
        void t.is((await root('member', 'list')).match(/, started, m\d, .*, false$/gm)?.length, hostCount);
    },
  },
  {
    title: 'a revocation',
    // Only etcd also owes a restart.
    engines: sampledOn('etcd'),
    sample: [
      { action: 'record', number: 1 },
      { action: 'upload_files', number: 3 },
    ],
    async edit({ t, kim, network, root }, round) {
      const bob = await clientOf(t, network, kim, `bob${round}`);
      t.is(await bob('put', '/app/a', '1'), 'OK');
      await kim.edit(new RegExp(`^ +- \\{ name: bob${round},.*\\n`, 'm'), '');
      return async () => {
        // Unlike a put, this needs no role, so only the revoked certificate can make it fail.
        t.is(await bob('member', 'list'), 'refused');
        t.notRegex(await root('user', 'list'), new RegExp(`^bob${round}$`, 'm'));
      };
    },
  },
];

/** @returns False if the job has ended before it reached the point. */
async function tryPoint(site: Site, row: Row, point: KillPoint, round: number): Promise<boolean> {
  const { t, network, repository, kim, jobKey } = site;
  const ann = await clientOf(t, network, kim, `ann${round}`);
  const verify = await row.edit(site, round);
  await kim.shell('git commit -am Edit; git push');
  const ssh = await interruptingSsh(t, point);
  const killed = await repository.applyWith(jobKey.file, ssh.folder);
  const write = await ssh.stoppedBefore();
  // A search takes many minutes, and AVA prints `t.log` only at its end.
  process.stdout.write(`${JSON.stringify(point)}: ${write ?? 'not reached'}\n`);
  t.is(killed.code, write === undefined ? 0 : { KILL: 137, TERM: 130 }[point.signal ?? 'KILL'], killed.output);

  // A killed job's lease expires after a minute. Only the first round waits for that.
  const leases = '/run/quorate-admin.lease';
  for (const host of network.servers)
    if (point.signal === 'TERM') t.is(await host.run(`cat ${leases}`), '');
    else if (round > 0) await host.run(`rm -f ${leases}`);
  await kim.shell(revokeAndCommit.replace('revoke ann', `revoke ann${round}`));
  t.is(await ann('put', '/app/a', '1'), 'refused');

  const next = await repository.apply(jobKey.file);
  t.is(next.code, 0, next.output);
  t.regex(next.output, /^demo matches its plan/m);
  await verify();
  t.is(await ann('put', '/app/a', '1'), 'refused');
  return write !== undefined;
}

const tools = onServersWith('git', 'etcdctl', 'python3', 'etcd-3.5');
const withEtcd = withVersions(triesAll ? ['3.5', '3.6'] : ['3.4'], tools);

for (const row of rows)
  for (const engine of row.engines)
    (engine === 'etcd' ? withEtcd : tools).serial(
      `after a job is killed during ${row.title}, a revocation works and the next job finishes (${engine})`,
      async (t) => {
        if (triesAll) t.timeout(3 * 60 * 60_000);
        const site = await setUp(t, engine, row.memberCount ?? hostCount);
        let round = 0;
        if (triesAll) while (await tryPoint(site, row, { number: firstWrite + round }, round)) round += 1;
        else for (const point of row.sample) t.true(await tryPoint(site, row, point, round++), JSON.stringify(point));
      },
    );
