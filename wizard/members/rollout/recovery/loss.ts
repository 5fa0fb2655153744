import type { DataSource, RecoveryStep } from './model.ts';

/** Which acknowledged writes may be gone afterwards. A source stands for all writes that it lacks. */
export type Loss =
  | DataSource
  /** Like `member`, whose log is replayed too. */
  | { readonly kind: 'log'; readonly name: string }
  /** Those that only these hosts or members have. There are none unless they ran apart from the cluster. */
  | { readonly kind: 'apart'; readonly names: readonly string[] }
  | { readonly kind: 'history' | 'nothing' };

/** Derived from the steps, so that it can't differ from what they do. */
export function possibleLoss(steps: readonly RecoveryStep[]): Loss {
  for (const step of steps) {
    if (step.kind === 'force-new-cluster') return { kind: 'log', name: step.members.join() };
    if (step.kind === 'stage-restore') return step.source;
    if (step.kind === 'uninstall-abandoned') return { kind: 'apart', names: step.peerUrls };
    if (step.kind === 'reclaim-space') return { kind: 'history' };
  }
  const replaced = steps.flatMap((step) => (step.kind === 'update-plan' ? [...step.members, ...step.joining] : []));
  return replaced.length === 0 ? { kind: 'nothing' } : { kind: 'apart', names: [...new Set(replaced)] };
}
