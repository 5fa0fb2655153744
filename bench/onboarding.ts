// Times `status`, `user add` and `user remove` on three local members.

import { type Cluster, quorate } from './clusters.ts';
import { run, secondsOf } from './processes.ts';
import { measure, type Round, type Section, sectionOf } from './section.ts';

async function timeCommands({ dir }: Cluster, round: number): Promise<Round> {
  const name = `new${round}`;
  const time = (...args: readonly string[]): Promise<number> =>
    secondsOf(() => run(process.execPath, [quorate, ...args, '--dir', dir]));
  return {
    'status, s': await time('status'),
    'user add, s': await time('user', 'add', name, '--role', 'app-writer'),
    'user remove, s': await time('user', 'remove', name, '--yes'),
  };
}

export const measureOnboarding = async (clusters: readonly Cluster[], rounds: number): Promise<Section> =>
  sectionOf(await measure(clusters, rounds, { commands: timeCommands }));
