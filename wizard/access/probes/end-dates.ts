// Checks that what should end a grant is installed. It may be missing after an upgrade of Quorate or an adoption.

import { join } from 'node:path';
import { withTimeout } from '#cluster';
import { pathExists } from '#pki';
import { isAdopted } from '../../dir/adoption.ts';
import { memberTree } from '../../dir/layout.ts';
import { responseTimeoutMs } from '../../members/client/health.ts';
import { fetchPage, type TlsCredentials } from '../../members/client/pages.ts';
import { rootTls } from '../../members/client/versions.ts';
import { commonLayout } from '../../members/runtime/host-layout.ts';
import { pendingUploads } from '../../members/runtime/runtime.ts';
import type { Workspace } from '../../members/workspace.ts';
import { enforcerOf } from '../../plan/enforcer.ts';
import { clientUrl } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { formatNames } from '../../util/format.ts';

/** Whether the member at this endpoint ends grants itself. Undefined if it does not respond. */
export async function endsGrants(
  endpoint: string,
  tls: TlsCredentials,
  signal: AbortSignal,
): Promise<boolean | undefined> {
  const fetched = withTimeout(responseTimeoutMs, signal, (late) => fetchPage(`${endpoint}/metrics`, tls, late));
  const page = await fetched.catch(() => undefined);
  signal.throwIfAborted();
  return page?.status === 200 ? /^quorate_end_dates /m.test(page.body) : undefined;
}

/** Any member may be the leader at the date. */
export async function findOutdatedMembers({ plan, dir, signal }: Workspace): Promise<readonly string[]> {
  const tls = await rootTls(dir);
  const found = await mapConcurrent(plan.members, (member) => endsGrants(clientUrl(member), tls, signal));
  return plan.members.flatMap(({ name }, position) => (found[position] === false ? name : []));
}

/** One host is enough. Whether the user has installed the files that were written for it can't be seen. */
async function hasHostWithTimer(workspace: Workspace): Promise<boolean> {
  const { plan, dir } = workspace;
  const pending = await pendingUploads(workspace);
  const found = await mapConcurrent(plan.members, async ({ name }) => {
    const isCurrent = !pending.some(({ member, scope }) => member === name && scope === 'settings');
    return isCurrent && pathExists(join(dir, memberTree(name), commonLayout(plan).accessTimer));
  });
  return found.includes(true);
}

const refused = (reason: string, hint: string): WizardError =>
  new WizardError('answer-refused', `an end date can't be enforced yet: ${reason}`, { hint });

/**
 * Call it before a running cluster gets a new end date.
 * @throws {@link WizardError} `answer-refused` if nothing would end the grant.
 */
export async function requireEnforcer(workspace: Workspace): Promise<void> {
  const { plan, dirState, runtime } = workspace;
  const enforcer = enforcerOf(plan);
  if (enforcer === 'store') {
    const names = await findOutdatedMembers(workspace);
    if (names.length > 0)
      throw refused(`the version of Quorate on ${formatNames(names)} does not end grants`, 'upgrade the members first');
  }
  if (enforcer !== 'process' && enforcer !== 'hosts') return;
  const manager = await runtime.driver.manager(dirState);
  if (manager === 'adopted-local' || (manager === 'user' && (await isAdopted(dirState)))) {
    if (plan.portal !== undefined) return;
    const takeOver = command(enforcer === 'process' ? 'up' : 'deploy');
    const hint = `take them over with ${takeOver}, or set up the portal: ${command('portal')}`;
    throw refused('Quorate does not run the members', hint);
  }
  if (enforcer === 'hosts' && !(await hasHostWithTimer(workspace)))
    throw refused('the hosts lack the timer for it', `${command('apply')} adds it`);
}
