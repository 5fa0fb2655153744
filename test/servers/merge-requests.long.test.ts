// A cluster is run by merge requests alone, with the jobs of docs/how-to/automation.md, beside a writer.

import { readFile, writeFile } from 'node:fs/promises';
import type { ExecutionContext } from 'ava';
import type { EngineName } from '../../wizard/plan/plan.ts';
import { testEngine } from '../support/engines.ts';
import { binaryOf, withVersions } from '../support/etcd-releases.ts';
import { temporaryFolder } from '../support/folders.ts';
import '../support/restore-environment.ts';
import { until } from '../support/wait.ts';
import { bootInstalledServers } from './installed.ts';
import { createAgeKey, createRepository, planJob, serveEtcd } from './pipeline.ts';
import { withCommandHost } from './quorate.ts';
import { onServersWith } from './servers.ts';
import { clientOf } from './site.ts';
import { underLoad } from './under-load.ts';

async function install(t: ExecutionContext, engine: EngineName) {
  const network = withCommandHost(t, await bootInstalledServers(t, 5));
  const versions = engine === 'etcd' ? await serveEtcd(t, network, [binaryOf('3.5'), binaryOf('3.6')]) : [];
  const repository = await createRepository(t, network);
  const [kim, jobKey] = [await repository.clone('kim'), await createAgeKey(t, 'ci')];
  const members = network.servers.slice(0, 3).map(({ address }, at) => `  - { name: m${at + 1}, host: ${address} }\n`);
  await writeFile(
    kim.planFile,
    `version: 1
cluster:
  name: demo
  engine: ${engine}${engine === 'etcd' ? `\n  etcdVersion: ${versions[0]}` : ''}
  run: systemd
  ssh: { config: ${network.sshConfig} }
pki: { keyType: ecdsa-p256 }
members:
${members.join('')}admins: [${kim.key.entry}, ${jobKey.entry}]
upkeep: { onHosts: true }
access:
  roles:
    - { name: writer, permissions: [{ access: readwrite, prefix: /app/ }] }
  users:
    - { name: app, roles: [writer] }
`,
  );
  await kim.runOk('apply', '--live', '--yes');
  const { fingerprint } = JSON.parse((await kim.quorate('status', '--json')).stdout);
  for (const key of [kim.key, jobKey]) await key.trust(fingerprint);
  await kim.shell('git add .; git commit -m Install; git push -u origin main');

  /** Sends Kim's edit through a merge request, and both jobs. */
  async function merge(listed: RegExp, { commit = 'git commit -am Edit', code = 0 } = {}) {
    await kim.shell(`${commit}; git push --force origin HEAD:request`);
    const review = await repository.review('request');
    t.is(review.code, 0, review.output);
    t.regex(review.output, listed);
    await kim.shell('git push');
    const job = await repository.apply(jobKey.file);
    t.log(job.output);
    t.is(job.code, code, job.output);
    t.false(job.output.includes(job.scratch), job.output);
    return job;
  }

  /** Adds a user to the plan. The result connects with nothing but a job's output and the user's age key. */
  async function addUser(name: string, fields: string) {
    const key = await createAgeKey(t, name);
    await kim.edit(/^ {2}users:\n/m, `$&    - { name: ${name}, ${fields}, recipient: ${key.recipient} }\n`);
    return async ({ kits }: { readonly kits: string }) => {
      const dir = temporaryFolder(t);
      await kim.shell(`cd ${dir}; quorate user kit ${kits}/${name}.kit --identity ${key.file} --out users/${name}`);
      return clientOf(t, network, { dir }, name);
    };
  }

  const root = await clientOf(t, network, kim, 'root');
  return { t, network, versions, repository, kim, jobKey, merge, addUser, root };
}

type Site = Awaited<ReturnType<typeof install>>;

async function changeUsers({ t, kim, merge, addUser }: Site): Promise<void> {
  const end = new Date(Date.now() + 120_000).toISOString().replace(/\.\d+/, '');
  await kim.edit(/^ {2}roles:\n/m, '$&    - { name: shop, permissions: [{ access: readwrite, prefix: /shop/ }] }\n');
  const openKits = [
    await addUser('ann', 'roles: [shop]'),
    await addUser('bob', 'roles: [shop]'),
    await addUser('contractor', `roles: [shop], until: { shop: '${end}' }`),
  ];
  const joined = await merge(/kit of ann/);
  const team = await Promise.all(openKits.map((open) => open(joined)));
  const writes = (): Promise<string[]> => Promise.all(team.map((client) => client('put', '/shop/a', '1')));
  t.deepEqual(await writes(), ['OK', 'OK', 'OK']);

  await kim.edit(/.*name: bob.*\n/, '');
  await merge(/user bob/);
  await until("the end of the contractor's access", async () => (await writes())[2] === 'refused', 300_000);
  t.true(Date.now() >= Date.parse(end));
  t.deepEqual(await writes(), ['OK', 'refused', 'refused']);
}

async function changeSetting({ t, kim, merge, root }: Site): Promise<void> {
  const putLarge = (): Promise<string> => root('put', '/large', 'x'.repeat(50_000));
  await kim.edit('  run: systemd\n', '$&  settings: { max-request-bytes: 20000 }\n');
  await merge(/max-request-bytes/);
  t.regex(await putLarge(), /request is too large/);
  await merge(/max-request-bytes/, { commit: 'git revert --no-edit HEAD' });
  t.is(await putLarge(), 'OK');
}

async function changeMembers({ t, network, kim, merge, addUser, root }: Site): Promise<void> {
  const [h1, h2, h3, h4, h5] = network.servers;
  const voters = async (): Promise<string[]> =>
    [...(await root('member', 'list')).matchAll(/, started, (m\d), https:..([\d.]+).*, false$/gm)]
      .map(([, name, host]) => `${name} ${host}`)
      .sort();
  await kim.edit(/^admins:/m, `  - { name: m4, host: ${h4.address} }\n$&`);
  t.notRegex((await merge(/member m4/)).output, /warning: m4/);
  t.is((await voters()).length, 4);

  // With a host down, a job applies what it can, and says so.
  await h2.stop();
  const openKit = await addUser('cy', 'roles: [writer]');
  await kim.edit('  run: systemd\n', '$&  settings: { snapshot-count: 5000 }\n');
  const partial = await merge(/user cy/, { code: 1 });
  t.regex(partial.output, /^cy gains readwrite prefix \/app\/$.*^error: m2: /ms);
  t.is(await (await openKit(partial))('put', '/app/cy', '1'), 'OK');

  await kim.edit(`host: ${h2.address}`, `host: ${h5.address}, replaces: ${h2.address}`);
  await merge(/member m2 +is replaced/);
  await kim.edit(`host: ${h3.address}`, '$&, removed: true');
  await merge(/member m3 +leaves/);
  t.deepEqual(await voters(), [`m1 ${h1.address}`, `m2 ${h5.address}`, `m4 ${h4.address}`]);
}

async function upgradeEtcd({ t, network, versions: [older = '', newer = ''], kim, merge, root }: Site): Promise<void> {
  const countOn = async (version: string): Promise<number> =>
    (await root('endpoint', 'status', '--cluster')).split(`, ${version},`).length - 1;
  await kim.edit(older, newer);
  const { output } = await merge(/etcd/);
  t.is(await countOn(newer), 3);
  const [, snapshot] = /saved a snapshot to (\S+) on the hosts of m1, m2, m4/.exec(output) ?? [];
  t.regex(await network.servers[3].run(`stat -c '%a %s' ${snapshot}`), /^600 \d{5,}/);
  await merge(/etcd/, { commit: 'git revert --no-edit HEAD' });
  t.is(await countOn(older), 3);
}

const tools = onServersWith('git', 'etcdctl', 'python3');

for (const engine of ['included', 'etcd'] as const)
  (engine === 'etcd' ? withVersions(['3.5', '3.6'], tools) : tools).serial(
    `merge requests change users, settings and members, and no write fails (${engine})`,
    async (t) => {
      const site = await install(t, engine);
      const { network, repository, kim, jobKey } = site;
      const work = async (): Promise<void> => {
        await changeUsers(site);
        // A job treats a setting alike on both engines, and `changeMembers` has one too.
        if (engine === testEngine('etcd')) await changeSetting(site);
        await changeMembers(site);
        if (engine === 'etcd') await upgradeEtcd(site);
      };
      await underLoad(t, network, kim.dir, work, { pauseMs: 200, lost: [network.servers[1]] });

      const last = await repository.apply(jobKey.file, planJob);
      t.is(last.code, 0, last.output);
      const committed = await readFile(kim.planFile, 'utf8');
      await kim.shell('quorate pull --identity "$AGE_KEY"');
      t.is(await readFile(kim.planFile, 'utf8'), committed);
    },
  );
