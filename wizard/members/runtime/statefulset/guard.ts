// Keeps a fresh checkout or an outdated copy of DIR from replacing the Secret of a running StatefulSet.

import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { pathExists } from '#pki';
import type { DirState } from '../../../dir/dir-state.ts';
import { crlFileName, memberFiles, pkiFolder } from '../../../dir/layout.ts';
import { ownCasIn } from '../../../dir/trusted-cas.ts';
import { namespaceOf } from '../../../plan/namespace.ts';
import type { Plan } from '../../../plan/plan.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { valueAt } from '../../../util/input.ts';
import { detectConflicts } from '../hosts/conflicts.ts';
import { getObjects, kubectlCommand } from '../kubectl/kubectl.ts';
import type { GuardOptions } from '../runtime.ts';
import { volumeWarnings } from './findings.ts';

/**
 * Checks that the Secret in Kubernetes, if there is one, belongs to DIR and is not newer.
 * @returns The reason if the Secret could not be read.
 * @throws {@link WizardError} `authority-differs` if the Secret has another CA, or `stale-dir` if DIR is older.
 */
export async function requireOwnSecret(
  plan: Plan,
  dirState: DirState,
  signal?: AbortSignal,
): Promise<string | undefined> {
  const { dir } = dirState;
  const { name, engine, run } = plan.cluster;
  const { objects, failure } = await getObjects(plan, [`secret/${name}`], signal);
  const [ca, crl] = [memberFiles.ca, crlFileName].map((key) => {
    const content = valueAt(objects, 0, 'data', key);
    return typeof content === 'string' ? Buffer.from(content, 'base64') : undefined;
  });
  const [member] = plan.members;
  if (ca === undefined || member === undefined) return failure;
  const secret = `the Secret ${namespaceOf(plan)}/${name}`;
  const authorities = ownCasIn(ca.toString()).map(({ pem }) => new X509Certificate(pem).raw.toString('base64'));
  const installation = {
    state: 'installed',
    cluster: name,
    member: member.name,
    engine,
    run,
    authorities,
    crl,
    record: undefined,
  };
  const conflict = (await detectConflicts([{ member, installation }], { plan, dir, dirState }))[0]?.conflict;
  if (conflict === undefined) return undefined;
  const hint = `use the folder that created it. If that is lost: ${kubectlCommand(plan)} delete secret/${name}, and repeat this command`;
  if (conflict.kind === 'stale')
    throw new WizardError('stale-dir', `${dir} is older than ${secret}: ${conflict.what}`, {
      hint: `${hint}; later revocations and CA rotations are then undone`,
    });
  throw new WizardError('authority-differs', `${secret} has a CA that ${dir} does not have`, {
    hint: `${hint}; every client then needs a new kit`,
  });
}

/**
 * Checks the Secret with {@link requireOwnSecret}, and warns of volume problems. It does not fail if Kubernetes is
 * unreachable, so that manifests can still be rendered.
 */
export async function checkInstallation(plan: Plan, { dir, dirState, signal, warn }: GuardOptions): Promise<void> {
  const { cluster, members } = plan;
  const [failure, { objects }] = await Promise.all([
    requireOwnSecret(plan, dirState, signal),
    getObjects(plan, [`statefulset/${cluster.name}`, ...members.map(({ name }) => `pvc/data-${name}`)], signal),
  ]);
  if (failure !== undefined && !(await pathExists(join(dir, pkiFolder))))
    warn(
      `could not check whether ${cluster.name} is already installed (${failure}). If it is, a Secret with a new CA locks out all its clients`,
    );
  if (objects !== undefined) for (const warning of volumeWarnings(plan, objects)) warn(warning);
}
