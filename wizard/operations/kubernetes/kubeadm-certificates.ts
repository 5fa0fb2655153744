// Renews the certificates of an etcd that kubeadm runs, in kubeadm's own folder. The keys stay on the host, and nothing
// is restarted.

import assert from 'node:assert';
import {
  type Authority,
  isSignedBy,
  type LeafProfile,
  parseCertificate,
  publicKeyOf,
  publicMode,
  resolveProfile,
} from '#pki';
import { requireCa } from '../../artifacts/missing-ca.ts';
import { readKubeadmFiles } from '../../certificates/inventory/foreign.ts';
import { fetchServedCertificates } from '../../certificates/inventory/served.ts';
import { kubeadmProfiles } from '../../certificates/kubeadm-profiles.ts';
import { withDirAuthority } from '../../dir/authority.ts';
import { pkiFolder } from '../../dir/layout.ts';
import { openRootShell, writeHostFiles } from '../../members/runtime/ssh/root-shell.ts';
import type { Workspace } from '../../members/workspace.ts';
import { kubeadmOf, type Member } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { retry } from '../../util/poll.ts';

export interface RenewedHostCertificate {
  /** The certificate's name, in the form `MEMBER/PROFILE`. */
  readonly name: string;
  /** The path of the certificate on the host. */
  readonly path: string;
  readonly serial: string;
  readonly notAfter: Date;
}

async function reissue(
  { dir, now }: Workspace,
  authority: Authority,
  profile: LeafProfile,
  pem: Buffer,
  where: string,
  days: number,
) {
  const old = parseCertificate(pem, where);
  const key = publicKeyOf(old);
  // The names come from the host, so trust them only if the CA has signed the old certificate.
  if (key === undefined || !isSignedBy(old, authority.certificate))
    throw new WizardError('authority-differs', `${where} was not issued by the CA in ${dir}`, {
      hint: 'renew it with kubeadm certs renew',
    });
  if (authority.ledger.revocationOf(old.serial) !== undefined)
    throw new WizardError('key-compromised', `${where} is revoked`, { hint: 'replace it and its key with kubeadm' });
  const { commonName, organization } = old;
  // etcd identifies a client by its common name alone.
  const names = profile.endsWith('-client') ? [] : old.names.map(({ value }) => value);
  const request = {
    profile,
    commonName,
    names,
    days: Math.min(days, resolveProfile(profile).daysMax),
    ...(organization && { organization }),
  };
  return authority.recertify(request, key, now());
}

/**
 * Renews all certificates from etcd's CA on a member's host. If the member is running, it waits until the member
 * presents them.
 */
export async function renewKubeadmCertificates(
  workspace: Workspace,
  member: Member,
  days: number,
): Promise<readonly RenewedHostCertificate[]> {
  const { plan, signal } = workspace;
  const folder = kubeadmOf(plan)?.pki;
  assert(folder, 'kubeadm runs the members');
  await requireCa(workspace);
  const shell = await openRootShell(plan, member, workspace);
  const files = await readKubeadmFiles(shell, folder, member, signal);
  const issued = await withDirAuthority(workspace, pkiFolder, async (authority) => {
    const made = [];
    for (const [name, profile] of Object.entries(kubeadmProfiles)) {
      const pem = files.get(name);
      const where = `${folder}/${name} on ${member.name}`;
      if (pem !== undefined)
        made.push({ ...(await reissue(workspace, authority, profile, pem, where, days)), name, profile });
    }
    return made;
  });
  await writeHostFiles(
    shell,
    folder,
    issued.map(({ name, chainPem }) => ({ name, mode: publicMode, content: chainPem })),
    signal,
  );
  const verify = async (): Promise<void> => {
    const served = await fetchServedCertificates(member, signal);
    const old = served.find(
      ({ certificate }) => certificate !== undefined && !issued.some(({ serial }) => serial === certificate.serial),
    );
    if (old === undefined) return;
    const hint = `check that its etcd reads ${folder}/etcd, or restart it`;
    throw new WizardError('unhealthy', `${member.name} still presents its old certificate at ${old.where}`, { hint });
  };
  await retry({ maxAttempts: 6, intervalMs: 1_000, signal }, verify);
  return issued.map(({ name, profile, serial, notAfter }) => ({
    name: `${member.name}/${profile}`,
    path: `${folder}/${name}`,
    serial,
    notAfter,
  }));
}
