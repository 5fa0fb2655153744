import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { namespaceOf } from '../../../plan/namespace.ts';
import type { Plan } from '../../../plan/plan.ts';
import { escapeInvisible } from '../../../util/format.ts';
import { valueAt } from '../../../util/input.ts';

export const contextOptions = ({ cluster }: Plan): readonly string[] =>
  cluster.kubernetes?.context === undefined ? [] : [`--context=${cluster.kubernetes.context}`];

/** The kubectl options that select the cluster and the namespace of the pods. */
export const kubectlOptions = (plan: Plan): readonly string[] => [...contextOptions(plan), '-n', namespaceOf(plan)];

export const kubectlCommand = (plan: Plan): string => ['kubectl', ...kubectlOptions(plan)].join(' ');

const timeoutMs = 15_000;
const maxOutputBytes = 16 << 20;

type ObjectsResult =
  | { readonly objects: readonly unknown[]; readonly failure?: undefined }
  | { readonly objects?: undefined; readonly failure: string };

/**
 * Fetches Kubernetes objects with kubectl, and omits those that don't exist. A failure is returned, not thrown.
 * @param names - Object names, such as `pod/demo-0`.
 */
export async function getObjects(plan: Plan, names: readonly string[], signal?: AbortSignal): Promise<ObjectsResult> {
  const args = [...kubectlOptions(plan), 'get', ...names, '--ignore-not-found', '--output=json'];
  try {
    const { stdout } = await promisify(execFile)('kubectl', args, {
      signal,
      timeout: timeoutMs,
      maxBuffer: maxOutputBytes,
    });
    if (stdout.trim() === '') return { objects: [] };
    const output: unknown = JSON.parse(stdout);
    const items = valueAt(output, 'items');
    return { objects: Array.isArray(items) ? items : [output] };
  } catch (error) {
    signal?.throwIfAborted();
    if (valueAt(error, 'code') === 'ENOENT') return { failure: 'kubectl is not installed' };
    // Report stderr instead of the error's message, which may quote a Secret.
    const reason = String(valueAt(error, 'stderr') ?? '')
      .trim()
      .split('\n')
      .at(-1);
    return { failure: escapeInvisible(reason || 'kubectl gave no valid response in time') };
  }
}
