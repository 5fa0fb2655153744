import { Gauge, Registry } from 'prom-client';
import { openHistoryFile } from '../../access/history/file.ts';
import { activeGrants, isOverdue } from '../../access/history/grants.ts';
import { keepsConnections } from '../../access/restarts/in-dir.ts';
import { observeOwedRestarts } from '../../access/restarts/open-connections.ts';
import { type InventoryEntry, needsRenewal } from '../../certificates/due.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { overdueTasks } from '../../dir/upkeep-record.ts';
import { savedBackups } from '../../members/client/backup-files.ts';
import type { Workspace } from '../../members/workspace.ts';
import { enforcerOf } from '../../plan/enforcer.ts';
import type { Plan } from '../../plan/plan.ts';

/** Renders backup and task metrics for the textfile collector of Prometheus' node exporter. */
export async function upkeepMetrics(plan: Plan, dirState: DirState, now: Date): Promise<string> {
  const { dir } = dirState;
  const registry = new Registry();
  const gauge = (name: string, help: string) =>
    new Gauge({ name: `quorate_${name}`, help, labelNames: ['dir'], registers: [registry] });
  const [latest] = await savedBackups(plan, dir, now);
  gauge('backup_timestamp_seconds', 'Time of the latest backup, 0 without one.').set(
    { dir },
    (latest?.savedAt ?? 0) / 1000,
  );
  const late = await overdueTasks(plan, dirState, now);
  gauge('upkeep_late_tasks', 'Tasks of quorate upkeep that fail again and again, or no longer run.').set(
    { dir },
    late.length,
  );
  return registry.metrics();
}

/** Renders certificate metrics for the textfile collector of Prometheus' node exporter. */
export async function certificateMetrics(
  inventory: readonly InventoryEntry[],
  dir: string,
  now: Date,
): Promise<string> {
  const registry = new Registry();
  const gauge = (name: string, help: string, labelNames: readonly string[]) =>
    new Gauge({ name: `quorate_certificate${name}`, help, labelNames, registers: [registry] });
  const labels = ['dir', 'name', 'serial'];
  const from = gauge('_not_before_timestamp_seconds', 'Start of the validity of a certificate.', labels);
  const until = gauge('_not_after_timestamp_seconds', 'Expiry time of a certificate.', labels);
  const due = gauge('_renewal_timestamp_seconds', 'Time from which a certificate is due for renewal.', labels);
  const missing = gauge('_missing', '1 if a certificate of the plan is missing.', ['dir', 'name']);
  const revoked = gauge('_revoked', '1 if a certificate of the plan is revoked.', ['dir', 'name']);
  const seconds = (time: Date): number => time.getTime() / 1000;
  const unknown = gauge('_unknown', '1 if a certificate could not be observed.', ['dir', 'name']);
  // A series for each device would be too many.
  gauge('_overdue_devices', 'Devices that have stopped renewing.', ['dir']).set(
    { dir },
    inventory.filter((each) => each.kind === 'device' && needsRenewal(each)).length,
  );
  for (const { kind, name, certificate, standing, dueAt } of inventory) {
    if (standing === 'unknown') unknown.set({ dir, name }, 1);
    if (kind === 'file') {
      revoked.set({ dir, name }, standing === 'revoked' ? 1 : 0);
      missing.set({ dir, name }, certificate === undefined ? 1 : 0);
    }
    if (kind === 'device' || certificate === undefined || dueAt === undefined) continue;
    const at = { dir, name, serial: certificate.serial ?? '' };
    from?.set(at, seconds(certificate.notBefore));
    until?.set(at, seconds(certificate.notAfter));
    due?.set(at, seconds(dueAt));
  }
  gauge('_check_timestamp_seconds', 'Time of this check.', ['dir']).set({ dir }, seconds(now));
  return registry.metrics();
}

/** Renders how many users may still use access on etcd that has ended by its date or through single sign-on. */
export async function lateAccessMetrics(workspace: Workspace): Promise<string> {
  const { plan, dir } = workspace;
  if (!keepsConnections(plan)) return '';
  const { unattended } = await observeOwedRestarts(workspace);
  // Where nothing runs at the date, the role stays until upkeep or a command revokes it.
  const grants = enforcerOf(plan) === 'certificate' ? activeGrants(await openHistoryFile(dir).read()) : [];
  const overdue = grants.filter((grant) => isOverdue(grant, workspace.now())).map(({ user }) => user);
  const registry = new Registry();
  const help = 'Users whose open connections or watches may outlast their access.';
  new Gauge({ name: 'quorate_late_access_users', help, labelNames: ['dir'], registers: [registry] }).set(
    { dir },
    new Set([...overdue, ...unattended.flatMap(({ users }) => users)]).size,
  );
  return registry.metrics();
}
