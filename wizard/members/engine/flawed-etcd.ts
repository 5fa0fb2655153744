// Keeps new clusters off the versions of etcd that do not enforce permissions.

import type { Session } from '../../dir/session.ts';
import type { Plan } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import type { Finding } from '../../util/errors/finding.ts';
import { engineFor } from './engines.ts';
import { defaultEtcdVersion } from './etcd-versions.ts';

/** Says how members on hosts get a version without the flaw. */
export function fixedEtcdOnHosts({ cluster }: Plan): string {
  if (cluster.etcdPath !== undefined) return `install etcd ${defaultEtcdVersion} at ${cluster.etcdPath}`;
  if (cluster.etcdVersion !== undefined) return `set cluster.etcdVersion to ${defaultEtcdVersion}`;
  return `pass --etcd ${defaultEtcdVersion} to init or deploy, which installs a fixed etcd`;
}

/** Says how members on this machine get a version without the flaw. */
export const fixedLocalEtcd = ({ cluster }: Plan): string =>
  cluster.etcdPath === undefined
    ? `put etcd ${defaultEtcdVersion} first in PATH, or use the included store`
    : `name etcd ${defaultEtcdVersion} with init --etcd or in cluster.etcdPath, or use the included store`;

/**
 * Words the refusal of a new cluster with this version, whether or not it is accepted. Empty if it has no flaw.
 * @param remedy - How to get a fixed etcd.
 */
export const describeFlawedEtcd = (plan: Plan, version: string, remedy: string): readonly Finding[] =>
  engineFor(plan)
    .versionWarnings(version)
    .map(({ what }) => ({
      what,
      hint: `${remedy}; to use ${version} anyway, name it in the plan: --set cluster.etcdVersion=${version} with init or apply`,
    }));

/**
 * Call it before the first change for a new cluster. `--yes` is no confirmation, because scripts pass it to every
 * command.
 * @param version - The version that a member would run. Undefined if it is unknown.
 * @throws {@link WizardError} `plan-refused` unless the plan names the version, or the user confirms it at a terminal.
 */
export async function refuseFlawedEtcd(
  { plan, confirmRisk }: Pick<Session, 'confirmRisk'> & { readonly plan: Plan },
  version: string | undefined,
  remedy: string,
): Promise<void> {
  if (version === undefined || version === plan.cluster.etcdVersion) return;
  const [flaw] = describeFlawedEtcd(plan, version, remedy);
  if (flaw === undefined || (await confirmRisk?.(`${flaw.what}. Create the cluster with it anyway?`))) return;
  throw new WizardError('plan-refused', flaw.what, { hint: flaw.hint });
}
