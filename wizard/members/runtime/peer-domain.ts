// Guards changes of `pki.peerDomain`. etcd reads the name that it requires of peers only at startup, but presents a new
// certificate immediately.

import { join } from 'node:path';
import { listSubfolders, peerName, peerNameIn, readCertificates } from '#pki';
import { memberFiles, memberFolder, membersFolder } from '../../dir/layout.ts';
import type { Plan } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { engineFor } from '../engine/engines.ts';

/** Returns the names in a member's peer certificate, in lowercase. Empty if the certificate can't be read. */
async function readPeerCertificateNames(dir: string, member: string): Promise<readonly string[]> {
  const path = join(dir, memberFolder(member), memberFiles.peerCertificate);
  const [certificate] = await readCertificates(path).catch(() => []);
  return certificate?.names.map(({ value }) => value.toLowerCase()) ?? [];
}

/**
 * Rejects new peer certificates that lack the `pki.peerDomain` of the existing ones. Setting the field for the first
 * time is safe, because certificates keep the default name.
 * @param names - The names in the certificates that are about to be issued.
 * @throws {@link WizardError} `plan-differs` if the domain has changed.
 */
export async function requirePeerNameKept(dir: string, names: readonly string[]): Promise<void> {
  if (!names.includes(peerName)) return;
  for (const member of await listSubfolders(join(dir, membersFolder))) {
    const used = (await readPeerCertificateNames(dir, member)).find((name) => name.startsWith(`${peerName}.`));
    if (used === undefined || names.some((name) => name.toLowerCase() === used)) continue;
    const what = "pki.peerDomain has changed, so running members would reject each other's new certificates";
    const hint = `set it back to ${used.slice(peerName.length + 1)}; or stop all members, delete each ${memberFiles.peerCertificate} in ${join(dir, membersFolder)}, and run ${command('apply')}`;
    throw new WizardError('plan-differs', what, { hint });
  }
}

/**
 * Checks that the peer certificates match `pki.peerDomain`. Local members start with the plan's value even if it was
 * not applied, and would then reject their peers.
 * @throws {@link WizardError} `plan-differs` if a certificate lacks the domain.
 */
export async function requirePeerDomainApplied(plan: Plan, dir: string): Promise<void> {
  if (!engineFor(plan).needsPeerName) return;
  const required = peerNameIn(plan.pki.peerDomain).toLowerCase();
  for (const { name } of plan.members) {
    const names = await readPeerCertificateNames(dir, name);
    if (names.includes(required) || !names.some((each) => each.startsWith(peerName))) continue;
    const what = `pki.peerDomain has changed, and the peer certificate of ${name} lacks ${required}`;
    throw new WizardError('plan-differs', what, { hint: [{ command: ['apply'] }] });
  }
}
