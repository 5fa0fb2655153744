import type { EtcdClient } from '#cluster';
import { type PkiError, readText } from '#pki';
import { standaloneEtcdctlLine } from '#templates';
import type { AccessDifference } from '../../../../access/access-difference.ts';
import type { Compared } from '../../../../access/declared.ts';
import { applyDeclaredAccess, newPasswords, planDeclaredAccess } from '../../../../access/declared.ts';
import { setsEndDate } from '../../../../access/desired/dates.ts';
import { type AccessFacts, declarationOnly, planFacts } from '../../../../access/desired/facts.ts';
import { compareUserAccess, newPasswordOf, reportDifference } from '../../../../access/difference.ts';
import { openDirSite } from '../../../../access/dir-site.ts';
import { parseAccessDeclaration } from '../../../../access/export.ts';
import { operatorOfDir } from '../../../../access/operator.ts';
import type { UserOrRoleChange } from '../../../../access/preview.ts';
import { verificationsJson } from '../../../../access/probes/verification.ts';
import { usersMissingFromPlan } from '../../../../access/records/roster.ts';
import { flattenPhases } from '../../../../access/steps.ts';
import type { AccessSite } from '../../../../access/sync.ts';
import type { DeclaredAccess } from '../../../../access/users-and-roles.ts';
import { withUserProgress } from '../../../../dir/user-progress.ts';
import { missingApiServerUserHint, servesKubernetes } from '../../../../members/client/client.ts';
import type { Workspace } from '../../../../members/workspace.ts';
import { openWorkspace } from '../../../../members/workspace.ts';
import { runPhases } from '../../../../operations/apply/apply.ts';
import { watchAccess } from '../../../../operations/credentials/observe.ts';
import { reconcileUsersAndReport, revokePrunedUsers } from '../../../../operations/credentials/reconcile-report.ts';
import { verifyEndedCredentials } from '../../../../operations/credentials/verify.ts';
import type { Plan } from '../../../../plan/plan.ts';
import { exitCodes, WizardError } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { type Options, resolveOptionalPath } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { printPlanFinding } from '../../report.ts';
import type { CommandResult } from '../../result.ts';
import { sayNewKits } from '../changes.ts';
import { readPlan, withEditedPlan } from '../plan-file.ts';
import { type Connection, parseEndpointsOption, withStore } from '../store-connection.ts';
import { requireEnforcerOfFile } from './file-dates.ts';
import { trackOpenWatches } from './open-watches.ts';
import { prepareAccessPart } from './part.ts';
import { formatChangeCounts, showChanges } from './show.ts';

export async function accessPlanCommand(session: Context, given: Options<'access plan'>): Promise<CommandResult> {
  const context = isOfDir(given) ? await withEditedPlan(session, [['access']]) : session;
  const { terminal, signal } = context;
  const { declared, own } = await readDeclaration(context, given);
  return withStore(context, given, async (store) => {
    const { changes, stepCount: steps } = await compareDeclaration(context, given, { declared, own }, store);
    return {
      json: () => ({ authIsOn: store.authIsOn, changes, steps }),
      text: () => showChanges(terminal, changes),
      footer: [
        `users and roles: ${formatChangeCounts(changes)}`,
        ...(store.authIsOn ? [] : [await authOff(store.client, given, signal)]),
      ],
      exitCode: steps === 0 ? exitCodes.done : exitCodes.pending,
    };
  });
}

export const accessApplyCommand = (context: Context, given: Options<'access apply'>): Promise<CommandResult> =>
  isOfDir(given) ? applyPlannedAccess(context, given) : applyFile(context, given);

/** Compares a declaration with the store. The users who were deleted from DIR's plan are listed as removals. */
async function compareDeclaration(
  context: Context,
  given: Options<'access plan' | 'access apply'>,
  declaration: Declaration,
  store: Connection,
): Promise<Compared> {
  const options = await comparisonOf(context, given, declaration, store);
  const compared = await withUserProgress(context.report, declaration.declared, () => planDeclaredAccess(options));
  const { own } = declaration;
  const missing = own !== undefined && isOfDir(given) ? await usersMissingFromPlan(openWorkspace(context, own)) : [];
  const isDeleted = ({ kind, name, action }: UserOrRoleChange): boolean =>
    kind === 'user' && action !== 'remove' && missing.includes(name);
  return {
    ...compared,
    changes: compared.changes.map((each) =>
      isDeleted(each) ? { ...each, action: 'remove', because: 'deleted from the plan' } : each,
    ),
    stepCount: compared.stepCount + compared.changes.filter(isDeleted).length,
  };
}

const removedUsers = (changes: readonly UserOrRoleChange[]): readonly string[] =>
  changes.filter(({ kind, action }) => kind === 'user' && action === 'remove').map(({ name }) => name);

const passwordOptions = ({ terminal, dir }: Context, given: Options<'access apply'>, declared: DeclaredAccess) => ({
  declared,
  dir,
  hasKits: given.endpoints === undefined,
  passwordsFile: resolveOptionalPath(given.passwords),
  say: terminal.say,
});

/** Applies the users and roles of DIR's plan, as the access phase of an apply. */
async function applyPlannedAccess(session: Context, given: Options<'access apply'>): Promise<CommandResult> {
  const { workspace, revoke } = await prepareAccessPart(session, { ...given, ...(given.prune && { yes: true }) });
  const context = { ...session, edited: workspace.edited };
  const declaration = { declared: workspace.plan.access, own: workspace.plan };
  return withStore(context, given, async (store) => {
    const compared = await compareDeclaration(context, given, declaration, store);
    const { changes, update, stepCount: steps } = compared;
    if (given.json !== true) showChanges(context.terminal, changes);
    const site = await siteOf(context, declaration, store);
    // The update checks its steps too, but by then users have been recorded and revoked.
    await site.checkSteps?.(flattenPhases(update.phases));
    context.terminal.holdMessages();
    const compare = await watchAccess(workspace);
    await revokePrunedUsers(
      workspace,
      removedUsers(changes).filter((name) => !revoke.includes(name)),
    );
    const applied = await runPhases(workspace, {
      job: 'access apply',
      revoke,
      access: {
        level: given.prune === true ? 'prune' : 'exact',
        reviewAuth: async () => 'never',
        passwordsOf: ({ phases }) =>
          newPasswords(passwordOptions(context, given, declaration.declared), flattenPhases(phases)),
      },
    });
    await reconcileUsersAndReport(applied.workspace);
    sayNewKits(context, workspace.plan, applied.steps);
    const passwords = compared.passwords.flatMap(({ user, password }) => (password ? newPasswordOf(user) : []));
    const difference = [...(await compare()), ...passwords];
    return accessResult(context, given, store, applied.workspace, { changes, steps, difference });
  });
}

/** Applies the users and roles of `--file`, which DIR does not record. */
async function applyFile(context: Context, given: Options<'access apply'>): Promise<CommandResult> {
  const { terminal } = context;
  const { declared, own } = await readDeclaration(context, given);
  const workspace = own && openWorkspace(context, own);
  return withStore(context, given, async (store) => {
    const comparison = await comparisonOf(context, given, { declared, own }, store);
    const watches = own === undefined ? await trackOpenWatches(context, given, store) : undefined;
    const options = {
      ...comparison,
      site: { ...comparison.site, ...(watches && { oweRestart: watches.oweRestart }) },
      ...passwordOptions(context, given, declared),
      progress: terminal.progress,
    };
    const compared = await withUserProgress(context.report, declared, () => planDeclaredAccess(options));
    const { changes } = compared;
    if (given.json !== true) showChanges(terminal, changes);
    // The update checks its steps too, but by then users have been revoked.
    await options.site.checkSteps?.(flattenPhases(compared.update.phases));
    if (setsEndDate(compared.update.facts, compared.update.target))
      await requireEnforcerOfFile(context, given, workspace);
    const ofFile = declared.users.map(({ name }) => name);
    if (workspace !== undefined) await revokePrunedUsers(workspace, removedUsers(changes), ofFile);
    const { steps, after } = await applyDeclaredAccess(options, compared);
    if (workspace !== undefined) await reconcileUsersAndReport(workspace);
    const difference = compareUserAccess(compared.update.facts, await withCurrentLog(options.site, after));
    await watches?.check();
    return accessResult(context, given, store, workspace, { changes, steps, difference });
  });
}

interface AppliedAccess {
  readonly changes: readonly UserOrRoleChange[];
  readonly steps: number;
  readonly difference: readonly AccessDifference[];
}

/** @param workspace - Undefined with `--endpoints`. */
async function accessResult(
  { terminal, signal }: Context,
  given: Options<'access apply'>,
  store: Connection,
  workspace: Workspace | undefined,
  applied: AppliedAccess,
): Promise<CommandResult> {
  const { changes, difference } = applied;
  reportDifference(terminal, difference);
  const ended = { names: removedUsers(changes), serials: [], passwords: [] };
  const verifications = workspace === undefined ? [] : await verifyEndedCredentials(workspace, ended);
  if (!store.authIsOn) terminal.say(await authOff(store.client, given, signal));
  return {
    json: () => ({ ...applied, verifications: verificationsJson(verifications) }),
    summary: { headline: `${formatChangeCounts(changes, true)}; verified`, verifications },
  };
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

async function siteOf(
  context: Context,
  { declared, own }: Declaration,
  { client, operator }: Connection,
): Promise<AccessSite> {
  const { dirState, signal, now } = context;
  if (own !== undefined) {
    const workspace = openWorkspace(context, own);
    // A file says nothing about the roles that have left DIR's plan.
    const override = { plan: planFacts(declared), ...(declared !== own.access && { formerRoles: undefined }) };
    return {
      ...(await openDirSite(client, workspace, { override, copies: 'store' })),
      operator: (await operatorOfDir(dirState)) ?? operator,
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
) => ({
  site: await siteOf(context, declaration, connection),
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
