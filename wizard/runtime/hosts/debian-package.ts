// Debian's and Ubuntu's etcd-server package uses the same data folder and user as a member, and deletes both at a purge.

import type { Member, Plan } from '../../plan/plan.js';
import { serviceAccount } from '../../plan/service-account.js';
import { commonLayout } from '../host-layout.js';
import { equals, type HostRequirement, warnIf } from './conditions.js';

/** It stays after `apt-get remove`. */
export const purgeScript = '/var/lib/dpkg/info/etcd-server.postrm';

export const isDeletedByPurge = (folder: string): boolean => `${folder}/`.startsWith('/var/lib/etcd/');

export const describePurge = (loss: string): string => `purging the host's package etcd-server would delete ${loss}`;

export const purgeHint = 'never purge it while the member is installed';

export function purgeWarnings(plan: Plan, member: Member): HostRequirement[] {
  const folder = commonLayout(plan).dataFolder(member);
  const losesUser = plan.cluster.run === 'systemd' && serviceAccount(plan).user === 'etcd';
  if (!isDeletedByPurge(folder) && !losesUser) return [];
  const what = describePurge(isDeletedByPurge(folder) ? `the member's data in ${folder}` : "the member's user etcd");
  return [warnIf([equals('package', 'etcd-server')], `${what}; ${purgeHint}`)];
}
