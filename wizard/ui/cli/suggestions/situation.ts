// What advice depends on: the rest of the command line, and who runs the members.

import { join } from 'node:path';
import { readText } from '#pki';
import { onDisk } from '../../../dir/dir-state.ts';
import { planFile } from '../../../dir/layout.ts';
import { runtimeFor } from '../../../members/runtime/runtimes.ts';
import { openPlanText } from '../../../plan/parse.ts';
import type { Plan } from '../../../plan/plan.ts';
import type { NextStep } from '../../../util/errors/hints.ts';

/**
 * The cluster in DIR. The mode `deployed` means that Quorate installed the members over SSH; `systemd` and `static-pod`
 * mean that it only wrote their files.
 */
export type Cluster =
  | { readonly mode: 'none'; readonly plan?: undefined }
  | { readonly mode: Plan['cluster']['run'] | 'deployed'; readonly plan: Plan };

export interface Situation {
  readonly cluster: Cluster;
  readonly dir: string;
  /** The arguments that follow the command words. */
  readonly operands: readonly string[];
  /** The command that puts an edit of the plan into effect. */
  readonly apply: string;
  /** The value of the first of these options that has one. */
  value(...flags: readonly string[]): string | undefined;
}

export type Advice = (situation: Situation) => readonly NextStep[];

export const step = (text: string, words: string, ...values: readonly string[]): NextStep => ({
  text,
  command: [...words.split(' '), ...values],
});

/**
 * Creates a step that says to edit the plan and then apply it.
 * @param change - The edit in words, such as `set pki.certDays`.
 */
export const editPlanStep = ({ dir, apply }: Situation, change: string): NextStep =>
  step(`${change} in ${join(dir, planFile)}, then run`, apply);

/**
 * Reads how the cluster in DIR is run. A missing or invalid plan gives the mode `none` rather than an error, because
 * the suggested command will report it.
 */
export async function readCluster(dir: string): Promise<Cluster> {
  const path = join(dir, planFile);
  const plan = await readText(path)
    .then((text) => openPlanText(text, path).plan)
    .catch(() => undefined);
  if (plan === undefined) return { mode: 'none' };
  const isDeployed = (await runtimeFor(plan).driver.manager(onDisk(dir))) === 'ssh';
  return { plan, mode: isDeployed ? 'deployed' : plan.cluster.run };
}

export const withFlag = (flag: string, value: string | undefined): string[] =>
  value === undefined ? [] : [flag, value];
