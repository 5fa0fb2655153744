import { join } from 'node:path';
import { authorityFiles, certificateKeyType, isFolder, readCertificate } from '#pki';
import { withoutWithheldKits } from '../../../../artifacts/withheld-kits.ts';
import { ledgerEntryName } from '../../../../certificates/find.ts';
import { type ManagedCertificate, readManagedCertificates } from '../../../../certificates/managed.ts';
import { manualCopyHost, outdatedControlPlaneHosts, recordControlPlaneCopy } from '../../../../dir/control-plane.ts';
import type { DirState } from '../../../../dir/dir-state.ts';
import { issuedFolder, kubeadmFolder, oldPkiFolder, pkiFolder } from '../../../../dir/layout.ts';
import { rotationReplacesKeys, serverCaFolder } from '../../../../dir/rotation-stage.ts';
import { copyToControlPlaneHint, restartApiServerHint } from '../../../../operations/kubernetes/bundles.ts';
import { findUnreplacedCertificates } from '../../../../operations/rotation/old-certificates.ts';
import { usersWithLeakedPassword } from '../../../../operations/rotation/passwords.ts';
import { apiServerUser } from '../../../../plan/applications.ts';
import { findUser, kitUsersOf, type Plan, type User } from '../../../../plan/plan.ts';
import {
  describeNewPortalKeys,
  portalLockouts,
  portalMovesKeys,
  type RotationLockout,
} from '../../../../portal/lockouts.ts';
import { command } from '../../../../util/errors/hints.ts';
import { quoteIfNeeded } from '../../../../util/format.ts';
import type { Context } from '../../command.ts';
import { kitRenewalHints, labelledNamesLine, namesOf, sendKitsHint } from '../kit-notes.ts';

// The instructions and warnings about clients that `cert rotate-ca` prints.

type Place = Pick<Context, 'dir' | 'dirState' | 'now'>;

/** The maximum number of entries printed. */
const maxShown = 10;

const abridged = (items: readonly string[]): string =>
  items.slice(0, maxShown).join(', ') + (items.length > maxShown ? ` and ${items.length - maxShown} more` : '');

/** What clients have to do before `--finish`. */
export async function clientRotationInstructions(plan: Plan, place: Place): Promise<string[]> {
  const { dir, dirState, now } = place;
  const newKeys = await rotationReplacesKeys(dir);
  const held = await readManagedCertificates(plan, dirState, now());
  const revoked = new Set(namesOf(held.filter(({ standing }) => standing === 'revoked')));
  const users = kitUsersOf(await withoutWithheldKits(plan, dirState)).filter(({ name }) => !revoked.has(name));
  const unreplaced = await findUnreplacedCertificates(plan, dir, now());
  const adopted = new Set(unreplaced.filter(({ foundAt }) => foundAt !== undefined).map(ledgerEntryName));
  const others = [
    ...new Set(
      unreplaced
        .filter(({ foundAt }) => foundAt === undefined)
        .map((entry) => `${entry.profile} ${quoteIfNeeded(ledgerEntryName(entry))}`),
    ),
  ];
  const oldKeys = await findOldKeys(plan, dir, held);
  const inIssued = oldKeys.names.filter((name) => name.startsWith(issuedFolder('')));
  const renewals = [
    ...(inIssued.length > 0 ? [command('cert renew', ...inIssued, '--new-key')] : []),
    command('cert renew'),
  ];
  const reissue = `issue these certificates again if they are still used (${renewals.join(' && ')} does it for those in issued/)`;
  const oldKits =
    (await serverCaFolder(dir)) === pkiFolder
      ? 'the members already use the new CA: clients cannot connect until they have the new ca.crt'
      : 'old and new client kits both work until --finish';
  return [
    oldKits,
    ...(others.includes('metrics-client metrics')
      ? [`give Prometheus new files: ${command('monitoring FOLDER')}`]
      : []),
    ...sendKitsHint(users),
    'each client replaces all files of its kit, including ca.crt, and restarts if it reads them only at startup; files exported from a kit must be exported again',
    ...labelledNamesLine(
      'users who keep their own key need only NAME.crt and ca.crt',
      namesOf(users.filter(({ key }) => key === 'elsewhere')),
    ),
    ...labelledNamesLine('these certificates are revoked, and were not replaced', [...revoked]),
    ...(newKeys ? await newKeyLines(plan, dir, held) : await kitRenewalHints(plan, dirState, 'the new CA')),
    ...(await keyTypeLines(plan, dir, oldKeys)),
    ...(await kubernetesSteps(plan, dirState)),
    ...labelledNamesLine('any client that still uses one of these adopted certificates needs a kit', [...adopted]),
    ...(others.length === 0 ? [] : [`${reissue}: ${abridged(others)}`]),
  ];
}

/** The certificates that keep their old key type when the CA is rotated to another key type. */
interface OldKeys {
  readonly type: string | undefined;
  readonly names: readonly string[];
}

async function findOldKeys(plan: Plan, dir: string, held: readonly ManagedCertificate[]): Promise<OldKeys> {
  const old = await readCertificate(join(dir, oldPkiFolder, authorityFiles.certificate)).catch(() => undefined);
  const oldType = old && certificateKeyType(old);
  const ownKeys = new Set(namesOf(kitUsersOf(plan).filter(({ key }) => key === 'elsewhere')));
  const kept = held.filter(
    ({ name, certificate, standing }) =>
      (ownKeys.has(name) || name.startsWith(issuedFolder(''))) &&
      standing !== 'revoked' &&
      certificate !== undefined &&
      oldType !== plan.pki.keyType &&
      certificateKeyType(certificate) === oldType,
  );
  return { type: oldType, names: namesOf(kept) };
}

/** Lists the manual steps that remain after a rotation to another key type. */
async function keyTypeLines(plan: Plan, dir: string, { type, names }: OldKeys): Promise<string[]> {
  const portal = [
    'the renewal also replaces their keys',
    `--finish ends unused invitation links, and the renewal of kits with an old key: ${command('cert rotate-ca --status')} names their users`,
  ];
  return [
    ...((await portalMovesKeys(plan, dir)) ? portal : []),
    ...labelledNamesLine(`these keep their ${type} keys, unless you renew them with --new-key or a new request`, names),
  ];
}

async function newKeyLines(plan: Plan, dir: string, held: readonly ManagedCertificate[]): Promise<string[]> {
  const withPassword = await usersWithLeakedPassword(plan, dir);
  const issued = held.filter(({ name, standing }) => name.startsWith(issuedFolder('')) && standing !== 'revoked');
  return [
    ...labelledNamesLine(
      '--finish replaces the passwords of these users, who then need their kits again',
      namesOf(withPassword),
    ),
    ...(withPassword.some(({ application }) => application === 'patroni')
      ? ['Patroni: run "patronictl pause --wait" before --finish, and install its kit only afterwards']
      : []),
    ...labelledNamesLine(
      'copy these certificates, their new keys and users/root/ca.crt to where they are used',
      namesOf(issued),
    ),
    ...describeNewPortalKeys(plan),
    'the leaked keys work until --finish: run it as soon as possible',
  ];
}

const hasApiServer = (plan: Plan): boolean => findUser(plan, apiServerUser) !== undefined;

async function kubernetesSteps(plan: Plan, dirState: DirState): Promise<string[]> {
  const { dir } = dirState;
  if (!hasApiServer(plan)) return [];
  const folder = join(dir, kubeadmFolder);
  const restart = 'restart its API server, which reads the CA only at startup';
  if (!(await isFolder(folder)))
    return [`Kubernetes: copy the kit of ${apiServerUser} to each control plane host, and ${restart}`];
  // Hosts that the plan lists in `controlPlane` receive the files automatically at the end of this command.
  if (plan.controlPlane !== undefined) return [];
  await recordControlPlaneCopy(dirState, manualCopyHost);
  return [
    `Kubernetes: copy the new files to each control plane host, one at a time, and ${restart}:`,
    `  ${copyToControlPlaneHint(plan, dir)}`,
    `  ${restartApiServerHint}`,
  ];
}

/** The clients that `--finish` is known to lock out. */
export interface RotationLockouts {
  readonly clients: readonly RotationLockout[];
  /** Clients whose state cannot be checked from here. */
  readonly unknown: readonly string[];
}

export async function findRotationLockouts(plan: Plan, { dir, dirState, now }: Place): Promise<RotationLockouts> {
  const held = await readManagedCertificates(plan, dirState, now());
  const oldKeys = await findOldKeys(plan, dir, held);
  const renewal = ({ name, artifact }: ManagedCertificate): string =>
    artifact.kind === 'key-pair' && oldKeys.names.includes(name)
      ? command('cert renew', name, '--new-key')
      : command('cert renew', name);
  const certificates = (await findUnreplacedCertificates(plan, dir, now())).map((entry) => {
    const file = held.find(({ certificate }) => certificate?.serial === entry.serial);
    return {
      name: ledgerEntryName(entry),
      reason: `${entry.profile} certificate ${entry.serial} of the old CA`,
      remedy:
        file === undefined
          ? `issue it again, or if it is no longer used: ${command('cert revoke', entry.serial)}`
          : renewal(file),
    };
  });
  const apiServers = (await outdatedControlPlaneHosts(plan, dirState)).map((name) => ({
    name,
    reason: 'its API server lacks the new files',
    remedy: command('kubeadm --yes'),
  }));
  const passwords = (await usersWithLeakedPassword(plan, dir)).map(({ name }) => ({
    name,
    reason: 'its password is replaced',
    remedy: `send it its kit again afterwards, or first run ${command('user passwd', name)}`,
    remedyAfterwards: 'send it its kit again',
  }));
  const portal = await portalLockouts(plan, dirState, now(), pkiFolder);
  return {
    clients: [...portal.users, ...certificates, ...apiServers, ...passwords],
    unknown: [
      ...(portal.complete
        ? []
        : ['any user of the portal who has not renewed: neither the store nor the portal can be read']),
      'any client that still uses a kit from before the rotation',
      ...(hasApiServer(plan) ? ['any Kubernetes API server that was not restarted with the new files'] : []),
    ],
  };
}

/**
 * Formats the list of clients that will be locked out, each with its remedy.
 * @param isDecided - Whether `--finish` is already going ahead, so that only remedies that work afterwards are shown.
 */
export function lockoutLines({ clients, unknown }: RotationLockouts, isDecided = false): string[] {
  return [
    '--finish locks out:',
    ...clients.map(
      ({ name, reason, remedy, remedyAfterwards = remedy }) =>
        `  ${quoteIfNeeded(name)}: ${reason}; ${isDecided ? remedyAfterwards : remedy}`,
    ),
    ...unknown.map((text) => `  ${text}`),
  ];
}

/**
 * The remaining manual steps once the leaked keys are rejected.
 * @param users - Those whose passwords have leaked.
 */
export const afterLeakLines = (users: readonly User[]): string[] => [
  ...labelledNamesLine('these users have new passwords, and need their kits again', namesOf(users)),
  ...(users.some(({ application }) => application === 'patroni')
    ? ['Patroni: install its kit on every node and restart it there, then run "patronictl resume --wait"']
    : []),
  'the leaked keys are rejected; clients should replace ca.crt once more, so that they stop trusting servers of the leaked CA',
  `check for users and roles that were created with the leaked keys: ${command('access plan --prune')}`,
];
