// How long `apply --live` takes to find that nothing has to change.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bootServers } from '../test/servers/boot.ts';
import { releasedMain } from '../test/support/released.ts';
import { Teardowns } from '../test/support/teardowns.ts';
import { type Cluster, type EngineName, engines, quorate } from './clusters.ts';
import { median } from './figures.ts';
import { run, secondsOf } from './processes.ts';
import { measure, type Round, type Section, sectionOf } from './section.ts';

const commitOf030 = '20460992';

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

/** Each version is timed on hosts that have its own release, so the two can't alternate. */
async function measureOnServers(engine: EngineName, dir: string, rounds: number): Promise<Round> {
  const teardowns = new Teardowns();
  try {
    const { servers, sshConfig, admin } = await bootServers(teardowns, 3);
    const plan = {
      version: 1,
      cluster: { name: 'bench', engine, run: 'systemd', ssh: { config: sshConfig, user: 'admin' } },
      members: servers.map(({ address }, at) => ({ name: `m${at + 1}`, host: address })),
    };
    mkdirSync(dir);
    writeFileSync(join(dir, 'quorate.yaml'), JSON.stringify(plan));
    const time = async (bin: string, words: readonly string[]): Promise<number> => {
      const call = (...more: string[]) => run(...admin(process.execPath, bin, ...words, ...more, '--dir', dir));
      await call('--yes', ...(engine === 'etcd' ? ['--etcd', '/usr/bin/etcd'] : []));
      const seconds: number[] = [];
      for (let round = 0; round < rounds; round += 1) seconds.push(await secondsOf(() => call()));
      return median(seconds);
    };
    const deploy = await time(await releasedMain(commitOf030), ['deploy']);
    const apply = await time(quorate, applyNothing);
    return { 'deploy of 0.3.0, s': deploy, 'apply --live, s': apply, 'apply / deploy': apply / deploy };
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
