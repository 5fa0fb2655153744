import { join } from 'node:path';
import { certificateFieldsOf, readCertificates } from '#pki';
import { memberFiles, memberFolder } from '../../dir/layout.ts';
import { readAcceptedCas } from '../../members/client/accepted-cas.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { Member } from '../../plan/plan.ts';

/** Whether a running member announces other CAs than those in its file in DIR. False if that can't be observed. */
export async function trustsOtherCas(
  { dir, dirState, signal, runtime }: Workspace,
  { name, host, clientPort: port }: Member,
): Promise<boolean> {
  if ((await runtime.driver.foreignMembers(dirState)).includes(name)) return false;
  const written = await readCertificates(join(dir, memberFolder(name), memberFiles.ca)).catch(() => undefined);
  const accepted = await readAcceptedCas({ endpoint: { host, port }, signal });
  if (written === undefined || accepted === undefined) return false;
  const listOf = (subjects: readonly Buffer[]): string =>
    [...new Set(subjects.map((subject) => subject.toString('hex')))].sort().join();
  return listOf(accepted) !== listOf(written.map((ca) => certificateFieldsOf(ca).subject));
}
