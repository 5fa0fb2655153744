// Release 0.1.0 recorded one digest of all files for each host, and neither the instance nor the host's release.

import * as z from 'zod';

/** Reads such a digest as the record of a host whose files are all pending. The next rollout replaces it. */
export const digestOnlyHostRecord = z
  .string()
  .transform(() => ({ certificates: '', settings: '', suffix: '', isReleaseUnknown: true as const }));
