import { join } from 'node:path';
import { authorityState, precheckKeyPair } from '#pki';
import { kitUsersOf, type Plan } from '../plan/plan.js';
import { mapConcurrent } from '../util/concurrent.js';
import { kitFiles, pkiFolder } from '../workspace/layout.js';

/** A few signatures are not worth reading the files once more. */
const minUsers = 10;

/** Call it before checks of all client kits. It verifies their signatures on several cores, which those checks can't. */
export async function precheckKits(plan: Plan, dir: string): Promise<void> {
  const users = kitUsersOf(plan);
  const ca = users.length < minUsers ? undefined : await authorityState(join(dir, pkiFolder));
  if (ca?.state !== 'whole') return;
  await mapConcurrent(users, ({ name }) => {
    const { certificate, key } = kitFiles(name);
    return precheckKeyPair({ certificate: join(dir, certificate), key: join(dir, key) }, ca.certificate);
  });
}
