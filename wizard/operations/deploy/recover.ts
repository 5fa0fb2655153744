// Recovers the hosts' revocations into an older or a new copy of DIR, after the copy that deployed the hosts was lost.

import { updateCrl } from '../../certificates/revoking.ts';
import {
  type CrlSummary,
  knownAuthorities,
  readCrlSummary,
  serialsNotRevokedInDir,
} from '../../dir/authority-history.ts';
import { readInstalledCrl, throwConflicts } from '../../members/runtime/hosts/conflicts.ts';
import { addDeployedMembers } from '../../members/runtime/hosts/deployed.ts';
import { recordGeneration } from '../../members/runtime/hosts/generations.ts';
import { type IdentifiedHost, identifyHosts } from '../../members/runtime/hosts/identify.ts';
import { inheritGenerations } from '../../members/runtime/hosts/lineage.ts';
import { hostLayoutFor } from '../../members/runtime/runtimes.ts';
import { withSshPool } from '../../members/runtime/ssh/ssh-pool.ts';
import type { Workspace } from '../../members/workspace.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { supersedeHostDirCopies } from '../sharing/share.ts';

const hostContext = (workspace: Workspace) => ({ ...workspace, layout: hostLayoutFor(workspace.plan) });

const identify = (workspace: Workspace) => identifyHosts(hostContext(workspace), true);

export interface RevocationRecovery {
  /** The serial numbers that were added to DIR's revocations. */
  readonly imported: readonly string[];
  /** The errors of the hosts that were skipped. */
  readonly failures: readonly WizardError[];
}

/** Imports the revocations in these CRLs into DIR, and signs a CRL with a higher number than any of them. */
async function importLists(lists: readonly CrlSummary[], options: Workspace): Promise<readonly string[]> {
  const { dir } = options;
  const now = options.now();
  const known = await knownAuthorities(dir);
  const serials = [
    ...new Set((await Promise.all(lists.map((list) => serialsNotRevokedInDir(dir, known, list)))).flat()),
  ];
  const related = lists.filter(({ issuer }) => known.some(({ list }) => list?.issuer === issuer));
  const highest = Math.max(0, ...related.map(({ number }) => number));
  const isBehind = known.every(({ list }) => (list?.number ?? 0) < highest);
  if (serials.length === 0 && !isBehind) return [];
  await updateCrl(
    { ...options, now },
    async ({ ledger, certificate }) => {
      await ledger.revoke(serials, 'unspecified', now);
      while (ledger.listState().number < highest) await ledger.beginList({ now, authorityEnds: certificate.notAfter });
    },
    true,
  );
  return serials;
}

/**
 * Imports the hosts' revocations, and then their generation numbers. With this order, DIR still counts as outdated if
 * the import is interrupted.
 */
async function importHosts(hosts: readonly IdentifiedHost[], options: Workspace): Promise<readonly string[]> {
  const found = hosts.flatMap(({ installation }) => installation ?? []);
  const lists = (await Promise.all(found.map(readInstalledCrl))).filter((list) => list !== undefined);
  const imported = await importLists(lists, options);
  await inheritGenerations(
    options.dirState,
    found.flatMap(({ record }) => record?.generation ?? []),
  );
  return imported;
}

/**
 * Imports the revocations from hosts that trust another CA. It runs before `deploy --replace-ca`, because DIR may
 * return to the old CA. The caller must hold DIR's lock.
 */
export const importOtherCaRevocations = (options: Workspace): Promise<readonly string[]> =>
  withSshPool(options, async () =>
    importHosts(
      (await identify(options)).hosts.filter(({ conflict }) => conflict?.kind === 'other-ca'),
      options,
    ),
  );

/**
 * Imports the hosts' revocations, and marks DIR as the newest copy. On the hosts, only Quorate's records and the
 * copy of a shared DIR change. The caller must hold DIR's lock. It throws `host-failed` if no host can be reached, or
 * `host-unfit` if the hosts trust another CA.
 */
export const recoverRevocationsFromHosts = (options: Workspace): Promise<RevocationRecovery> =>
  withSshPool(options, async () => {
    const { hosts, unreachable } = await identify(options);
    const [failure] = unreachable;
    if (hosts.length === 0 && failure !== undefined) throw failure;
    const own = hosts.filter(
      ({ installation, conflict }) => installation !== undefined && (conflict?.kind ?? 'stale') === 'stale',
    );
    if (own.length === 0) {
      throwConflicts(hosts, ['other-ca', 'other-member', 'other-engine'], options);
      throw new WizardError('host-unfit', 'the hosts have no members to recover from', {
        hint: [{ command: ['deploy'] }],
      });
    }
    const imported = await importHosts(own, options);
    await supersedeHostDirCopies(options.dirState);
    const running = own.filter(({ installation }) => installation?.state === 'installed');
    await addDeployedMembers(
      options.dirState,
      running.map(({ member }) => member.name),
    );
    return { imported, failures: [...unreachable, ...(await recordGeneration(own, hostContext(options)))] };
  });

/** Imports the revocations from a copy of one host's CRL, for hosts without SSH. */
export const recoverRevocationsFromCrl = async (path: string, options: Workspace): Promise<RevocationRecovery> => ({
  imported: await importLists([await readCrlSummary(path)], options),
  failures: [],
});
