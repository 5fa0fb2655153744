// The kubelet reads every file in its folder whose name does not begin with a dot, including backups.

import { readdir, readFile, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { parse } from 'yaml';
import { isReadDenied } from '../../util/file-access.ts';
import { valueAt } from '../../util/input.ts';
import type { DoctorFinding } from '../finding.ts';
import { doctorSkippedFinding, doctorWarningFinding } from '../finding.ts';

const maxFiles = 200;
const maxFileBytes = 1 << 20;

/** `NAMESPACE/NAME`; undefined unless the file is the manifest of a pod. */
async function readPodName(path: string): Promise<string | undefined> {
  try {
    const found = await stat(path);
    if (!found.isFile() || found.size > maxFileBytes) return undefined;
    const pod: unknown = parse(await readFile(path, 'utf8'), { logLevel: 'error' });
    if (valueAt(pod, 'kind') !== 'Pod') return undefined;
    return `${valueAt(pod, 'metadata', 'namespace') ?? 'default'}/${valueAt(pod, 'metadata', 'name')}`;
  } catch {
    return undefined;
  }
}

/** @param path - of a static pod's manifest, absolute */
export async function manifestCopyFindings(path: string): Promise<DoctorFinding[]> {
  const folder = dirname(path);
  const pod = basename(folder) === 'manifests' ? await readPodName(path) : undefined;
  if (pod === undefined) return [];
  const names = (await readdir(folder).catch(() => [])).filter((name) => name[0] !== '.' && name !== basename(path));
  const findings: DoctorFinding[] = [];
  const skip = (where: string, why: string): void =>
    void findings.push(doctorSkippedFinding(where, 'copies of the manifest', why));
  if (isReadDenied(folder)) skip(folder, 'permission denied');
  if (names.length > maxFiles) skip(folder, `it has more than ${maxFiles} files`);
  for (const other of names.slice(0, maxFiles).map((name) => join(folder, name)))
    if (isReadDenied(other)) skip(other, 'permission denied');
    else if ((await readPodName(other)) === pod)
      findings.push(doctorWarningFinding('pod-duplicate', other, `defines the same pod as ${basename(path)}`));
  return findings;
}
