// Release 0.1.0 stored only the serials of revoked certificates, under a key of their own.

import * as z from 'zod';
import type { EncryptedStore } from '../../access/records/sealed.ts';

/** The list can't be converted, because it has no expiry dates. DIR's next synchronization stores them in full. */
export const readRevokedSerials = async (store: EncryptedStore): Promise<readonly string[]> =>
  (await store.get('/quorate/portal/revoked', z.array(z.string())))?.value ?? [];
