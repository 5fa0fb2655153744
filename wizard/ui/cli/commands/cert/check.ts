// Implements `quorate cert renew --check`.

import { daysLeft, replaceFile } from '#pki';
import { type InventoryEntry, needsRenewal } from '../../../../certificates/due.ts';
import { openWorkspace } from '../../../../members/workspace.ts';
import type { Plan } from '../../../../plan/plan.ts';
import { type ExitCode, exitCodes } from '../../../../util/errors/errors.ts';
import { pluralize } from '../../../../util/format.ts';
import { type Options, resolveOptionalPath } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';

export const inventoryEntryJson = (entry: InventoryEntry, now: Date): object => ({
  name: entry.name,
  standing: entry.standing,
  path: entry.where,
  serial: entry.certificate?.serial,
  notAfter: entry.certificate?.notAfter,
  renewAt: entry.dueAt,
  daysLeft: entry.certificate && daysLeft(entry.certificate, now),
  kind: entry.kind,
  renewedBy: entry.renewedBy,
  reason: entry.reason,
  next: needsRenewal(entry) ? entry.next : undefined,
});

/** For monitoring: reports the state of each certificate, and writes metrics for Prometheus. */
export async function checkCertificates(
  context: Context,
  given: Options<'cert renew'>,
  plan: Plan,
  inventory: readonly InventoryEntry[],
): Promise<CommandResult> {
  const { terminal, dir, dirState, now } = context;
  const at = now();
  const entries = inventory.toSorted((a, b) => Number(b.kind === 'file') - Number(a.kind === 'file'));
  const metricsFile = resolveOptionalPath(given.metricsFile);
  if (metricsFile !== undefined) {
    const { certificateMetrics, lateAccessMetrics, upkeepMetrics } = await import(
      '../../../../operations/upkeep/metrics.ts'
    );
    const metrics = [
      await certificateMetrics(entries, dir, at),
      await upkeepMetrics(plan, dirState, at),
      await lateAccessMetrics(openWorkspace(context, plan)),
    ];
    await replaceFile(metricsFile, metrics.join(''), 0o644);
  }
  return {
    json: () => ({ certificates: entries.map((each) => inventoryEntryJson(each, at)) }),
    text() {
      terminal.table(
        entries.map(({ name, standing, certificate, reason = '' }) => [
          name,
          standing,
          certificate === undefined ? reason : `${pluralize(daysLeft(certificate, at), 'day')} left`,
        ]),
      );
      // Omit the hints when writing metrics, because an hourly cron job would mail them every time.
      if (metricsFile === undefined)
        for (const next of new Set(entries.filter(needsRenewal).map((each) => each.next))) terminal.hint(next);
    },
    exitCode: exitCodeOf(entries),
  };
}

function exitCodeOf(entries: readonly InventoryEntry[]): ExitCode {
  const standings = entries.filter(({ advisory }) => advisory !== true).map(({ standing }) => standing);
  if (standings.some((standing) => standing !== 'current' && standing !== 'due')) return exitCodes.failed;
  return standings.includes('due') ? exitCodes.pending : exitCodes.done;
}
