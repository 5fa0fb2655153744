// Compares the plan's settings with those of a running member, without SSH.

import * as z from 'zod';
import { withTimeout } from '#cluster';
import { flagToEnvName } from '#cluster/settings';
import { quotaGauge, scrapeMetrics } from '../../../doctor/metrics.ts';
import { responseTimeoutMs } from '../../../members/client/health.ts';
import { fetchPage, type TlsCredentials } from '../../../members/client/pages.ts';
import { rootTls } from '../../../members/client/versions.ts';
import type { Workspace } from '../../../members/workspace.ts';
import { clientUrl, type Member } from '../../../plan/plan.ts';
import { parseJson } from '../../../util/input.ts';
import { describeDifferentSettings } from '../../member-state/changed-settings.ts';

export interface RunningSettings {
  /** The plan's settings that the member does not run with, such as `log-level debug`. */
  readonly differences: readonly string[];
  /** Whether all settings were compared. */
  readonly isComplete: boolean;
  /**
   * When the member started, in Unix seconds. Undefined if all settings were compared, or if the member does not report
   * it.
   */
  readonly startedAt?: number | undefined;
}

const settingsPageSchema = z.record(z.string(), z.string());
const quotaVariable = 'ETCD_QUOTA_BACKEND_BYTES';
const defaultQuota = 2 * 1024 ** 3;

/**
 * Fetches a member's settings, keyed by environment variable. Returns undefined if it does not serve them, as with
 * etcd.
 */
async function fetchSettings(member: Member, tls: TlsCredentials, signal: AbortSignal) {
  const url = `${clientUrl(member)}/quorate/settings`;
  const page = await withTimeout(responseTimeoutMs, signal, (late) => fetchPage(url, tls, late)).catch(() => undefined);
  const flags = page?.status === 200 ? parseJson(settingsPageSchema, page.body) : undefined;
  return flags && new Map(Object.entries(flags).map(([name, text]) => [flagToEnvName(name), text]));
}

/**
 * Returns the planned quota setting if the member reports another quota. A negative quota means no limit, which the
 * engines report differently.
 */
function compareQuota(planned: string | undefined, reported: number | undefined): readonly string[] {
  const quota = Number(planned) || defaultQuota;
  const isSame = reported === undefined || reported === quota || (quota < 0 && reported <= 0);
  return isSame ? [] : [`quota-backend-bytes ${planned ?? '(default)'}`];
}

/**
 * Compares a running member's settings with the plan. If the member does not report them, only the quota is compared.
 * @param present - The same member, with the address at which it currently responds.
 * @param isAdopted - An adopted member may have settings that the plan does not name. A takeover keeps them.
 */
export async function compareRunningSettings(
  { plan, dir, runtime, engine, signal }: Workspace,
  member: Member,
  present: Member,
  isAdopted: boolean,
): Promise<RunningSettings> {
  const planned = runtime.layout.settings(member, dir);
  const tls = await rootTls(dir);
  // Pods of a StatefulSet can't be compared, because they share one list of settings with placeholders.
  const isComparable = engine.reportsSettings && !isAdopted && plan.cluster.run !== 'statefulset';
  const reported = isComparable ? await fetchSettings(present, tls, signal) : undefined;
  if (reported !== undefined) return { differences: describeDifferentSettings(planned, reported), isComplete: true };
  const metrics = await scrapeMetrics(clientUrl(present), tls, signal);
  const quota = planned[quotaVariable];
  return {
    differences: isAdopted && quota === undefined ? [] : compareQuota(quota, metrics?.get(quotaGauge)),
    isComplete: false,
    startedAt: metrics?.get('process_start_time_seconds'),
  };
}
