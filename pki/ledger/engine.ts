// Loads LMDB, in which the ledger is stored. It has native code, which not every system that runs Node.js can load.

import { PkiError } from '../errors.ts';

/**
 * Commands that change a CA call this first, so that they fail before anything is written.
 * @throws {@link PkiError} `system-unsupported` if this machine's glibc is too old
 */
export async function loadLedgerEngine(): Promise<typeof import('lmdb')> {
  try {
    return await import('lmdb');
  } catch (cause) {
    if (!/version `GLIBC_[\d.]+' not found/.test(String(cause))) throw cause;
    throw new PkiError('system-unsupported', "this machine's glibc is too old: a cluster needs 2.34 or later", {
      hint: 'use Debian 12, Ubuntu 22.04, RHEL 9 or later, or a container of one of them',
      cause,
    });
  }
}
