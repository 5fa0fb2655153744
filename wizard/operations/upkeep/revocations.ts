import { join } from 'node:path';
import { authorityFiles, type CrlState, pathExists, readCertificate } from '#pki';
import { dueTime } from '../../certificates/due.ts';
import { inspectCrlCopies, updateCrl } from '../../certificates/revoking.ts';
import { withDirLedgers } from '../../dir/authority.ts';
import { pkiFolder } from '../../dir/layout.ts';
import { isInFuture } from '../../util/clock-skew.ts';
import type { UpkeepTask } from './task.ts';

/** Signs a new revocation list before the present one expires, and updates the members' copies. */
export const renewCrl: UpkeepTask = async ({ workspace, did }) => {
  const { plan, dir, dirState, now, passphrases } = workspace;
  const authority = join(dir, pkiFolder, authorityFiles.certificate);
  if (!(await pathExists(authority))) return;
  const [list, isPending] = await withDirLedgers(
    workspace,
    (ledgers) => [ledgers[0].listState(), ledgers.some((ledger) => ledger.listState().pending)] as const,
  );
  const isDue = isPending || expiresSoon(list, (await readCertificate(authority)).notAfter, now());
  if (!isDue && (await inspectCrlCopies(plan, dir)).every(({ state }) => state === 'current')) return;
  const job = { dir, dirState, passphrases, plan, now: now() };
  const { listed } = await updateCrl(job, async () => undefined, isDue);
  did(listed === undefined ? 'updated the copies of the revocation list' : 'renewed the revocation list');
};

/**
 * Whether the CRL should be signed again. By default a CRL is valid until the CA expires, in which case a new CRL would
 * not last longer.
 */
function expiresSoon({ thisUpdate, nextUpdate }: CrlState, authorityEnds: Date, now: Date): boolean {
  if (thisUpdate === undefined || nextUpdate === undefined) return false;
  const notBefore = new Date(thisUpdate);
  const notAfter = new Date(nextUpdate);
  // A list that was signed while the clock was ahead is not valid yet.
  if (isInFuture(notBefore.getTime(), now)) return true;
  return notAfter < authorityEnds && now >= dueTime('crl', { notBefore, notAfter });
}
