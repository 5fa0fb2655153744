// etcd reads the name that it requires of peers at startup, but presents a new certificate at once.

import { join } from 'node:path';
import { listSubfolders, peerName, readCertificates } from '#pki';
import { WizardError } from '../errors/errors.js';
import type { Plan } from '../plan/plan.js';
import { isStopped } from '../runtime/runtimes.js';
import { memberFiles, memberFolder, membersFolder } from '../workspace/layout.js';
import { memberAltNames } from './members.js';

/**
 * Refuses peer certificates without the `pki.peerDomain` of the existing ones. Setting the field for the first time is
 * safe, because certificates keep the default name.
 * @param names of the certificates that are about to be issued
 * @throws WizardError `plan-differs`
 */
export async function requirePeerNameKept(dir: string, names: readonly string[]): Promise<void> {
  if (!names.includes(peerName)) return;
  for (const member of await listSubfolders(join(dir, membersFolder))) {
    const path = join(dir, memberFolder(member), memberFiles.peerCertificate);
    const [certificate] = await readCertificates(path).catch(() => []);
    const used = certificate?.names.find(({ value }) => value.startsWith(`${peerName}.`))?.value;
    if (used === undefined || names.some((name) => name.toLowerCase() === used.toLowerCase())) continue;
    const what = "pki.peerDomain has changed, so running members would reject each other's new certificates";
    const hint = `set it back to ${used.slice(peerName.length + 1)}; or stop all members, delete each ${memberFiles.peerCertificate} in ${join(dir, membersFolder)}, and run quorate apply`;
    throw new WizardError('plan-differs', what, { hint });
  }
}

/** Allows a change if all members are known to be stopped. @throws like `requirePeerNameKept` */
export async function requirePeerDomainKept(plan: Plan, dir: string): Promise<void> {
  const names = plan.members.flatMap((member) => memberAltNames(plan, member, 'peer'));
  if (!(await isStopped(plan, dir))) await requirePeerNameKept(dir, names);
}
