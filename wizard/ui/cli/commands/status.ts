import { privateMode } from '#pki';
import { buildAccessMatrix } from '../../../access/matrix.ts';
import { toUsersAndRoles } from '../../../access/users-and-roles.ts';
import { readRestoreHistory } from '../../../dir/restore-history.ts';
import type { DoctorFinding } from '../../../doctor/finding.ts';
import { findingJson } from '../../../doctor/finding.ts';
import { openWorkspace } from '../../../members/workspace.ts';
import { collectEndpointStatus, hasLostAuth } from '../../../operations/health/collect.ts';
import { isLateAccess } from '../../../operations/health/end-dates.ts';
import { type Health, ifReadable } from '../../../operations/health/health.ts';
import { isHealthUnknown, isNotInstalled } from '../../../operations/health/members.ts';
import { observeHealth } from '../../../operations/health/observe.ts';
import { areOperational, isRenewalDue } from '../../../operations/health/report.ts';
import { findEndpointProblems, type HealthSummary, summarizeHealth } from '../../../operations/health/summary.ts';
import type { HostInstallation } from '../../../operations/upkeep/on-host/installation.ts';
import { portalUrl } from '../../../plan/plan.ts';
import { exitCodes } from '../../../util/errors/errors.ts';
import { usageError } from '../../../util/errors/usage.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import { writeOutput } from '../output.ts';
import type { CommandResult } from '../result.ts';
import { findOwnKit, kitStatus } from './kit-status.ts';
import { findHostInstallation } from './on-host.ts';
import { readPlan } from './plan-file.ts';
import {
  healthOf,
  sayBackup,
  sayBootAdvice,
  sayCertificates,
  sayFindings,
  sayMembers,
  sayTables,
} from './status-tables.ts';
import { withClient } from './store-connection.ts';

async function writePage(
  { terminal, now }: Context,
  { plan, cluster }: Health,
  summary: HealthSummary,
  file: string,
): Promise<void> {
  const { statusPage } = await import('../../../portal/pages/status-page.ts');
  const live = ifReadable(cluster)?.access ?? { unknown: 'no member is serving' };
  const [access, source] =
    'unknown' in live
      ? [toUsersAndRoles(plan.access), `as in the plan, since the cluster could not be asked (${live.unknown})`]
      : [
          live.facts.store,
          live.authIsOn
            ? 'as in the cluster'
            : 'as in the cluster, but auth is disabled: every client may do everything',
        ];
  await writeOutput(
    terminal,
    file,
    statusPage(
      summary,
      summary.findings,
      { matrix: buildAccessMatrix(access, 'facts' in live ? live.facts.log : undefined), source },
      now(),
    ),
    privateMode,
  );
}

async function statusWithoutPlan(
  context: Context,
  given: Options<'status'>,
  installation: HostInstallation | undefined,
): Promise<CommandResult> {
  const { terminal, now, signal } = context;
  if (given.html !== undefined) throw usageError('--html needs the plan in DIR');
  const report = await withClient(context, given, (client) =>
    collectEndpointStatus(client, installation, now(), signal),
  );
  const { engine, cluster, ...known } = report;
  const findings = findEndpointProblems(report, installation, now());
  return {
    json: () => ({ ...(installation === undefined ? known : report), findings: findings.map(findingJson) }),
    text() {
      const isUnknown = installation === undefined && isHealthUnknown(report.members);
      const health = isUnknown
        ? terminal.paint('yellow', 'health unknown, because no member accepts these connection options')
        : healthOf(report, terminal);
      terminal.result(`${cluster}: ${health}`);
      terminal.result('');
      sayMembers(terminal, report, false);
      if (installation !== undefined || report.certificates.some((each) => isRenewalDue(each, now()))) {
        terminal.result('');
        sayCertificates(terminal, report.certificates, now());
      }
      sayBackup(context, report, report.hostUpkeep?.lastBackup);
      sayFindings(terminal, findings);
    },
    exitCode: report.healthy ? exitCodes.done : exitCodes.failed,
  };
}

const maxNamedFiles = 3;

/**
 * Replaces many findings about differing files with a single count. One edit of the plan can change dozens of files.
 */
function withFilesCounted(findings: readonly DoctorFinding[]): readonly DoctorFinding[] {
  const [first, ...others] = findings.filter(({ code }) => code === 'file-differs');
  if (first === undefined || others.length < maxNamedFiles) return findings;
  const counted = { ...first, where: `${others.length + 1} files`, what: 'missing, or different from the plan' };
  return [...findings.filter(({ code }) => code !== first.code), counted];
}

async function saySummary(context: Context, health: Health, summary: HealthSummary): Promise<void> {
  const { plan } = health;
  const { terminal } = context;
  sayTables(terminal, summary, context, isNotInstalled(health));
  // Show the status even if state.json is damaged.
  const restores = await readRestoreHistory(context.dirState).catch(() => []);
  sayBackup(context, summary, summary.lastBackup, restores.length > 0);
  if (summary.fingerprint !== undefined) terminal.result(`fingerprint for quorate pull: ${summary.fingerprint}`);
  if (terminal.isOnScreen && summary.portal?.running && plan.portal)
    terminal.result(`the portal is running at ${portalUrl(plan.portal)}`);
  sayFindings(terminal, terminal.isBrief ? withFilesCounted(summary.findings) : summary.findings);
  await sayBootAdvice(context, summary);
}

/**
 * Runs `quorate status`. Exits with 1 if a member is unreachable, has no leader, has an alarm, or disagrees with the
 * others, if auth has been disabled, or if access outlasts its end date.
 */
export async function statusCommand(context: Context, given: Options<'status'>): Promise<CommandResult> {
  const { now } = context;
  const { json, html } = given;
  const installation = await findHostInstallation(context, given);
  if (installation !== undefined || given.endpoints !== undefined)
    return statusWithoutPlan(context, given, installation);
  const kit = html === undefined ? await findOwnKit(context) : undefined;
  if (kit !== undefined) return kitStatus(context, kit, json === true);
  const plan = await readPlan(context);
  const health = await observeHealth(openWorkspace(context, plan), 'quick');
  const summary = summarizeHealth(health, now());
  // Auth that was never enabled does not count: scripts wait for this command to succeed before they run `bootstrap`.
  const isSound = areOperational(summary.members) && !(await hasLostAuth(plan, context.dirState, summary.members));
  const exitCode = isSound && !summary.findings.some(isLateAccess) ? exitCodes.done : exitCodes.failed;
  if (html !== undefined) {
    await writePage(context, health, summary, html);
    return { exitCode };
  }
  return {
    json: () => ({ ...summary, findings: summary.findings.map(findingJson) }),
    text: () => saySummary(context, health, summary),
    exitCode,
  };
}
