// A new release is uploaded and run on every host first. Each member switches to it at its turn, and goes back if it fails.

import { setTimeout as delay } from 'node:timers/promises';
import { mapConcurrent } from '../../concurrent.js';
import { WizardError } from '../../errors.js';
import type { Program } from '../../packaging/release.js';
import type { Target } from './survey.js';

const crashesMax = 3;
const pollMs = 2000;

/** Whether the member has run with another release, to which it can go back. */
export const isUpgrade = ({ tasks, facts, isAdopted }: Target): boolean =>
  tasks.program && !isAdopted && facts.program !== '' && facts.settings.has('ETCD_NAME');

/**
 * Uploads the release to the hosts that need it, and runs it once there. No member uses it yet.
 * @throws WizardError `host-unfit` if it does not run on one, `host-failed`
 */
export async function stageRelease(
  targets: readonly Target[],
  { program, progress }: { readonly program: Program | undefined; readonly progress: (text: string) => void },
): Promise<void> {
  if (program === undefined) return;
  const needing = targets.filter(({ tasks }) => tasks.program);
  const failures = await mapConcurrent(needing, async ({ member, runner, facts }) => {
    if (!facts.installed.includes(program.home)) {
      progress(`${member.name}: copying the program`);
      const { sha256, bytes } = await program.archive();
      await runner.run('program', [sha256, program.home], [bytes]);
    }
    try {
      await runner.run('try_program', [program.home]);
      return [];
    } catch (error) {
      // 255 is a failure of ssh itself.
      if (!(error instanceof WizardError) || error.details.code === 255) throw error;
      return [`  ${error.message}`];
    }
  });
  if (failures.flat().length === 0) return;
  const what = `release ${program.version} does not run on these hosts; no member was changed:\n${failures.flat().join('\n')}`;
  const hint =
    'install the missing libraries there, or deploy a build that runs on their system; then run quorate deploy again';
  throw new WizardError('host-unfit', what, { hint });
}

/** Makes the staged release the one that the member starts with. */
export async function switchRelease(target: Target, program: Program | undefined): Promise<void> {
  if (program === undefined || !target.tasks.program) return;
  await target.runner.run('link', [program.home, isUpgrade(target) ? 'upgrade' : 'first']);
}

/** Runs `wait`, and ends it early if one of these members keeps crashing. @throws WizardError `unhealthy`, and what `wait` throws */
export async function unlessCrashing(
  targets: readonly Target[],
  signal: AbortSignal,
  wait: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const done = new AbortController();
  const until = AbortSignal.any([signal, done.signal]);
  const watch = async ({ member, runner }: Target): Promise<never> => {
    for (;;) {
      await delay(pollMs, undefined, { signal: until });
      // Whether the member is healthy does not depend on ssh.
      const crashes = Number(/^crashes (\d+)$/m.exec(await runner.run('process').catch(() => ''))?.[1]);
      if (crashes >= crashesMax) throw new WizardError('unhealthy', `${member.name} exited ${crashes} times`);
    }
  };
  await Promise.race([wait(until), ...targets.map(watch)]).finally(() => done.abort());
}

/** Restarts members with their previous release. @returns the error to report */
export async function rollBack(
  targets: readonly Target[],
  cause: WizardError,
  healthy: () => Promise<void>,
): Promise<WizardError> {
  const names = targets.map(({ member }) => member.name).join(', ');
  const outcome = await mapConcurrent(targets, ({ runner }) => runner.run('roll_back'))
    .then(healthy)
    .then(
      () => 'rolled back to the previous release; the cluster is healthy',
      (error: Error) => `the rollback to the previous release failed too: ${error.message}`,
    );
  // Further lines are the member's log, which has been printed already.
  const [reason] = cause.message.split('\n');
  const what = `${names} failed with the new release: ${reason}\n${outcome}`;
  return new WizardError(cause.code, what, {
    cause,
    hint: cause.hint ?? 'fix the cause in the log above, then run quorate deploy again',
  });
}
