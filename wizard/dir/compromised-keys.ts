// What DIR has to know about its revocations before it issues a certificate.

import { join } from 'node:path';
import { authorityFiles, openLedger, PkiError, pathExists, readRevocationList } from '#pki';
import { command } from '../util/errors/hints.ts';
import { withResource } from '../util/resources.ts';
import { knownCaFolders, trustedCaFolders } from './rotation-stage.ts';

const hasLedger = (dir: string, folder: string): Promise<boolean> =>
  pathExists(join(dir, folder, authorityFiles.ledger));

/**
 * Returns the `keyIdOf` of each compromised key. It also reads the ledgers of retired CAs, because users keep their
 * keys in a rotation.
 * @param skipDamaged - Ignores damaged ledgers. Commands that end access set it, so that a retired CA can't stop them.
 * @throws {@link PkiError} `ledger-damaged`, or a file error
 */
export async function readCompromisedKeys(dir: string, { skipDamaged = false } = {}): Promise<ReadonlySet<string>> {
  const ids = new Set<string>();
  for (const folder of await knownCaFolders(dir)) {
    if (!(await hasLedger(dir, folder))) continue;
    try {
      for (const id of await readLedgerKeys(join(dir, folder))) ids.add(id);
    } catch (error) {
      if (!skipDamaged || !(error instanceof PkiError)) throw error;
    }
  }
  return ids;
}

async function readLedgerKeys(folder: string): Promise<ReadonlySet<string>> {
  return withResource(await openLedger(folder), (ledger) => ledger.compromisedKeys());
}

/**
 * Checks that the trusted CAs' revocation lists can be read. `apply` learns from them which certificates it must not
 * renew.
 * @throws {@link PkiError} `list-unreadable`, or a file error
 */
export async function requireReadableCrls(dir: string): Promise<void> {
  for (const folder of await trustedCaFolders(dir)) {
    if (!(await hasLedger(dir, folder))) continue;
    await readRevocationList(join(dir, folder, authorityFiles.crlDer)).catch((cause: unknown) => {
      if (!(cause instanceof PkiError)) throw cause;
      const hint = `${command('cert crl --renew')} creates it again; until then, no certificate is issued`;
      throw new PkiError(cause.code, cause.message, { ...cause.details, hint, cause });
    });
  }
}

/**
 * Checks that all ledgers and revocation lists can be read. The CA calls this before it signs. It needs no CA key, so
 * commands also call it before their first change.
 * @returns the compromised keys
 * @throws {@link PkiError} if a ledger or a revocation list can't be read
 */
export async function requireRevocationRecords(dir: string): Promise<ReadonlySet<string>> {
  const ids = await readCompromisedKeys(dir);
  await requireReadableCrls(dir);
  return ids;
}
