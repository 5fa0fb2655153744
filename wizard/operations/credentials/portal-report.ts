import { type KitRecord, writeDirReport } from '../../access/records/dir-report.ts';
import { hasPortal, openPortalStore } from '../../access/records/synchronize.ts';
import { readOwedRestarts } from '../../access/restarts/in-dir.ts';
import { needsCaImport } from '../../artifacts/missing-ca.ts';
import { type CertificateHolder, certifications, mayBeUnrecorded } from '../../certificates/user-certificates.ts';
import { currentAdoptedUsers } from '../../dir/adoption.ts';
import { withDirLedger } from '../../dir/authority.ts';
import { readUnconfirmedRevocations } from '../../dir/unconfirmed-revocations.ts';
import type { Workspace } from '../../members/workspace.ts';
import { usersOf } from '../../plan/plan.ts';
import { tryAsRoot } from './observe.ts';

async function listKits({ plan, dir, dirState, now }: Workspace): Promise<ReadonlyMap<string, KitRecord>> {
  const adopted = new Set(await currentAdoptedUsers(dirState));
  return withDirLedger({ dir }, (ledger) => {
    const certificationOf = certifications(ledger, now());
    const users = usersOf(plan).filter(({ key }) => key !== 'portal');
    return new Map(
      users.map((user): [string, KitRecord] => {
        const holder: CertificateHolder = { name: user.name, key: user.key ?? 'here' };
        const { password } = user;
        return [user.name, { ...certificationOf(holder), mayBeUnrecorded: mayBeUnrecorded(holder, adopted), password }];
      }),
    );
  });
}

/**
 * Copies to the store what the portal's administration page shows from DIR. It does nothing while the store is down:
 * the next command catches up, and `quorate portal admin` is such a command.
 */
export async function reportToPortal(workspace: Workspace): Promise<void> {
  const { plan, dir, dirState, now } = workspace;
  if (!(await hasPortal(plan, dir)) || (await needsCaImport(plan, dirState))) return;
  await tryAsRoot(workspace, async (client) => {
    const store = await openPortalStore(client, plan, dir);
    const subjects = (await readUnconfirmedRevocations(dirState, now())).flatMap(({ subject }) => subject || []);
    const unfinished = { owed: await readOwedRestarts(workspace), unconfirmed: [...new Set(subjects)] };
    if (store !== undefined) await writeDirReport(store, await listKits(workspace), unfinished);
  });
}
