import { join } from 'node:path';
import { authorityState, type Certificate, earlyRenewalTime, PkiError } from '#pki';
import { issuerFolderOf } from '../../artifacts/issuer.ts';
import { needsCaImport } from '../../artifacts/missing-ca.ts';
import { readSigningCa } from '../../certificates/ca.ts';
import { firstToExpire } from '../../certificates/inventory/files.ts';
import { collectInventory } from '../../certificates/inventory/inventory.ts';
import {
  filterDueForRenewal,
  isLeftBehind,
  type ManagedCertificate,
  readManagedCertificates,
} from '../../certificates/managed.ts';
import { renewManagedCertificates } from '../../certificates/renew.ts';
import { issuedFolder, pkiFolder } from '../../dir/layout.ts';
import { withLock } from '../../dir/lock.ts';
import { serverCaFolder } from '../../dir/rotation-stage.ts';
import { hasCluster } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { reportExpiry } from './expiry.ts';
import { renewPortalCa } from './portal.ts';
import type { UpkeepJob, UpkeepTask } from './task.ts';

/**
 * Renews the certificates whose keys are in DIR and that have a third of their lifetime left. It reports those that
 * need manual renewal.
 */
export const renewCertificates: UpkeepTask = async (job) => {
  const { plan, dir, dirState, now, signal } = job.workspace;
  if (await needsCaImport(plan, dirState)) return reportRemaining(job);
  const signing = await readLimitingCa(dir, pkiFolder);
  // Nothing was issued yet.
  if (signing === undefined) return;
  const servers = await serverCaFolder(dir);
  const outgoing = servers === pkiFolder ? undefined : await readLimitingCa(dir, servers);
  await withLock(dir, { command: 'upkeep', signal }, async () => {
    const held = await readManagedCertificates(plan, dirState, now());
    if (hasCluster(plan)) reportMissing(job, held);
    const { certificate: ca } = await readSigningCa(dir);
    const early = held.filter(
      ({ standing, certificate }) => standing === 'current' && certificate && now() >= earlyRenewalTime(certificate),
    );
    for (const each of [...filterDueForRenewal(held), ...early]) {
      const issuer = (await issuerFolderOf(dir, each.artifact)) === pkiFolder ? signing : (outgoing ?? signing);
      const hasOldCa = each.certificate !== undefined && isLeftBehind(each.artifact.path, each.certificate, ca);
      // Renewal can't extend a certificate that already expires with its CA.
      if (hasOldCa || (each.certificate?.notAfter ?? 0) < issuer.notAfter) await renewOne(job, each);
    }
    await renewPortalCa(job, signing.notAfter);
  });
  await reportRemaining(job);
};

/**
 * Reports certificates that are missing or don't match their key. They never become due, so their copies on hosts and
 * clients would expire unnoticed.
 */
function reportMissing(job: UpkeepJob, held: readonly ManagedCertificate[]): void {
  const missing = held
    .filter(({ standing }) => standing === 'missing' || standing === 'key-differs')
    .map(({ name }) => name)
    .filter((name) => !name.startsWith(issuedFolder('')));
  if (missing.length === 0) return;
  const what = `can't renew ${missing.join(', ')}: certificate or key is missing, or they don't match`;
  job.failed(new WizardError('plan-differs', what, { missing, hint: [{ command: ['apply'] }] }));
}

/**
 * Reports due certificates that upkeep can't renew. It skips the plan's files, whose failed renewals were already
 * reported, and the kinds that later tasks handle.
 */
async function reportRemaining(job: UpkeepJob): Promise<void> {
  const inventory = await collectInventory(job.workspace, { only: 'dir' });
  reportExpiry(
    job,
    inventory.filter(({ kind }) => ['ca', 'supplied', 'copy', 'single'].includes(kind)),
  );
}

/** Returns the certificate in a CA's chain that expires first, or undefined if the folder has no complete CA. */
async function readLimitingCa(dir: string, folder: string): Promise<Certificate | undefined> {
  const authority = await authorityState(join(dir, folder));
  if (authority.state !== 'whole') return undefined;
  return firstToExpire([authority.certificate, ...authority.issuers]);
}

/** Renews one certificate. A failure is reported, and does not block the others. */
async function renewOne({ workspace, did, failed }: UpkeepJob, held: ManagedCertificate): Promise<void> {
  const { dir, dirState, now, passphrases, signal } = workspace;
  const options = {
    dir,
    dirState,
    held: [held],
    days: undefined,
    newKey: false,
    now,
    passphrases,
    signal,
    progress: () => {},
  };
  try {
    const notes = await renewManagedCertificates(options);
    did([`renewed ${held.name}`, ...notes].join('; '));
  } catch (error) {
    signal.throwIfAborted();
    // A missing passphrase is no failure yet, because the certificate can be renewed manually once it is due.
    const canWait = held.standing === 'current' && error instanceof PkiError && error.code === 'passphrase-needed';
    if (!canWait) failed(error);
  }
}
