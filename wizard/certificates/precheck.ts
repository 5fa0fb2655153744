import { join } from 'node:path';
import { authorityState, PkiError, precheckKeyPairs } from '#pki';
import { withDirLedger } from '../dir/authority.js';
import { kitFiles, pkiFolder } from '../dir/layout.js';
import { kitUsersOf, type Plan } from '../plan/plan.js';

/** A few signatures are not worth reading the files once more. */
const minUsers = 10;

/** Call it before checks of all client kits. It saves them from parsing and verifying the certificates that the ledger has. */
export async function precheckKits(plan: Plan, dir: string): Promise<void> {
  const users = kitUsersOf(plan);
  const ca = users.length < minUsers ? undefined : await authorityState(join(dir, pkiFolder));
  if (ca?.state !== 'whole') return;
  const pairs = users.map(({ name }) => {
    const { certificate, key } = kitFiles(name);
    return { certificate: join(dir, certificate), key: join(dir, key) };
  });
  try {
    await withDirLedger({ dir }, (ledger) => precheckKeyPairs(pairs, ca.certificate, ledger));
  } catch (error) {
    // Without a readable ledger, every signature is verified.
    if (!(error instanceof PkiError)) throw error;
  }
}
