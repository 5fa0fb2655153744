import type { EtcdClient } from '#cluster';
import { bootstrapUsersAndRoles as bootstrapAccess } from '../../access/bootstrap.js';
import { verifyAccess } from '../../access/verify.js';
import { importCaHint } from '../../artifacts/missing-ca.js';
import { WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import { printPendingAccess } from '../../operations/users/pending-access.js';
import { reconcileUsersAndReport } from '../../operations/users/reconcile-report.js';
import { apiServerUser } from '../../plan/applications.js';
import { type Plan, rootUserAndRole } from '../../plan/plan.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import { servesKubernetes, withRootClient } from '../../store/client.js';
import { adminFiles, adoptedFiles } from '../../workspace/admin-files.js';
import { isAdopted } from '../../workspace/adoption.js';
import { confirmLockout, disableAuthHint } from './access/lockout.js';
import type { Context } from './command.js';
import type { Options } from './options.js';
import { readPlan } from './plan-file.js';

function needsRoot(): WizardError {
  const what = 'enabling auth needs a certificate for root, which can only be issued with the CA key';
  return new WizardError('authority-incomplete', what, { hint: importCaHint() });
}

export async function bootstrapCommand(context: Context, given: Options<'bootstrap'>): Promise<void> {
  await bootstrapAuth(context, await readPlan(context), given);
}

/** Applies the plan's users and roles to the running cluster, enables auth, and verifies it. `keepAccess` only reports what differs. */
export async function bootstrapAuth(
  context: Context,
  plan: Plan,
  given: Options<'bootstrap'> & Pick<Options<'deploy'>, 'keepAccess'>,
): Promise<void> {
  const { terminal, dir, signal } = context;
  if (given.keepAccess === true) return printPendingAccess(context, plan);
  await withRootClient(plan, dir, async (client) => {
    const mayLockOut = (await isAdopted(dir)) && !(await client.auth.status({ signal })).enabled;
    if (mayLockOut) {
      // Only root's certificate is sure to be accepted afterwards.
      if ((await adminFiles(dir)) === adoptedFiles) throw needsRoot();
      await confirmLockout(context, plan, client, given);
      terminal.say(disableAuthHint(plan, dir));
    } else if (given.yes !== true) await checkApiServerUser(client, plan, context);
    const done = await bootstrapAccess(client, plan, dir, signal, { announce: terminal.say });
    await reconcileUsersAndReport(context, plan);
    const verified = await verifyAccess(client, plan, dir, signal);
    if (given.json === true) terminal.json({ done, verified });
    terminal.done('users, roles and auth are up to date');
    for (const line of verified) terminal.detail(line);
  });
}

/**
 * Refuses to enable auth if the store would then reject the Kubernetes API server, because the plan has no user for it.
 * @throws WizardError `answer-refused`
 */
export async function checkApiServerUser(
  client: EtcdClient,
  plan: Plan,
  { signal }: Pick<Context, 'signal'>,
): Promise<void> {
  const isKnown = plan.access.users.some(
    ({ name, roles }) => name === apiServerUser && roles.includes(rootUserAndRole),
  );
  if (isKnown || (await client.auth.status({ signal })).enabled) return;
  if (!runtimeFor(plan).layout.servesKubernetes && !(await servesKubernetes(client, signal))) return;
  const what = `the plan has no user ${apiServerUser} with the role root: with auth enabled, the store would reject the Kubernetes API server`;
  const hint = `${command('kubeadm')} adds it; or use --yes if no API server uses this store`;
  throw new WizardError('answer-refused', what, { hint });
}
