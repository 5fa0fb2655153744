import type { LedgerEntry } from '#pki';
import { verificationsJson } from '../../../../access/probes/verification.ts';
import { formatWarnings } from '../../../../certificates/due.ts';
import { readFileEntries } from '../../../../certificates/inventory/files.ts';
import type { ManagedCertificate } from '../../../../certificates/managed.ts';
import { issuedFolder, kitsFolder, membersFolder } from '../../../../dir/layout.ts';
import { installerHint } from '../../../../members/runtime/installer-hints.ts';
import { runtimeFor } from '../../../../members/runtime/runtimes.ts';
import { openWorkspace, type Workspace } from '../../../../members/workspace.ts';
import {
  findCertificatesOfOldKeys,
  inspectCertificates,
  listRenewable,
  type PlannedRenewal,
  planRenewal,
  previewRenewal,
  type Renewal,
  type RenewalRequest,
  renewCertificates,
} from '../../../../operations/upkeep/renew.ts';
import { type Plan, rootUserAndRole } from '../../../../plan/plan.ts';
import { certificateDaysRule } from '../../../../plan/rules.ts';
import { exitCodes } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { pluralize } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { Fact } from '../../layout.ts';
import type { CommandResult } from '../../result.ts';
import { readPlanOrStandalone } from '../plan-file.ts';
import { checkCertificates, inventoryEntryJson } from './check.ts';
import { refusePendingKeyTypes } from './pending-edits.ts';

export async function certRenewCommand(context: Context, given: Options<'cert renew'>): Promise<CommandResult> {
  const { renewed, result } = await renewInDir(context, given);
  suggestNextSteps(context, renewed);
  return result;
}

/** Returns the command's result, and the renewed certificates, whose copies elsewhere are now outdated. */
export async function renewInDir(
  context: Context,
  given: Options<'cert renew'>,
): Promise<{ readonly result: CommandResult; readonly renewed: readonly ManagedCertificate[] }> {
  const { terminal } = context;
  const workspace = openWorkspace(context, await readPlanOrStandalone(context));
  const listed = await listRenewable(workspace);
  if (given.check === true) {
    const inventory = await inspectCertificates(workspace, listed, given.names ?? []);
    return { result: await checkCertificates(context, given, workspace.plan, inventory), renewed: [] };
  }

  if (given.newKey === true) await refusePendingKeyTypes(workspace);
  terminal.holdMessages();
  const planned = await planRenewal(workspace, listed, parseRequest(given));
  const dryRun = given.dryRun === true;
  const renewal = dryRun
    ? previewRenewal(workspace, planned)
    : await renewCertificates(workspace, planned, daysOf(given));

  for (const line of formatWarnings(planned.remaining)) terminal.warn(line);
  if (!dryRun && planned.newKey) suggestRevocation(context, await findCertificatesOfOldKeys(workspace, planned));
  if (!dryRun) suggestInstallers(context, workspace, planned.files);
  const rows = expiryRows(renewal);
  const result: CommandResult = {
    json: () => renewalJson(workspace, planned, renewal),
    text() {
      for (const row of rows) terminal.resultForScripts(row.join('  '));
    },
    summary: {
      headline: summary(planned, workspace.plan, dryRun),
      isDone: !dryRun && rows.length > 0,
      facts: rows,
      verifications: renewal.verifications,
    },
    ...(renewal.onHosts === undefined && { exitCode: exitCodes.pending }),
  };
  return { result, renewed: dryRun ? [] : planned.files };
}

function parseRequest({ names = [], all, newKey, metricsFile }: Options<'cert renew'>): RenewalRequest {
  if (metricsFile !== undefined) throw usageError('--metrics-file needs --check');
  if (names.length > 0 && all === true) throw usageError('--all and names exclude each other', 'use only one of them');
  return { names, all: all === true, newKey: newKey === true };
}

async function renewalJson(
  workspace: Workspace,
  { newKey }: PlannedRenewal,
  { files, onHosts = [], verifications }: Renewal,
): Promise<object> {
  const entries = await readFileEntries(workspace, files);
  const renewed = [...entries.map((each) => inventoryEntryJson(each, workspace.now())), ...onHosts];
  return { renewed, ...(newKey && { verifications: verificationsJson(verifications) }) };
}

const expiryRows = ({ files, onHosts = [] }: Renewal): readonly Fact[] => [
  ...files.map(({ name, certificate }): Fact => [name, expiryText(certificate?.notAfter)]),
  ...onHosts.map(({ name, notAfter }): Fact => [name, expiryText(notAfter)]),
];

const maxNamesShown = 10;

function suggestNextSteps({ terminal }: Context, renewed: readonly ManagedCertificate[]): void {
  const copied = renewed
    .filter(({ artifact }) => [kitsFolder, issuedFolder('')].some((folder) => artifact.path.startsWith(`${folder}/`)))
    .map(({ name }) => name)
    .filter((name) => name !== rootUserAndRole);
  const names = copied.length > maxNamesShown ? pluralize(copied.length, 'certificate') : copied.join(', ');
  if (copied.length > 0) terminal.next(`copies are not renewed: give clients the new files of ${names}`);
}

/** With `filesOnly`, no command uploads the members' certificates. */
function suggestInstallers(
  { terminal }: Context,
  { plan, dir }: Workspace,
  renewed: readonly ManagedCertificate[],
): void {
  if (plan.cluster.filesOnly === true && renewed.some(({ artifact }) => artifact.path.startsWith(membersFolder)))
    terminal.next(`install them: ${installerHint(dir)}`);
}

function suggestRevocation({ terminal }: Context, entries: readonly LedgerEntry[]): void {
  if (entries.length === 0) return;
  terminal.next(
    'the old keys still work; once they are unused, revoke their certificates',
    command('cert revoke --reason superseded', ...entries.map(({ serial }) => serial)),
  );
}

const expiryText = (end: Date | undefined): string => (end === undefined ? '' : `expires ${end.toISOString()}`);

function summary({ files: chosen, hosts, remaining, onlyDue }: PlannedRenewal, plan: Plan, dryRun: boolean): string {
  const what = pluralize(chosen.length, 'certificate');
  const isOtherDue = hosts.length > 0 || remaining.some(({ advisory }) => !advisory);
  if (chosen.length === 0 && isOtherDue) return 'no certificate in DIR needs a renewal';
  if (chosen.length === 0)
    return onlyDue ? 'no certificate is due for renewal; --all renews all' : 'there are no certificates';
  if (dryRun) return `${what} would be renewed`;
  if (chosen.every(({ artifact }) => !artifact.path.startsWith(membersFolder))) return `${what} renewed`;
  return `${what} renewed; members reload them automatically${runtimeFor(plan).texts.whenUploaded}`;
}

function daysOf({ days }: Options<'cert renew'>): number | undefined {
  if (days === undefined) return undefined;
  const finding = certificateDaysRule(Number(days));
  if (finding === undefined) return Number(days);
  throw usageError(`--days: ${finding.what}`, finding.hint);
}
