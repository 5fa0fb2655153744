// The certificates in use that Quorate can't renew by rewriting a file in DIR.

import { join } from 'node:path';
import { type Certificate, parseServedChain, readCertificate, renewalTime } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { needsCaImport } from '../artifacts/missing-ca.js';
import { mapConcurrent } from '../concurrent.js';
import type { Member, Plan } from '../plan/plan.js';
import { runtimeFor } from '../runtime/runtimes.js';
import { tlsHandshake } from '../store/handshake.js';
import { adminFiles } from '../workspace/admin-files.js';
import { controlPlaneCopiesInUse, manualCopyHost } from '../workspace/control-plane.js';
import { endpointText } from './verify/live.js';

export interface CertificateInUse {
  readonly kind: 'served' | 'control plane' | 'admin';
  /** `m1/server`, `API server on cp1`. */
  readonly name: string;
  /** The member that serves the certificate, if any. */
  readonly member?: Member;
  /** An endpoint, a host, or a file in DIR. */
  readonly where: string;
  /** Undefined if the member does not respond. */
  readonly certificate: Pick<Certificate, 'serial' | 'notBefore' | 'notAfter'> | undefined;
  /** How to renew it. */
  readonly hint: string;
}

export const isDueForRenewal = ({ certificate }: CertificateInUse, now: Date): boolean =>
  certificate !== undefined && now >= renewalTime(certificate);

/** What a member presents at its client and peer ports. */
export const fetchServedCertificates = (
  member: Member,
  hint: string,
  signal: AbortSignal,
): Promise<CertificateInUse[]> =>
  mapConcurrent(
    [
      ['server', member.clientPort],
      ['peer', member.peerPort],
    ] as const,
    async ([use, port]) => {
      const endpoint = { host: member.host, port };
      const where = endpointText(endpoint);
      const chain = (await tlsHandshake({ endpoint, signal })).chain.map(({ raw }) => raw);
      const certificate = chain.length === 0 ? undefined : parseServedChain(chain, where)[0];
      return { kind: 'served', name: `${member.name}/${use}`, member, where, certificate, hint };
    },
  );

/** The copies of the API server's certificate. */
export async function controlPlaneCertificates(plan: Plan, dir: string): Promise<CertificateInUse[]> {
  const hint = `quorate cert renew && quorate kubeadm --dir ${quoteShellIfNeeded(dir)}`;
  return (await controlPlaneCopiesInUse(plan, dir)).map(([host, { serial, notBefore, notAfter }]) => ({
    kind: 'control plane',
    name: host === manualCopyHost ? 'API server' : `API server on ${host}`,
    where: host === manualCopyHost ? 'the copy of kubeadm/ that was handed out' : host,
    certificate: { serial, notBefore: new Date(notBefore), notAfter: new Date(notAfter) },
    hint: host === manualCopyHost ? `${hint}, and copy the files as it says` : `${hint} --yes`,
  }));
}

/**
 * The certificates of externally managed members, of the API server, and the one that commands connect with while DIR
 * has no CA.
 */
export async function certificatesInUse(
  plan: Plan,
  dir: string,
  signal: AbortSignal,
): Promise<readonly CertificateInUse[]> {
  const runtime = runtimeFor(plan);
  const [foreign, lacksCa] = [await runtime.driver.foreignMembers(dir), await needsCaImport(plan, dir)];
  const ownWay = runtime.layout.kubeadmPki === undefined ? runtime.texts.deliver(dir, '') : 'quorate cert renew --yes';
  const hint = lacksCa || ownWay === undefined ? 'renew it with the tool that issued it' : ownWay;
  const served = await mapConcurrent(
    plan.members.filter(({ name }) => foreign.includes(name)),
    (member) => fetchServedCertificates(member, hint, signal),
  );
  const found = [...served.flat(), ...(await controlPlaneCertificates(plan, dir))];
  if (!lacksCa) return found;
  const { certificate: where, key } = await adminFiles(dir);
  const certificate = await readCertificate(join(dir, where)).catch(() => undefined);
  return [
    ...found,
    { kind: 'admin', name: 'admin', where, certificate, hint: `replace ${where} and ${key} in ${dir} by renewed ones` },
  ];
}
