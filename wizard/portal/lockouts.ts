import { join } from 'node:path';
import { authorityState, type Ledger, readTextIfPresent } from '#pki';
import { certificateDeviceId } from '../access/records/devices.ts';
import type { IssuedCertificate } from '../access/records/invitations.ts';
import { parsePortalKeyFile } from '../access/records/key-file.ts';
import { isFromAccessRequest } from '../access/records/people.ts';
import { predatesRemoval } from '../access/records/revocations.ts';
import { hasPortal, synchronizePortal } from '../access/records/synchronize.ts';
import { withDirLedger } from '../dir/authority.ts';
import type { DirState } from '../dir/dir-state.ts';
import { portalFiles, portalFolder } from '../dir/layout.ts';
import { listCaFolders } from '../dir/rotation-stage.ts';
import { validUserCertificates } from '../operations/credentials/certificates.ts';
import { portalLink, readPortalEndpoint } from '../operations/portal/contact.ts';
import type { Plan } from '../plan/plan.ts';
import { invitedUsersOf } from '../plan/plan.ts';
import { command } from '../util/errors/hints.ts';

// Which users of the portal lose access when the old CA is dropped.

export interface RotationLockout {
  readonly name: string;
  readonly reason: string;
  readonly remedy: string;
  /** Set if `remedy` works only before `--finish`. */
  readonly remedyAfterwards?: string;
}

export interface PortalLockouts {
  readonly users: readonly RotationLockout[];
  /** False if neither the store nor the portal could be asked. */
  readonly complete: boolean;
}

/**
 * The invited and signed-in users with a device that is not ready for the new CA.
 * @param newCaFolder - relative to DIR
 */
export async function portalLockouts(
  plan: Plan,
  dirState: DirState,
  now: Date,
  newCaFolder: string,
): Promise<PortalLockouts> {
  const { dir } = dirState;
  const { portal } = plan;
  if (portal === undefined || !(await hasPortal(plan, dir))) return { users: [], complete: true };
  const authority = await authorityState(join(dir, newCaFolder));
  if (authority.state !== 'whole') return { users: [], complete: false };
  const { fingerprint } = authority.certificate;
  const view = await synchronizePortal(plan, dirState, now);
  const contact = await readPortalEndpoint(join(dir, portalFolder(portal.member)), portal);
  const movesKeys = await portalMovesKeys(plan, dir);
  const isReady = ({ chainedTo, trusts }: IssuedCertificate): boolean =>
    chainedTo === authority.certificate.commonName && trusts?.includes(fingerprint) === true;
  const people = (view.store?.people ?? []).filter(
    (each) => each.roles.length > 0 && !predatesRemoval(each, view.revocations),
  );
  const invited = [...invitedUsersOf(plan), ...people.filter(isFromAccessRequest)];
  const names = new Set(
    [...invited, ...people, ...(view.store === undefined ? view.renewable : [])].map(({ name }) => name),
  );
  const certified = new Set<string>();
  for (const folder of await listCaFolders(dir)) {
    const hasValid = (ledger: Ledger) =>
      [...names].filter((name) => validUserCertificates(ledger, { name, plan }, now).length > 0);
    for (const name of await withDirLedger({ dir }, hasValid, folder)) certified.add(name);
  }
  const users = [...names].flatMap((name): RotationLockout[] => {
    const certificates = view.renewable.filter((each) => each.name === name);
    const enrolAgain = (): string =>
      invited.some((user) => user.name === name)
        ? command('invite', name)
        : `${name} signs in again: quorate join '${portalLink(contact, '/')}' --out FOLDER`;
    if (certificates.length === 0)
      return certified.has(name)
        ? [{ name, reason: "the portal can't renew their certificate", remedy: enrolAgain() }]
        : [];
    const readyKeys = new Set(certificates.filter(isReady).map(certificateDeviceId));
    if (certificates.every((each) => readyKeys.has(certificateDeviceId(each)))) return [];
    const remedy = `${name} must run this in the kit's folder: quorate user renew . (or: sh renew.sh)`;
    if (!movesKeys) return [{ name, reason: 'has not renewed since the rotation began', remedy }];
    const reason = 'their kit still has its old key, and needs a new invitation after --finish';
    return [{ name, reason, remedy, remedyAfterwards: enrolAgain() }];
  });
  return { users, complete: view.store !== undefined || view.journalRead };
}

/** Whether a rotation is moving the portal and its kits to another key type. */
export async function portalMovesKeys({ portal }: Plan, dir: string): Promise<boolean> {
  const text = portal && (await readTextIfPresent(join(dir, portalFolder(portal.member), portalFiles.authorityKey)));
  return text !== undefined && parsePortalKeyFile(text).outgoing !== undefined;
}

/** What to tell the operator once the portal has new keys. */
export function describeNewPortalKeys({ portal }: Plan): readonly string[] {
  if (portal === undefined) return [];
  const { key, signIn, requests } = portal;
  return [
    'the portal has new keys: earlier links do not work, and earlier kits are not renewed and stop working with --finish',
    `every invited user needs a new invitation: ${command('invite NAME')}`,
    ...(requests === undefined ? [] : ['every user whose request was approved also needs a new invitation']),
    ...(signIn === undefined ? [] : ['every user of single sign-on has to sign in again']),
    ...(key === undefined ? [] : [`${key} (portal.key) was not replaced: get a new certificate with a new key for it`]),
    ...(signIn?.secretFile === undefined
      ? []
      : [`change the client secret at the OIDC provider and in ${signIn.secretFile}`]),
  ];
}
