// With `--endpoints`, Quorate has no DIR and can't restart the members. The store records the restart that they owe for
// the watches of users who have lost access, and each `access apply` leaves it as a step until it has been seen.

import { readClientFiles } from '#pki';
import { endsGrants } from '../../../../access/probes/end-dates.ts';
import { oweInStore, settleStoredRestarts } from '../../../../access/restarts/in-store.ts';
import { describeOpenConnections } from '../../../../access/restarts/messages.ts';
import { owingMembers } from '../../../../access/restarts/settle.ts';
import type { AccessSite } from '../../../../access/sync.ts';
import { mapConcurrent } from '../../../../util/concurrent.ts';
import { leaveStep } from '../../../../util/errors/work.ts';
import { type Options, resolveOptionalPath } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { type Connection, parseEndpointsOption, withEndpointUrls } from '../store-connection.ts';

export interface OpenWatches {
  readonly oweRestart: NonNullable<AccessSite['oweRestart']>;
  /** Leaves the restart as a step, if a member still owes it for this change or an earlier one. */
  check(): Promise<void>;
}

/** @returns Undefined if no watch can outlast its access. */
export async function trackOpenWatches(
  { report, signal, now }: Context,
  given: Options<'access apply'>,
  { client, authIsOn }: Connection,
): Promise<OpenWatches | undefined> {
  if (!authIsOn) return undefined;
  const [ca, certificate, key] = [given.cacert, given.cert, given.key].map(resolveOptionalPath);
  const tls = await readClientFiles({ ca, certificate, key });
  const named = parseEndpointsOption(withEndpointUrls(given));
  // Only the included store ends grants, and it also cancels their watches.
  if ((await mapConcurrent(named, (url) => endsGrants(url, tls, signal))).includes(true)) return undefined;
  return {
    oweRestart: (users, change) => oweInStore(client, { users, lostAt: now(), signal }, change),
    async check() {
      const { owed, members } = await settleStoredRestarts({ client, tls, signal });
      if (owed.length === 0 || given.restart === false) return;
      const names = members.map(({ member }) => member);
      const owing = new Set(owed.flatMap((entry) => owingMembers(entry, names)));
      const open = owed.flatMap(({ kind, users }) => users.map((user) => ({ kind, user })));
      const what = describeOpenConnections(open).get('watches');
      leaveStep(report, `${what}; restart ${[...owing].join(', ')} one at a time. To accept that, add --no-restart`);
    },
  };
}
