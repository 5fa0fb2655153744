import type { EtcdClient } from '#cluster';
import { type PkiError, readText } from '#pki';
import { standaloneEtcdctlLine } from '#templates';
import { applyDeclaredAccess, planDeclaredAccess } from '../../../access/declared.js';
import { type AccessFacts, declarationOnly, planFacts } from '../../../access/desired/facts.js';
import { compareUserAccess, newPasswordOf, reportDifference } from '../../../access/difference.js';
import { openDirSite } from '../../../access/dir-site.js';
import { openWritingSite } from '../../../access/dir-writer.js';
import { recordDeclaredAccess } from '../../../access/ever-declared.js';
import { parseAccessDeclaration } from '../../../access/export.js';
import { operatorOfDir } from '../../../access/operator.js';
import { flattenPhases } from '../../../access/steps.js';
import type { AccessSite } from '../../../access/sync.js';
import type { DeclaredAccess } from '../../../access/users-and-roles.js';
import { missingApiServerUserHint, servesKubernetes } from '../../../client/client.js';
import { type ExitCode, exitCodes, WizardError } from '../../../errors/errors.js';
import { command } from '../../../errors/hints.js';
import { usageError } from '../../../errors/usage.js';
import { warnOfOpenConnections } from '../../../operations/credentials/connections.js';
import { reconcileUsersAndReport, revokePrunedUsers } from '../../../operations/credentials/reconcile-report.js';
import { verifyEndedCredentials } from '../../../operations/credentials/verify.js';
import { warnOfEndDatesWithoutDir } from '../../../operations/timer/grant-expiry.js';
import type { Plan } from '../../../plan/plan.js';
import { reportVerifications, verificationsJson } from '../../../probes/verification.js';
import { openWorkspace } from '../../../workspace.js';
import { type Options, resolveOptionalPath } from '../../catalogue/options.js';
import type { Context } from '../../command.js';
import { printPlanFinding } from '../../report.js';
import { readPlan } from '../plan-file.js';
import { type Connection, parseEndpointsOption, withStore } from '../store-connection.js';
import { formatChangeCounts, showChanges } from './show.js';

export async function accessPlanCommand(context: Context, given: Options<'access plan'>): Promise<ExitCode> {
  const { terminal, signal } = context;
  const { declared, own } = await readDeclaration(context, given);
  return withStore(context, given, async (store) => {
    const { changes, stepCount: steps } = await planDeclaredAccess(
      await comparisonOf(context, given, { declared, own }, store),
    );
    if (given.json === true) terminal.json({ authIsOn: store.authIsOn, changes, steps });
    else showChanges(terminal, changes);
    terminal.say(`users and roles: ${formatChangeCounts(changes)}`);
    if (!store.authIsOn) terminal.say(await authOff(store.client, given, signal));
    return steps === 0 ? exitCodes.done : exitCodes.pending;
  });
}

export async function accessApplyCommand(context: Context, given: Options<'access apply'>): Promise<ExitCode> {
  const { terminal, signal } = context;
  const { declared, own } = await readDeclaration(context, given);
  const workspace = own && openWorkspace(context, own);
  return withStore(context, given, async (store) => {
    const { say, progress } = terminal;
    const options = {
      ...(await comparisonOf(context, given, { declared, own }, store, isOfDir(given))),
      hasKits: given.endpoints === undefined,
      passwordsFile: resolveOptionalPath(given.passwords),
      say,
      progress,
    };
    const compared = await planDeclaredAccess(options);
    const { changes } = compared;
    if (given.json !== true) showChanges(terminal, changes);
    // The update checks its steps too, but by then users have been recorded and revoked.
    await options.site.checkSteps?.(flattenPhases(compared.update.phases));
    if (options.isOfDir) await recordDeclaredAccess(context.dir, declared);
    const pruned = changes.filter(({ kind, action }) => kind === 'user' && action === 'remove').map(({ name }) => name);
    const ofFile = given.file === undefined ? [] : declared.users.map(({ name }) => name);
    if (workspace !== undefined) await revokePrunedUsers(workspace, pruned, ofFile);
    const { steps, after } = await applyDeclaredAccess(options, compared);
    if (workspace !== undefined) await reconcileUsersAndReport(workspace);
    const passwords = compared.passwords.flatMap(({ user, password }) =>
      password === undefined ? [] : newPasswordOf(user),
    );
    const difference = [
      ...compareUserAccess(compared.update.facts, await withCurrentLog(options.site, after)),
      ...passwords,
    ];
    reportDifference(terminal, difference);
    const verifications =
      workspace === undefined
        ? []
        : await verifyEndedCredentials(workspace, { names: pruned, serials: [], passwords: [] });
    if (given.json === true)
      terminal.json({ changes, steps, difference, verifications: verificationsJson(verifications) });
    terminal.done(`${formatChangeCounts(changes, true)}; verified`);
    if (workspace === undefined) warnOfEndDatesWithoutDir(context, declared);
    else await warnOfOpenConnections(workspace);
    if (!store.authIsOn) terminal.say(await authOff(store.client, given, signal));
    return reportVerifications(terminal, verifications);
  });
}

/** Rereads the access history into `facts`, because the grants of a file are recorded only after they were applied. */
const withCurrentLog = async (site: AccessSite, facts: AccessFacts): Promise<AccessFacts> => ({
  ...facts,
  ...(await site.read()),
});

interface Declaration {
  readonly declared: DeclaredAccess;
  /** The plan in DIR, whose cluster is the target even with --file. Undefined with --endpoints. */
  readonly own: Plan | undefined;
}

/** @param recordsPlan - Whether the declaration is DIR's plan, and is applied. The history then gets its grants. */
async function siteOf(
  context: Context,
  { declared, own }: Declaration,
  { client, operator }: Connection,
  recordsPlan: boolean,
): Promise<AccessSite> {
  const { dir, signal, now } = context;
  if (own !== undefined) {
    const workspace = openWorkspace(context, own);
    const override = { plan: planFacts(declared) };
    if (recordsPlan) return openWritingSite(client, workspace, { override, recordsEndDates: true });
    return {
      ...(await openDirSite(client, workspace, { override, copies: 'store' })),
      operator: (await operatorOfDir(dir)) ?? operator,
    };
  }
  return {
    client,
    operator,
    store: undefined,
    signal,
    now: now(),
    read: async () => declarationOnly(declared),
    record: async () => [],
  };
}

const isOfDir = ({ file, endpoints }: Options<'access plan' | 'access apply'>): boolean =>
  file === undefined && endpoints === undefined;

const comparisonOf = async (
  context: Context,
  given: Options<'access plan' | 'access apply'>,
  declaration: Declaration,
  connection: Connection,
  recordsPlan = false,
) => ({
  site: await siteOf(context, declaration, connection, recordsPlan),
  declared: declaration.declared,
  dir: context.dir,
  signal: context.signal,
  prune: given.prune === true,
  isOfDir: isOfDir(given),
});

/** Reads users and roles from --file, or else from the plan in DIR. */
async function readDeclaration(
  context: Context,
  { file, endpoints }: Options<'access plan' | 'access apply'>,
): Promise<Declaration> {
  if (typeof file === 'string') {
    const text = await readText(file).catch((cause: PkiError) => {
      const { message, hint = 'check the path' } = cause;
      throw new WizardError('files-refused', `can't read --file: ${message}`, { hint, cause });
    });
    const { declared, warnings } = parseAccessDeclaration(text, file);
    for (const warning of warnings) printPlanFinding(context.terminal, warning);
    return { declared, own: endpoints === undefined ? await readPlan(context) : undefined };
  }
  if (endpoints === undefined) {
    const own = await readPlan(context);
    return { declared: own.access, own };
  }
  const hint = `${command('access export')} prints the present users and roles of the cluster as a file to start with`;
  throw usageError('--endpoints needs --file', hint);
}

/** Returns a message that says how to enable auth: with `bootstrap`, or with etcdctl if `--endpoints` was given. */
async function authOff(
  client: EtcdClient,
  given: Options<'access plan' | 'access apply'>,
  signal: AbortSignal,
): Promise<string> {
  const endpoints = parseEndpointsOption(given).join(',');
  const { cacert, cert, key } = given;
  const enable = standaloneEtcdctlLine({ endpoints, cacert, cert, key }, 'auth enable');
  const first = (await servesKubernetes(client, signal)) ? `${missingApiServerUserHint}; then ` : '';
  const foreign = `create the user root with the role root, then ${enable}`;
  return `auth is disabled, so permissions have no effect; to enable it: ${first}${endpoints === '' ? command('bootstrap') : foreign}`;
}
