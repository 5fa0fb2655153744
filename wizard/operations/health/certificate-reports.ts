// Builds the list of certificates in a status report.

import { join } from 'node:path';
import { daysLeft, type Finding, type KeyPairPaths, keyPairInspector, readCertificate } from '#pki';
import type { InventoryEntry, Observation } from '../../certificates/due.ts';
import { needsRenewal } from '../../certificates/due.ts';
import { endpointOfUrl, fetchServed } from '../../certificates/inventory/served.ts';
import { unobserved } from '../../certificates/inventory/unobserved.ts';
import { issuedFolder, kitsFolder } from '../../dir/layout.ts';
import { trustBundlePath } from '../../dir/rotation-stage.ts';
import { responseTimeoutMs } from '../../members/client/health.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import type { HostInstallation } from '../upkeep/on-host/installation.ts';
import { certificatePaths } from '../upkeep/on-host/installation.ts';
import type { CertificateReport, MemberReport } from './report.ts';

/** Returns the name that a certificate has in the JSON output. */
function reportName({ kind, name, where }: InventoryEntry): string {
  if (kind === 'ca' || kind === 'portal-ca') return name.replace(/(cluster )?CA$/, 'authority');
  if (kind === 'file' && where.startsWith(kitsFolder)) return `user ${name}`;
  return name.replace(/^members\/.*\/(?=portal\/)/, '').replaceAll('/', ' ');
}

export function reportEntry(entry: InventoryEntry, now: Date, reason = entry.reason): CertificateReport {
  const { kind, standing, renewedBy, certificate, next } = entry;
  return {
    name: reportName(entry),
    ...(entry.label !== undefined && { label: entry.label }),
    path: entry.where,
    daysLeft: certificate && daysLeft(certificate, now),
    ...(certificate && {
      notBefore: certificate.notBefore.toISOString(),
      notAfter: certificate.notAfter.toISOString(),
    }),
    ...(reason !== undefined && { reason }),
    ...(needsRenewal(entry) && { next }),
    kind,
    standing,
    renewedBy,
  };
}

/**
 * Returns a problem other than expiry with one of the plan's certificates. A missing CA is not a problem of the
 * certificate, because the CA may be kept elsewhere.
 */
async function faultOf(
  { where, keyPath, reason }: InventoryEntry,
  dir: string,
  inspect: (paths: KeyPairPaths) => Promise<readonly Finding[]>,
): Promise<string | undefined> {
  if (reason !== undefined || keyPath === undefined || where.startsWith(issuedFolder(''))) return reason;
  const findings = await inspect({ certificate: join(dir, where), key: join(dir, keyPath) }).catch(unobserved);
  if ('reason' in findings) return findings.reason;
  return findings.find(
    ({ code, severity }) => severity === 'error' && code !== 'expired' && !code.startsWith('authority'),
  )?.message;
}

/** Builds a report for each certificate. It omits devices that renew on time, because there may be thousands. */
export async function reportInventory(
  inventory: readonly InventoryEntry[],
  dir: string,
  now: Date,
): Promise<readonly CertificateReport[]> {
  const inspect = await keyPairInspector(await trustBundlePath(dir), now);
  return mapConcurrent(
    inventory.filter((each) => each.kind !== 'device' || each.standing === 'unknown' || needsRenewal(each)),
    async (each) => reportEntry(each, now, await faultOf(each, dir, inspect)),
  );
}

export const observeHostFiles = (installation: HostInstallation): Promise<Observation[]> =>
  mapConcurrent(Object.entries(certificatePaths(installation)), async ([name, where]) => ({
    ...(await readCertificate(where).then((certificate) => ({ certificate }), unobserved)),
    kind: 'file',
    name,
    where,
    renewedBy: 'upkeep',
    next: 'on the machine with DIR: quorate upkeep',
  }));

export const observeEndpoints = (members: readonly MemberReport[], signal: AbortSignal): Promise<Observation[]> =>
  mapConcurrent(
    members.filter(({ endpoint }) => endpoint.startsWith('https:')),
    async ({ name, endpoint }) => ({
      ...(await fetchServed({ endpoint: endpointOfUrl(endpoint), signal, timeoutMs: responseTimeoutMs })),
      kind: 'served',
      name: `${name}/server`,
      renewedBy: 'other-tool',
      next: 'renew it with the tool that issued it',
    }),
  );
