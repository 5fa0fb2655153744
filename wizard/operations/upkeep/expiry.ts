// Reports the certificates that are still due after upkeep has renewed what it can.

import { describeEntry, formatWarnings, type InventoryEntry, needsRenewal } from '../../certificates/due.ts';
import { WizardError } from '../../util/errors/errors.ts';
import type { UpkeepJob } from './task.ts';

function failsUpkeep(entry: InventoryEntry): boolean {
  if (!needsRenewal(entry) || entry.advisory === true) return false;
  // A single certificate that has expired or is short-lived may be meant to expire, so it does not fail upkeep.
  return entry.kind !== 'single' || (entry.standing === 'due' && entry.renewedBy === 'administrator');
}

export function reportExpiry(job: UpkeepJob, entries: readonly InventoryEntry[]): void {
  for (const entry of entries.filter(failsUpkeep))
    job.failed(
      new WizardError(entry.kind === 'ca' ? 'rotation' : 'key-elsewhere', describeEntry(entry), { hint: entry.next }),
    );
  const others = entries.filter(
    (entry) => !failsUpkeep(entry) && (needsRenewal(entry) || entry.standing === 'unknown'),
  );
  for (const line of formatWarnings(others)) job.warn(line);
}
