// `quorate bootstrap`: the access phase, without deleting anything.

import type { EtcdClient } from '#cluster';
import { bootstrapUsersAndRoles } from '../../../access/bootstrap.js';
import { disableAuthCommand, requireClientCertificates } from '../../../access/enable-auth.js';
import { verifyAccess } from '../../../access/verify.js';
import { importCaHint } from '../../../artifacts/missing-ca.js';
import { WizardError } from '../../../errors/errors.js';
import { command } from '../../../errors/hints.js';
import { apiServerUser } from '../../../plan/applications.js';
import type { Plan } from '../../../plan/plan.js';
import { rootUserAndRole } from '../../../plan/plan.js';
import { runtimeFor } from '../../../runtime/runtimes.js';
import { servesKubernetes, withRootClient } from '../../../store/client.js';
import { adminFiles, adoptedFiles } from '../../../workspace/admin-files.js';
import { isAdopted } from '../../../workspace/adoption.js';
import type { Session } from '../../../workspace/session.js';
import type { Workspace } from '../../../workspace/workspace.js';
import { reconcileUsersAndReport } from '../../users/reconcile-report.js';

export interface AuthOptions {
  /** Enables auth even if the plan has no user for a Kubernetes API server. */
  readonly force: boolean;
  /** Called before auth is enabled on an adopted cluster. Reject to abort. */
  readonly reviewLockout: (client: EtcdClient) => Promise<void>;
}

/** Applies the plan's users and roles to the running cluster, enables auth, and verifies it. */
export function bootstrapAuth(
  workspace: Workspace,
  { force, reviewLockout }: AuthOptions,
): Promise<Record<'done' | 'verified', readonly string[]>> {
  const { plan, report, dir, signal } = workspace;
  return withRootClient(plan, dir, async (client) => {
    const mayLockOut = (await isAdopted(dir)) && !(await client.auth.status({ signal })).enabled;
    if (mayLockOut) {
      // Only root's certificate is sure to be accepted afterwards.
      if ((await adminFiles(dir)) === adoptedFiles) throw needsRoot();
      await requireClientCertificates(workspace);
      await reviewLockout(client);
    } else if (!force) await checkApiServerUser(client, plan, workspace);
    const done = await bootstrapUsersAndRoles(client, plan, dir, signal, { announce: report.say });
    if (mayLockOut) report.say(`to undo it: ${await disableAuthCommand(workspace)}`);
    await reconcileUsersAndReport(workspace, plan);
    const verified = await verifyAccess(client, plan, dir, signal);
    report.done('users, roles and auth are up to date');
    for (const line of verified) report.detail(line);
    return { done, verified };
  });
}

function needsRoot(): WizardError {
  const what = 'enabling auth needs a certificate for root, which can only be issued with the CA key';
  return new WizardError('authority-incomplete', what, { hint: importCaHint() });
}

/**
 * Refuses to enable auth if the store would then reject the Kubernetes API server, because the plan has no user for it.
 * @throws WizardError `answer-refused`
 */
export async function checkApiServerUser(
  client: EtcdClient,
  plan: Plan,
  { signal }: Pick<Session, 'signal'>,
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
