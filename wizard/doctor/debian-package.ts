// Finds members whose data a purge of Debian's etcd package would delete.

import { pathExists } from '#pki';
import { describePurge, isDeletedByPurge, purgeHint, purgeScript } from '../members/runtime/debian-package.ts';
import { commonLayout } from '../members/runtime/host-layout.ts';
import type { Workspace } from '../members/workspace.ts';
import { type DoctorFinding, doctorAdvisoryFinding } from './finding.ts';

const purgeFinding = (where: string, folder: string): DoctorFinding =>
  doctorAdvisoryFinding('package-owns-data', where, describePurge(`the member's data in ${folder}`), purgeHint);

/** For a member on this machine. */
export const localPackageFindings = async (where: string, folder: string): Promise<DoctorFinding[]> =>
  isDeletedByPurge(folder) && (await pathExists(purgeScript)) ? [purgeFinding(where, folder)] : [];

export async function hostPackageFindings(workspace: Workspace): Promise<DoctorFinding[]> {
  const { plan, runtime } = workspace;
  if (runtime.driver.kind !== 'ssh') return [];
  const { dataFolder } = commonLayout(plan);
  const exposed = plan.members.filter((member) => isDeletedByPurge(dataFolder(member)));
  const found = await runtime.driver.findEtcdPackages(workspace, exposed);
  return found.map((member) => purgeFinding(member.name, dataFolder(member)));
}
