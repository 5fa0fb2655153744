// The fields that a cluster keeps from its first start. `plan` compares them with what it observes, and `plan --base`
// with the earlier plan.

import type { Plan } from '../../plan/plan.ts';
import { command } from '../../util/errors/hints.ts';
import { type Change, refusedChange } from './change.ts';

/** The fields of `cluster` in the plan that can't be changed once it has started. */
export type ClusterIdentity = Readonly<Partial<Record<'name' | 'engine' | 'run' | 'instance', string | undefined>>>;

const identityFields = ['name', 'engine', 'run', 'instance'] as const;

/** @param identity - A field that it lacks may change. An empty `instance` stands for none. */
export function refuseIdentityChanges({ cluster }: Plan, identity: ClusterIdentity): readonly Change[] {
  const stop = identity.run === 'local' ? command('down') : command('deploy --remove');
  return identityFields.flatMap((field) => {
    const before = identity[field];
    if (before === undefined || before === (cluster[field] ?? '')) return [];
    const undo = before === '' ? 'delete it from the plan' : `set it back to ${before}`;
    const way =
      field === 'name'
        ? 'for another name, set up a new cluster and restore a snapshot there'
        : `to change it after that: ${command('snapshot save FILE')}, ${stop}, then edit the plan and restore the snapshot`;
    const was = before === '' ? `without an ${field}` : `with ${field}: ${before}`;
    return refusedChange(
      `cluster.${field}`,
      `can't be changed, because the cluster was started ${was}`,
      `${undo}; ${way}`,
    );
  });
}
