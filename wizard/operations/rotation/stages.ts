import { join } from 'node:path';
import { authorityState } from '#pki';
import { type ApplyStep, applyArtifacts } from '../../artifacts/apply.ts';
import type { Workspace } from '../../members/workspace.ts';
import { issueProbeCertificate } from './probe.ts';

// What the stages of a rotation have in common.

/**
 * Returns why a CA's certificates are all rejected now: it or a parent CA has expired, or is not valid yet. Returns
 * undefined if the CA is valid.
 */
export async function invalidity({ dir, now }: Workspace, folder: string): Promise<string | undefined> {
  const found = await authorityState(join(dir, folder));
  if (found.state !== 'whole') return undefined;
  const all = [found.certificate, ...found.issuers];
  if (all.some(({ notAfter }) => notAfter <= now())) return 'has expired';
  return all.some(({ notBefore }) => notBefore > now()) ? 'is not valid yet' : undefined;
}

export async function validOf(options: Workspace, folders: readonly string[]): Promise<readonly string[]> {
  const reasons = await Promise.all(folders.map((folder) => invalidity(options, folder)));
  return folders.filter((_, position) => reasons[position] === undefined);
}

export async function updateFiles(workspace: Workspace): Promise<readonly ApplyStep[]> {
  const { report } = workspace;
  const progress = (done: number, all: number): void => report.progress(`[${done}/${all}] files`);
  return applyArtifacts(workspace, { progress, keepUserFiles: true });
}

/** Issues a probe certificate from each CA. It works sequentially, so that the passphrase is asked for only once. */
export async function probesOf(options: Workspace, folders: readonly string[], now: Date) {
  const probes = [];
  for (const folder of folders) probes.push(await issueProbeCertificate(options, folder, now));
  return probes;
}
