// Which members compact their history themselves. Without compaction, a store fills its quota one day.

import { effectiveSettings, hasHostUpkeep, isFilesOnly, type Member, type Plan } from './plan.ts';

export const retentionVariable = 'ETCD_AUTO_COMPACTION_RETENTION';
export const defaultRetention = '24h';
export const compactionEffect = 'members delete the history of keys after a day; to keep it, set upkeep.keepHistory';

/** Whether a member gets `defaultRetention`. Only timers that Quorate installs on the hosts are sure to replace that. */
export function compactsByDefault(plan: Plan, member: Member): boolean {
  const settings = effectiveSettings(plan, member);
  const isConfigured =
    settings['auto-compaction-mode'] === 'revision' || settings['auto-compaction-retention'] !== undefined;
  const keepsHistory = plan.upkeep?.keepHistory === true || plan.awaitsCompaction === true;
  return !isConfigured && !keepsHistory && (isFilesOnly(plan) || !hasHostUpkeep(plan));
}
