// DIR/kubeadm, which has the API server's files, and the record of its copies on the hosts of the control plane.

import { join } from 'node:path';
import * as z from 'zod';
import {
  isFolder,
  PkiError,
  privateMode,
  publicMode,
  readCertificates,
  readText,
  readTextIfPresent,
  replaceFile,
} from '#pki';
import { apiServerUser } from '../plan/applications.ts';
import type { Plan } from '../plan/plan.ts';
import type { DirState } from './dir-state.ts';
import { kitFiles, kubeadmFolder } from './layout.ts';
import { StateSection } from './state.ts';

/**
 * The folder for the API server's files on the hosts. With an external store, kubeadm puts no files of its own there.
 */
export const controlPlaneFolder = ({ controlPlane }: Plan): string =>
  controlPlane?.folder ?? '/etc/kubernetes/pki/etcd';

const kit = kitFiles(apiServerUser);
export const controlPlaneFiles = [
  { from: kit.ca, name: 'ca.crt', mode: publicMode },
  { from: kit.key, name: 'apiserver-etcd-client.key', mode: privateMode },
  { from: kit.certificate, name: 'apiserver-etcd-client.crt', mode: publicMode },
] as const;

const copySchema = z.object({
  serial: z.string(),
  notBefore: z.iso.datetime(),
  notAfter: z.iso.datetime(),
  /** The fingerprints of the trusted CAs. */
  trusts: z.array(z.string()),
  /** The folder on the host, if it is known. */
  folder: z.string().optional(),
});

export type ControlPlaneCopy = z.infer<typeof copySchema>;

/** A placeholder host name for copies that the administrator makes manually. */
export const manualCopyHost = '*';

/** The copy that each control plane host has, by host name. */
export const controlPlaneCopies = new StateSection('controlPlane', z.record(z.string(), copySchema));

/** What DIR/kubeadm contains; undefined if it has no readable certificate. */
export async function currentControlPlaneCopy(dir: string): Promise<ControlPlaneCopy | undefined> {
  const read = (name: string) => readCertificates(join(dir, kubeadmFolder, name));
  try {
    const [[{ serial, notBefore, notAfter }], trusted] = await Promise.all([
      read('apiserver-etcd-client.crt'),
      read('ca.crt'),
    ]);
    return {
      serial,
      notBefore: notBefore.toISOString(),
      notAfter: notAfter.toISOString(),
      trusts: trusted.map(({ fingerprint }) => fingerprint),
    };
  } catch (error) {
    if (error instanceof PkiError) return undefined;
    throw error;
  }
}

/** Records that a host has what DIR/kubeadm contains now. */
export async function recordControlPlaneCopy(dirState: DirState, host: string, folder?: string): Promise<void> {
  const copy = await currentControlPlaneCopy(dirState.dir);
  if (copy !== undefined)
    await controlPlaneCopies.update(dirState, (copies) => ({ ...copies, [host]: { ...copy, folder } }));
}

/** Updates DIR/kubeadm, if `quorate kubeadm` has created it, from the API server's client kit. */
export async function updateKubeadmFiles(dirState: DirState): Promise<void> {
  const { dir } = dirState;
  if (
    !(await isFolder(join(dir, kubeadmFolder))) ||
    (await readTextIfPresent(join(dir, kit.certificate))) === undefined
  )
    return;
  // Without any record, assume that the existing files were distributed.
  if ((await controlPlaneCopies.read(dirState)) === undefined) await recordControlPlaneCopy(dirState, manualCopyHost);
  for (const { from, name, mode } of controlPlaneFiles) {
    const path = join(dir, kubeadmFolder, name);
    const content = await readText(join(dir, from));
    if (content !== (await readTextIfPresent(path))) await replaceFile(path, content, mode);
  }
}

/**
 * Returns the copy that each control plane host uses, as far as DIR knows. A host without an upload is assumed to have
 * the copy that the administrator made manually.
 */
export async function controlPlaneCopiesInUse(
  plan: Plan,
  dirState: DirState,
): Promise<readonly (readonly [host: string, ControlPlaneCopy])[]> {
  if (!plan.access.users.some(({ name }) => name === apiServerUser)) return [];
  const copies = (await controlPlaneCopies.read(dirState)) ?? {};
  return (plan.controlPlane?.hosts ?? [manualCopyHost]).flatMap((host) => {
    const copy = copies[host] ?? copies[manualCopyHost];
    return copy === undefined ? [] : [[host, copy] as const];
  });
}

/** The hosts of the plan that lack what DIR/kubeadm contains. */
export async function outdatedControlPlaneHosts(plan: Plan, dirState: DirState): Promise<readonly string[]> {
  const hosts = plan.access.users.some(({ name }) => name === apiServerUser) ? plan.controlPlane?.hosts : undefined;
  const current = hosts && (await currentControlPlaneCopy(dirState.dir));
  if (hosts === undefined || current === undefined) return [];
  const copies = (await controlPlaneCopies.read(dirState)) ?? {};
  const folder = controlPlaneFolder(plan);
  const isCurrent = (copy: ControlPlaneCopy | undefined): boolean =>
    copy?.serial === current.serial &&
    copy.trusts.join() === current.trusts.join() &&
    (copy.folder ?? folder) === folder;
  return hosts.filter((host) => !isCurrent(copies[host]));
}
