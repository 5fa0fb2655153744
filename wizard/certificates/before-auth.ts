import { profileName, resolveProfile } from '#pki';
import { askWhetherAuthIsOn, authDisabledError, isLimited } from '../artifacts/withheld-kits.ts';
import { expectsAuth } from '../dir/auth-state.ts';
import type { Workspace } from '../members/workspace.ts';
import { usersOf } from '../plan/plan.ts';
import type { AdHocIssueRequest } from './issue-one.ts';
import { kubeadmProfiles } from './kubeadm-profiles.ts';

/** These clients belong to the cluster's operation, and are also used with an etcd that never has auth. */
const infrastructureProfiles: readonly string[] = [...Object.values(kubeadmProfiles), 'metrics-client'];

/**
 * Refuses a client's certificate while auth is not enabled, unless its user has all permissions anyway.
 * @throws {@link WizardError} `answer-refused`
 */
export async function requireAuthForClient(workspace: Workspace, request: AdHocIssueRequest): Promise<void> {
  const { plan, dirState } = workspace;
  const { profile, commonName, fileName } = request;
  const isServer = resolveProfile(profile).extendedUsages.includes('serverAuth');
  if (isServer || infrastructureProfiles.includes(profileName(profile))) return;
  if (usersOf(plan).some((user) => user.name === commonName && !isLimited(plan, user))) return;
  if ((await askWhetherAuthIsOn(workspace)) ?? (await expectsAuth(plan, dirState))) return;
  throw authDisabledError([commonName || fileName], 'add --before-auth');
}
