// With `--endpoints`, Quorate can't restart the members, so the watches of users who have lost access stay open.

import { readClientFiles } from '#pki';
import type { AccessDifference } from '../../../../access/access-difference.ts';
import { endsGrants } from '../../../../access/probes/end-dates.ts';
import { readActivity } from '../../../../access/restarts/activity.ts';
import { describeOpenConnections } from '../../../../access/restarts/messages.ts';
import { mapConcurrent } from '../../../../util/concurrent.ts';
import { leaveStep } from '../../../../util/errors/work.ts';
import { type Options, resolveOptionalPath } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { discoverOtherEndpoints, parseEndpointsOption, withEndpointUrls } from '../store-connection.ts';

/** Leaves the restart as a step, if a user has lost access and a member of etcd may have watches. */
export async function checkOpenWatches(
  context: Context,
  given: Options<'access apply'>,
  difference: readonly AccessDifference[],
): Promise<void> {
  const { report, signal } = context;
  const losers = new Set(difference.flatMap(({ user, change }) => (change === 'loses' ? user : [])));
  if (losers.size === 0 || given.restart === false) return;
  const [ca, certificate, key] = [given.cacert, given.cert, given.key].map(resolveOptionalPath);
  const tls = await readClientFiles({ ca, certificate, key });
  const named = parseEndpointsOption(withEndpointUrls(given));
  // Only the included store ends grants, and it also cancels their watches.
  if ((await mapConcurrent(named, (url) => endsGrants(url, tls, signal))).includes(true)) return;
  const endpoints = [...new Set([...named, ...(await discoverOtherEndpoints(context, given))])];
  const open = await mapConcurrent(endpoints, async (url) =>
    (await readActivity(url, tls, signal)).hasWatches === false ? [] : [url],
  );
  if (open.flat().length === 0) return;
  const what = describeOpenConnections([...losers].map((user) => ({ kind: 'watches', user }))).get('watches');
  leaveStep(report, `${what}; restart ${open.flat().join(', ')} one at a time. To accept that, add --no-restart`);
}
