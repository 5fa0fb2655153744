import type { EtcdClient } from '#cluster';
import { type PkiError, readText } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { applyDeclaredAccess, compareAccess } from '../../../access/declared.js';
import { recordDeclaredAccess } from '../../../access/ever-declared.js';
import { parseAccessDeclaration } from '../../../access/export.js';
import { flattenPhases } from '../../../access/steps.js';
import type { DeclaredAccess } from '../../../access/users-and-roles.js';
import { type ExitCode, exitCodes, WizardError } from '../../../errors.js';
import { missingApiServerUserHint, servesKubernetes } from '../../../store/client.js';
import { usageError } from '../../../usage.js';
import { printPlanFinding } from '../../report.js';
import type { Context } from '../command.js';
import { type Options, resolveOptionalPath } from '../options.js';
import { readPlan } from '../plan-file.js';
import { type Connection, parseEndpointsOption, withStore } from '../store-connection.js';
import { reconcileUsersAndReport, revokePrunedUsers } from '../user/reconcile.js';
import { formatChangeCounts, showChanges } from './show.js';

export async function accessPlanCommand(context: Context, given: Options): Promise<ExitCode> {
  const { terminal, signal } = context;
  const declared = await readDeclaration(context, given);
  return withStore(context, given, async (store) => {
    const { changes, phases, passwords } = await compareAccess(comparisonOf(context, given, declared, store));
    const steps = flattenPhases(phases).length + passwords.length;
    if (given.json === true) terminal.json({ authIsOn: store.authIsOn, changes, steps });
    else showChanges(terminal, changes);
    terminal.say(`users and roles: ${formatChangeCounts(changes)}`);
    if (!store.authIsOn) terminal.say(await authOff(store.client, given, signal));
    return steps === 0 ? exitCodes.done : exitCodes.pending;
  });
}

export async function accessApplyCommand(context: Context, given: Options): Promise<void> {
  const { terminal, signal } = context;
  const planned = given.file === undefined && given.endpoints === undefined ? await readPlan(context) : undefined;
  const declared = planned?.access ?? (await readDeclaration(context, given));
  await withStore(context, given, async (store) => {
    const { say, progress } = terminal;
    const options = {
      ...comparisonOf(context, given, declared, store),
      hasKits: given.endpoints === undefined,
      passwordsFile: resolveOptionalPath(given.passwords),
      say,
      progress,
    };
    const compared = await compareAccess(options);
    const { changes } = compared;
    if (given.json !== true) showChanges(terminal, changes);
    if (options.isOfDir) await recordDeclaredAccess(context.dir, declared);
    // With --file, the cluster of DIR is still the one that is changed.
    const own = given.endpoints === undefined ? (planned ?? (await readPlan(context))) : undefined;
    const pruned = changes.filter(({ kind, action }) => kind === 'user' && action === 'remove').map(({ name }) => name);
    const ofFile = given.file === undefined ? [] : declared.users.map(({ name }) => name);
    if (own !== undefined) await revokePrunedUsers(context, own, pruned, ofFile);
    const steps = await applyDeclaredAccess(options, compared);
    if (own !== undefined) await reconcileUsersAndReport(context, own);
    if (given.json === true) terminal.json({ changes, steps });
    terminal.say(`${formatChangeCounts(changes, true)}; verified`);
    if (!store.authIsOn) terminal.say(await authOff(store.client, given, signal));
  });
}

const comparisonOf = (
  { dir, signal }: Context,
  given: Options,
  declared: DeclaredAccess,
  { client, operator }: Connection,
) => ({
  client,
  operator,
  declared,
  dir,
  signal,
  prune: given.prune === true,
  isOfDir: given.file === undefined && given.endpoints === undefined,
});

/** Reads users and roles from --file, or else from the plan in DIR. @throws WizardError `usage`, `files-refused`, `plan-missing`, `plan-refused` */
async function readDeclaration(context: Context, { file, endpoints }: Options): Promise<DeclaredAccess> {
  if (typeof file === 'string') {
    const text = await readText(file).catch((cause: PkiError) => {
      const { message, hint = 'check the path' } = cause;
      throw new WizardError('files-refused', `can't read --file: ${message}`, { hint, cause });
    });
    const { declared, warnings } = parseAccessDeclaration(text, file);
    for (const warning of warnings) printPlanFinding(context.terminal, warning);
    return declared;
  }
  if (endpoints === undefined) return (await readPlan(context)).access;
  const hint = 'quorate access export prints the present users and roles of the cluster as a file to start with';
  throw usageError('--endpoints needs --file', hint);
}

/** Says how to enable auth. For a cluster without a plan in DIR, etcdctl does it. */
async function authOff(client: EtcdClient, given: Options, signal: AbortSignal): Promise<string> {
  const endpoints = parseEndpointsOption(given).join(',');
  const { cacert, cert, key } = given;
  const flags = Object.entries({ endpoints, cacert, cert, key }).flatMap(([flag, value]) =>
    typeof value === 'string' ? [`--${flag} ${quoteShellIfNeeded(value)}`] : [],
  );
  const first = (await servesKubernetes(client, signal)) ? `${missingApiServerUserHint}; then ` : '';
  const foreign = `create the user root with the role root, then etcdctl ${flags.join(' ')} auth enable`;
  return `auth is disabled, so permissions have no effect; to enable it: ${first}${endpoints === '' ? 'quorate bootstrap' : foreign}`;
}
