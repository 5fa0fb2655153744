// Compares a member's planned settings with its current settings.

import type { Variables } from '#templates';
import { readWrittenMember } from '../../members/runtime/written.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { Member } from '../../plan/plan.ts';

/** Variables that matter only at a member's first start. */
const firstStartVariables = /^ETCD_(INITIAL_CLUSTER|FORCE_NEW_CLUSTER$)/;

/** Lists the planned flags that differ from `present`, such as `log-level debug`. An empty value counts as unset. */
export function describeDifferentSettings(planned: Variables, present: ReadonlyMap<string, string>): readonly string[] {
  return [...new Set([...Object.keys(planned), ...present.keys()])]
    .filter((name) => name.startsWith('ETCD_') && !firstStartVariables.test(name))
    .filter((name) => (present.get(name) ?? '') !== (planned[name] ?? ''))
    .map((name) => `${name.slice('ETCD_'.length).toLowerCase().replaceAll('_', '-')} ${planned[name] ?? '(default)'}`);
}

/** The flags that differ between the plan and the member's settings file. */
export async function describeChangedSettings({ dir, runtime }: Workspace, member: Member): Promise<readonly string[]> {
  const written = (await readWrittenMember(dir, member.name))?.variables;
  return written === undefined ? [] : describeDifferentSettings(runtime.layout.settings(member, dir), written);
}
