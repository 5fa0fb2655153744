import { randomInt } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { mapConcurrent } from '../../wizard/execution/concurrent.js';
import { judge } from '../judges.js';
import { pairsOf } from './generator.js';
import { runSequence } from './run.js';
import { currentBuilds, describeFailure, runSeed, type SearchOptions, type SeedResult } from './search.js';
import { formatSequence, operationsOn, parseSequence } from './sequence.js';

// The random search. README.md beside this file lists its variables.

const setting = (name: string): string | undefined => process.env[`LIFECYCLE_${name}`] || undefined;
const reports = 'dist/lifecycle';
const maxHoursPerSequence = 1;

async function readOptions(): Promise<SearchOptions> {
  const builds = await currentBuilds();
  return {
    site: setting('SITE') === 'servers' ? 'servers' : 'local',
    builds: setting('BUILD') === 'released' ? { ...builds, underTest: builds.released } : builds,
    length: Number(setting('STEPS') ?? 12),
    shrink: setting('SHRINK') !== 'no',
    focus: setting('FOCUS'),
    without: setting('WITHOUT')?.split(',') ?? [],
  };
}

/** Prints the result at once, because a search can take hours. */
async function report(name: string, trial: SeedResult, { site }: SearchOptions): Promise<void> {
  const failed = trial.shrunk ?? trial;
  const { failure } = failed.result;
  const lines = [`${name} ${failure === undefined ? 'passed' : 'FAILED'}: ${formatSequence(trial.sequence)}`];
  if (failure !== undefined) {
    const file = join(reports, `${site}-${name.replace(' ', '-')}.log`);
    await mkdir(reports, { recursive: true });
    await writeFile(file, `${failure.message}\n\n${failure.transcript}\n`);
    lines.push(describeFailure(failed, site), `commands and logs: ${file}`);
  }
  process.stderr.write(`${lines.join('\n    ')}\n`);
}

function summary(trials: readonly SeedResult[], { site }: SearchOptions): string[] {
  const count = operationsOn(site).length;
  const ran = trials.map(({ sequence, result }) => ({ ...sequence, steps: sequence.steps.slice(0, result.stepsRun) }));
  const { adjacent, anyDistance } = pairsOf(ran);
  const excused = trials.flatMap(({ result }) => result.excused);
  return [
    `${trials.length} sequences, ${ran.flatMap(({ steps }) => steps).length} steps`,
    `${trials.reduce((sum, { result }) => sum + result.kills, 0)} commands killed`,
    `ordered pairs of ${count} operations: ${anyDistance} of ${count ** 2}, ${adjacent} adjacent`,
    ...[...new Set(excused)].map(
      (name) => `expected failure, ${excused.filter((each) => each === name).length} times: ${name}`,
    ),
  ];
}

judge('etcd', 'etcdctl', 'curl').test('the invariants hold after every step of random sequences', async (t) => {
  const options = await readOptions();
  const replays = setting('REPLAY')?.split('\n').map(parseSequence);
  const firstSeed = Number(setting('SEED') ?? randomInt(1_000_000_000));
  const count = replays?.length ?? Number(setting('COUNT') ?? 4);
  t.timeout(Math.min(2 ** 31 - 1, count * maxHoursPerSequence * 3_600_000));
  const trials: SeedResult[] = [];
  const runTrial = async (position: number): Promise<void> => {
    const sequence = replays?.[position];
    const trial =
      sequence === undefined
        ? await runSeed(firstSeed + position, options)
        : { sequence, result: await runSequence(sequence, options.site, options.builds) };
    trials.push(trial);
    await report(sequence === undefined ? `seed ${firstSeed + position}` : `replay ${position + 1}`, trial, options);
  };
  await mapConcurrent([...Array(count).keys()], runTrial, Number(setting('JOBS') ?? 1));
  for (const line of summary(trials, options)) t.log(line);
  const failed = trials.filter(({ result }) => result.failure !== undefined);
  t.deepEqual(
    failed.map((trial) => describeFailure(trial.shrunk ?? trial, options.site)),
    [],
  );
});
