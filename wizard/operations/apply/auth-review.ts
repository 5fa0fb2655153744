// Enables auth on purpose, for `bootstrap` and `deploy`: reviews who would be locked out, and tests the sign-ins.

import type { EtcdClient } from '#cluster';
import type { AccessDifference } from '../../access/access-difference.ts';
import { reportDifference } from '../../access/difference.ts';
import {
  disableAuthCommand,
  hasApiServerUser,
  requireClientCertificates,
  settleAuth,
} from '../../access/enable-auth.ts';
import { verifyGatewayNeedsPassword } from '../../access/probes/gateway-user.ts';
import { type Probe, probeMembers } from '../../access/probes/members.ts';
import { rootSignInProbe } from '../../access/probes/root-sign-in.ts';
import { confirmed, type Verification } from '../../access/probes/verification.ts';
import { importCaHint } from '../../artifacts/missing-ca.ts';
import { usesAdoptedFiles } from '../../dir/admin-files.ts';
import { adoptedLogin } from '../../dir/admin-login.ts';
import { isAdopted, type KnownClient } from '../../dir/adoption.ts';
import type { Session } from '../../dir/session.ts';
import { servesKubernetes } from '../../members/client/client.ts';
import type { Workspace } from '../../members/workspace.ts';
import { apiServerUser } from '../../plan/applications.ts';
import { rootUserAndRole } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { quoteIfNeeded } from '../../util/format.ts';
import { watchAccess } from '../credentials/observe.ts';
import { reconcileUsersAndReport } from '../credentials/reconcile-report.ts';
import { existingClientProbe, selectByRead } from '../users/existing-clients.ts';
import type { AccessOptions, AccessResult } from './phases/phase.ts';

export interface ReviewedClients {
  /** The clients that should keep access with their own certificates. */
  readonly kept: readonly KnownClient[];
  readonly withoutRole: readonly KnownClient[];
}

const noClients: ReviewedClients = { kept: [], withoutRole: [] };

export interface AuthOptions {
  /** Enables auth even if the plan has no user for a Kubernetes API server. */
  readonly force: boolean;
  /** Called before auth is enabled on an adopted cluster. It may add users to the plan, or throw to abort. */
  readonly reviewLockout: (client: EtcdClient) => Promise<ReviewedClients>;
}

export interface BootstrapResult {
  readonly difference: readonly AccessDifference[];
  /** The known clients that could read before, and are denied now. */
  readonly lockedOut: readonly string[];
  /** The results of the sign-in tests, which the caller reports. */
  readonly verifications: readonly Verification[];
}

/**
 * Checks that enabling auth will not lock out root, and then lets the caller review the other clients.
 * @returns The result of `reviewLockout`.
 */
async function prepareAdoptedCluster(workspace: Workspace, client: EtcdClient, { reviewLockout }: AuthOptions) {
  // Only root's certificate is sure to be accepted once auth is enabled.
  if (await usesAdoptedFiles(workspace.dir)) throw needsRoot();
  await requireClientCertificates(workspace);
  return reviewLockout(client);
}

/** Tests root's saved login rather than its certificate, which a cluster adopted with a password may not accept. */
const rootLoginProbe: Probe = {
  statement: { claim: 'root-signs-in', subject: rootUserAndRole },
  run: ({ root, call }) => root.auth.userList(call).then(() => confirmed),
};

async function verifySignIns(workspace: Workspace, clients: readonly KnownClient[]): Promise<readonly Verification[]> {
  const { dirState } = workspace;
  const others = clients.filter(({ name }) => name !== rootUserAndRole);
  const root = (await adoptedLogin.read(dirState)) === undefined ? rootSignInProbe : rootLoginProbe;
  const signIns = await probeMembers(workspace, [root, ...others.map(existingClientProbe)]);
  return [...signIns, ...(await verifyGatewayNeedsPassword(workspace))];
}

/**
 * Prints the command that disables auth. It does so even if auth was already enabled, because the run that enabled it
 * may have been interrupted. The exception is a cluster with another login, because the command uses root's kit.
 */
async function sayHowToUndo(workspace: Workspace, hasEnabled: boolean): Promise<void> {
  const { dir, dirState, report } = workspace;
  const hasOtherLogin = (await usesAdoptedFiles(dir)) || (await adoptedLogin.read(dirState)) !== undefined;
  if (!hasEnabled && hasOtherLogin) return;
  if (!hasEnabled) report.say('auth is enabled already');
  report.say(`to undo it: ${disableAuthCommand(workspace)}`);
}

export interface AuthReview {
  /** The options for the access phase, which keeps the grants that were made directly in the store. */
  readonly options: Required<Pick<AccessOptions, 'level' | 'announce' | 'reviewAuth'>>;
  /** Reports and tests what that phase has done. */
  conclude(workspace: Workspace, result: AccessResult): Promise<BootstrapResult>;
}

export function startAuthReview({ report, dirState, signal }: Session, options: AuthOptions): AuthReview {
  let mayLockOut = false;
  let clients = noClients;
  let hadAccess: readonly KnownClient[] = [];
  let compare = async (): Promise<readonly AccessDifference[]> => [];
  return {
    options: {
      level: 'update',
      announce: report.say,
      async reviewAuth(client, workspace) {
        await settleAuth(client, workspace);
        mayLockOut = (await isAdopted(dirState)) && !(await client.auth.status({ signal })).enabled;
        if (!mayLockOut && !options.force) await checkApiServerUser(client, workspace);
        if (mayLockOut) clients = await prepareAdoptedCluster(workspace, client, options);
        hadAccess = await selectByRead(workspace, clients.withoutRole, 'allowed');
        compare = await watchAccess(workspace);
        return mayLockOut || options.force ? 'confirmed' : 'if-safe';
      },
    },
    async conclude(workspace, { check }) {
      if (check === undefined)
        throw new WizardError('unverified', 'auth is still disabled', { hint: [{ command: ['bootstrap', '--yes'] }] });
      if (await isAdopted(dirState)) await sayHowToUndo(workspace, mayLockOut);
      await reconcileUsersAndReport(workspace);
      const difference = await compare();
      reportDifference(report, difference);
      for (const line of check.verified) report.detail(line);
      for (const line of check.notes) report.say(line);
      const denied = await selectByRead(workspace, hadAccess, 'denied');
      for (const { name, file } of denied)
        report.warn(`had access, and is now denied: ${quoteIfNeeded(name)} (${quoteIfNeeded(file)})`);
      const verifications = await verifySignIns(workspace, clients.kept);
      return { difference, lockedOut: denied.map(({ name }) => name), verifications };
    },
  };
}

function needsRoot(): WizardError {
  const what = 'enabling auth needs a certificate for root, which can only be issued with the CA key';
  return new WizardError('authority-incomplete', what, { hint: importCaHint() });
}

/**
 * Refuses to enable auth if the store would then reject the Kubernetes API server, because the plan has no user for it.
 */
export async function checkApiServerUser(client: EtcdClient, { plan, signal }: Workspace): Promise<void> {
  if (hasApiServerUser(plan) || (await client.auth.status({ signal })).enabled) return;
  if (plan.cluster.run !== 'static-pod' && !(await servesKubernetes(client, signal))) return;
  const what = `the plan has no user ${apiServerUser} with the role root: with auth enabled, the store would reject the Kubernetes API server`;
  const hint = `${command('kubeadm')} adds it; or use --yes if no API server uses this store`;
  throw new WizardError('answer-refused', what, { hint });
}
