// How long `apply` takes, mostly to find that nothing has to change.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import which from 'which';
import { stringify } from 'yaml';
import { bootServers } from '../test/servers/boot.ts';
import { Teardowns } from '../test/support/teardowns.ts';
import { type Cluster, type EngineName, engines, quorate } from './clusters.ts';
import { median } from './figures.ts';
import { run, secondsOf } from './processes.ts';
import { measure, type Round, type Section, sectionOf } from './section.ts';

/** Without `--yes`, it fails if there is a change. */
const applyNothing = ['apply', '--live'];

export const measureLocalApply = async (clusters: readonly Cluster[], rounds: number): Promise<Section> =>
  sectionOf(
    await measure(clusters, rounds, {
      'three local members': async ({ dir }) => ({
        'apply --live, s': await secondsOf(() => run(process.execPath, [quorate, ...applyNothing, '--dir', dir])),
      }),
    }),
  );

/** Installs a cluster on three containers. Then it times an administrator's apply, and a job's, which has no DIR. */
async function measureOnServers(engine: EngineName, folder: string, rounds: number): Promise<Round> {
  const teardowns = new Teardowns();
  const [dir, planFile, keyFile] = [join(folder, 'quorate'), join(folder, 'plan.yaml'), join(folder, 'key.txt')];
  try {
    const { servers, sshConfig, admin } = await bootServers(teardowns, 3);
    const call = (...words: readonly string[]) => run(...admin(process.execPath, quorate, ...words));
    const identity = await generateX25519Identity();
    const plan = {
      version: 1,
      cluster: { name: 'bench', engine, run: 'systemd', ssh: { config: sshConfig, user: 'admin' } },
      members: servers.map(({ address }, at) => ({ name: `m${at + 1}`, host: address })),
      admins: [{ name: 'ci', key: await identityToRecipient(identity) }],
      access: { users: [] as object[] },
    };
    mkdirSync(dir, { recursive: true });
    for (const file of [planFile, join(dir, 'quorate.yaml')]) writeFileSync(file, stringify(plan));
    await call(...applyNothing, '--yes', '--dir', dir, ...(engine === 'etcd' ? ['--etcd', which.sync('etcd')] : []));
    const { fingerprint } = JSON.parse(await call('status', '--json', '--dir', dir));
    writeFileSync(keyFile, `${identity}\n# ${fingerprint}\n`, { mode: 0o600 });

    const time = async (work: (round: number) => Promise<unknown>): Promise<number> => {
      const seconds: number[] = [];
      for (let round = 0; round < rounds; round += 1) seconds.push(await secondsOf(() => work(round)));
      return median(seconds);
    };
    const job = () => call('apply', '--plan', planFile, '--identity', keyFile, '--yes');
    return {
      'apply, s': await time(() => call(...applyNothing, '--dir', dir)),
      'apply --plan, s': await time(job),
      'with a new user, s': await time((round) => {
        plan.access.users.push({ name: `new${round}`, roles: [] });
        writeFileSync(planFile, stringify(plan));
        return job();
      }),
    };
  } finally {
    await teardowns.run();
  }
}

export const measureServerApply = async (folder: string, rounds: number): Promise<Section> =>
  sectionOf(
    await measure(
      engines.map((engine) => ({ engine })),
      1,
      {
        'three servers': ({ engine }) => measureOnServers(engine, join(folder, `servers-${engine}`), rounds),
      },
    ),
  );
