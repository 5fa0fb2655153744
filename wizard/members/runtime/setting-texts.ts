// Names a setting that differs on a host, as messages show it. Pure.

import type { Member, Plan } from '../../plan/plan.ts';
import type { SettingChange } from './driver.ts';

/** Formats a setting with its planned value: `log-level debug`, `MemoryMax=4G` or `MemoryMax (removed)`. */
export function formatPlannedSetting({ place, name, planned }: SettingChange): string {
  if (place === 'flags') return `${name} ${planned ?? '(default)'}`;
  if (planned === undefined) return `${name} (removed)`;
  return place === 'pod' ? `${name}: ${planned}` : `${name}=${planned}`;
}

/** Formats the value that the host has: `was 65536` or `was unset`. */
export const formatPresentValue = ({ present = 'unset' }: SettingChange): string => `was ${present || 'empty'}`;

/** Returns the path of a setting's field below `cluster` or a member, if `owner` has that field. */
function fieldIn(owner: Pick<Member, 'settings' | 'systemd'>, { place, name }: SettingChange): string | undefined {
  if (place === 'flags' && owner.settings?.[name] !== undefined) return `settings.${name}`;
  if (place === 'unit' && name in (owner.systemd?.Unit ?? {})) return `systemd.Unit.${name}`;
  if (place === 'service' && name in (owner.systemd?.Service ?? {})) return `systemd.Service.${name}`;
  return undefined;
}

/**
 * Returns the field of the plan that gives a member this setting, such as `cluster.systemd.Service.LimitNOFILE`.
 * Undefined if the value is a default, or follows from other fields.
 */
export function findPlanField({ cluster }: Plan, member: Member, change: SettingChange): string | undefined {
  const ofMember = fieldIn(member, change);
  if (ofMember !== undefined) return `members[${member.name}].${ofMember}`;
  const ofCluster = fieldIn(cluster, change);
  if (ofCluster !== undefined) return `cluster.${ofCluster}`;
  return change.name === 'cipher-suites' && cluster.cipherSuites !== undefined ? 'cluster.cipherSuites' : undefined;
}
