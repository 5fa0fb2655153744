// Brings the portal's records into the present format.

import { readRecordFacts } from '../../access/sync.ts';
import type { PortalAccess } from '../access.ts';
import { adoptionEvents } from './sign-in-accounts.ts';

export { readRevokedSerials } from './revoked-serials.ts';

/**
 * Runs at each maintenance, because a restore can bring back earlier records without a restart of the portal.
 * @throws {@link ClusterError} if a request to the store fails.
 */
export const migratePortalRecords = (access: PortalAccess): Promise<void> =>
  access.exclusively(async () => {
    const site = await access.site(false);
    await site.record(adoptionEvents(await readRecordFacts(site)));
  });
