import { join } from 'node:path';
import { down, engines, init, project } from './clusters.ts';
import { run, secondsOf } from './processes.ts';
import { measure, type Section, sectionOf } from './section.ts';

async function start(dir: string, basePort: number): Promise<number> {
  const seconds = await init('included', dir, basePort);
  await down(dir);
  return seconds;
}

async function startByHand(dir: string, basePort: number): Promise<number> {
  const script = join(project, 'bench', 'by-hand.sh');
  const seconds = await secondsOf(() => run('timeout', ['60', 'bash', script, dir, String(basePort)]));
  await run('sh', ['-c', `kill $(cat ${dir}/pids)`]);
  return seconds;
}

/**
 * Measures the time from an empty folder to a healthy cluster with auth: ours with one command, etcd's with a shell
 * script.
 */
export const measureStarts = async (folder: string, count: number): Promise<Section> =>
  sectionOf(
    await measure(
      engines.map((engine) => ({ engine })),
      count,
      {
        'empty folder to healthy with auth on': async ({ engine }, n) => {
          const dir = join(folder, `start-${engine}-${n}`);
          const begin = { included: start, etcd: startByHand }[engine];
          return { seconds: await begin(dir, (engine === 'included' ? 21_000 : 22_000) + n * 100) };
        },
      },
    ),
  );
