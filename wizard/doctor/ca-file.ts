import { authorityUsageFindings, readCertificates } from '#pki';
import { withKeyUsageHint } from '../certificates/verify/repair.ts';
import { type DoctorFinding, toDoctorFindings } from './finding.ts';
import { caFileKeyTypeFindings } from './key-type.ts';

/** Checks a CA file for what no certificate's chain shows. Those checks report a file that is unreadable. */
export async function caFileFindings(path: string): Promise<DoctorFinding[]> {
  const authorities = await readCertificates(path).catch(() => []);
  const found = authorities.flatMap((each) => authorityUsageFindings(each, path));
  const ofUsages = toDoctorFindings([{ title: 'CA', where: path, findings: await withKeyUsageHint(found, path) }]);
  return [...ofUsages, ...(await caFileKeyTypeFindings(path))];
}
