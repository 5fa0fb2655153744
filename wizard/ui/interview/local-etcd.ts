// Provides the etcd for the members of a new cluster on this machine.

import { dirname } from 'node:path';
import { waitOptions } from '../../dir/session.ts';
import { engineFor } from '../../members/engine/engines.ts';
import { installEtcdTools, readLocalEtcd } from '../../members/engine/etcd-tools.ts';
import { defaultEtcdVersion } from '../../members/engine/etcd-versions.ts';
import { refuseFlawedEtcd } from '../../members/engine/flawed-etcd.ts';
import type { ReleaseOptions } from '../../members/packaging/release.ts';
import { localEtcdPath, type Plan } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import type { Context } from '../cli/command.ts';
import { runsLocally } from '../cli/prompts/offers.ts';

/**
 * Returns the etcd release to install, or undefined if the plan needs none or its etcd is there.
 * @throws {@link WizardError} `engine-missing` if the plan names a binary that is absent, and no release is given.
 */
async function findMissingEtcd(plan: Plan, { etcd }: ReleaseOptions): Promise<string | undefined> {
  if (!runsLocally(plan)) return undefined;
  try {
    await engineFor(plan).executable();
    return undefined;
  } catch (error) {
    if (!(error instanceof WizardError && error.code === 'engine-missing')) throw error;
    if (etcd === undefined && localEtcdPath(plan) !== undefined) throw error;
    return etcd ?? plan.cluster.etcdVersion ?? defaultEtcdVersion;
  }
}

/**
 * Checks the release that has to be installed, or else the binary that the plan names.
 * @throws {@link WizardError} `engine-missing` if it is no etcd, or the error of `refuseFlawedEtcd`.
 */
export async function checkLocalEtcd(context: Context, plan: Plan, release: ReleaseOptions): Promise<void> {
  const missing = await findMissingEtcd(plan, release);
  const path = localEtcdPath(plan);
  if (missing !== undefined) {
    const { version } = await readLocalEtcd(missing, waitOptions(context));
    await refuseFlawedEtcd({ ...context, plan }, version, `use --etcd ${defaultEtcdVersion}, or the included store`);
  } else if (path !== undefined && (await engineFor(plan).localVersion()) === undefined)
    throw new WizardError('engine-missing', `${path} can't be used as etcd: it does not print etcd's version`, {
      hint: 'name an executable binary for this machine, a release archive (.tar.gz), or a version',
    });
}

export async function installMissingEtcd(context: Context, plan: Plan, release: ReleaseOptions): Promise<void> {
  const missing = await findMissingEtcd(plan, release);
  if (missing === undefined) return;
  const path = localEtcdPath(plan);
  const folder = await installEtcdTools(missing, waitOptions(context), path && dirname(path));
  context.terminal.done(`installed etcd in ${folder}`);
}
