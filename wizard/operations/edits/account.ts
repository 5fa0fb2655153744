// Refuses to change the system account of installed members. That account owns their data, and any other files that the
// administrator has given it.

import { join } from 'node:path';
import { readTextIfPresent } from '#pki';
import { membersFolder, memberTree } from '../../dir/layout.js';
import { isFilesOnly, type Member, serviceName } from '../../plan/plan.js';
import { accountField, formatAccount, serviceAccount } from '../../plan/service-account.js';
import { otherAccountHint } from '../../runtime/hints.js';
import { unitFolder } from '../../runtime/host-layout.js';
import { mapConcurrent } from '../../util/concurrent.js';
import type { Workspace } from '../../workspace.js';
import { observeLiveMembers } from '../member-state/live.js';
import { type Change, refusedChange } from './change.js';

async function readWrittenAccount({ plan, dir }: Workspace, { name }: Member): Promise<string | undefined> {
  const path = join(dir, memberTree(name), unitFolder, `${serviceName(plan.cluster)}.service`);
  const [, user, group] = /^User=(.+)\n(?:Group=(.+))?/m.exec((await readTextIfPresent(path)) ?? '') ?? [];
  return user && formatAccount({ user, ...(group && { group }) });
}

async function isInstalled(workspace: Workspace): Promise<boolean> {
  const { dir, runtime } = workspace;
  if ((await runtime.driver.manager(dir)) === 'ssh') return true;
  if ((await runtime.driver.foreignMembers(dir)).length > 0) return false;
  return (await observeLiveMembers(workspace)).serving.length > 0;
}

/**
 * Returns a refusal if the plan changes the account of installed members. If this machine can't tell that they are
 * installed, it returns nothing, and the hosts refuse the change instead.
 */
export async function findAccountChange(workspace: Workspace): Promise<readonly Change[]> {
  const { plan } = workspace;
  if (plan.cluster.run !== 'systemd') return [];
  const written = await mapConcurrent(plan.members, (member) => readWrittenAccount(workspace, member));
  const before = written.find(Boolean);
  if (before === undefined || written.includes(formatAccount(serviceAccount(plan)))) return [];
  if (!(await isInstalled(workspace))) return [];
  const effect = `can't be changed, because the cluster was installed with the account ${before}`;
  // DIR's units may have been written with an account that was never installed, while the members were unreachable.
  const ifNeverInstalled = isFilesOnly(plan)
    ? `. If the hosts have the plan's account, delete each ${serviceName(plan.cluster)}.service in ${join(workspace.dir, membersFolder)}`
    : '';
  return [refusedChange(accountField, effect, otherAccountHint(plan) + ifNeverInstalled)];
}
