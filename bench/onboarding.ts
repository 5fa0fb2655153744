// Times `status`, `user add` and `user remove` on three local members, optionally beside another build of Quorate.

import { type Cluster, quorate } from './clusters.js';
import { run, secondsOf } from './processes.js';
import { measure, type Round, type Section, sectionOf } from './section.js';

async function timeCommands(program: string, { dir }: Cluster, name: string): Promise<Round> {
  const time = (...args: readonly string[]): Promise<number> =>
    secondsOf(() => run(process.execPath, [program, ...args, '--dir', dir]));
  return {
    'status, s': await time('status'),
    'user add, s': await time('user', 'add', name, '--role', 'app-writer'),
    'user remove, s': await time('user', 'remove', name, '--yes'),
  };
}

/**
 * Both builds work on the same clusters, in turn.
 * @param baseline - the `main.js` of the other build
 */
export async function measureOnboarding(
  clusters: readonly Cluster[],
  rounds: number,
  baseline: string | undefined,
): Promise<Section> {
  const loadOf = (program: string, prefix: string) => (cluster: Cluster, round: number) =>
    timeCommands(program, cluster, `${prefix}${round}`);
  const loads = {
    'this build': loadOf(quorate, 'new'),
    ...(baseline !== undefined && { baseline: loadOf(baseline, 'old') }),
  };
  return sectionOf(await measure(clusters, rounds, loads));
}
