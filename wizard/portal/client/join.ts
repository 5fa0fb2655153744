// Gets a first certificate from the portal, on the machine of the user.

import { createPublicKey, type KeyObject } from 'node:crypto';
import { rename } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import {
  ensureFolder,
  generateKey,
  keyToPem,
  listFolder,
  pathExists,
  privateMode,
  publicMode,
  readPrivateKey,
  readText,
  replaceFile,
  writeNewFile,
} from '#pki';
import { kitLoaderFile } from '#templates';
import { deviceIdOf } from '../../access/records/devices.ts';
import { keepOutOfGit } from '../../dir/secret-outputs.ts';
import type { PortalAddress } from '../../operations/portal/contact.ts';
import { clusterOfSettings, kitFolderName } from '../../operations/portal/kit-name.ts';
import { clusterNameRule, userNameRule } from '../../plan/rules.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { again, poll } from '../../util/poll.ts';
import { isDeviceKeyType } from '../device-keys.ts';
import type { EnrolmentOffer, JoinedKit, JoinResult } from '../enrolment/enrolment.ts';
import type { InvitationProof } from '../enrolment/invitation.ts';
import { keyTypePath } from '../signed-renewal.ts';
import { parseResponse, requestPortalJson, sendPortalRequest } from './http.ts';
import { refusePlantedFiles } from './planted-files.ts';
import { readKitPortal } from './renew.ts';
import { retireKit } from './retire.ts';

const pollMs = 2_000;

export const submitInvitationCode = (target: PortalAddress, id: string, code: string): Promise<EnrolmentOffer> =>
  requestPortalJson(target, `/join/${id}/code`, { code });

export interface JoinOptions {
  readonly target: PortalAddress;
  readonly id: string;
  readonly proof: InvitationProof;
  readonly name: string;
  readonly device: string;
  /** The kit's folder, as an absolute path. It is created if it is missing. */
  readonly folder: string;
  readonly signal: AbortSignal;
  /** Called once, if an administrator has to approve the key. */
  readonly waiting: (fingerprint: string) => void;
  /** Called if the folder had a kit whose device could not be revoked. */
  readonly notRetired?: (device: string) => void;
}

/**
 * A kit's files, in the order in which they are written. The first marks the folder as this portal's, and the last
 * marks the kit as complete.
 */
const kitFilesOf = (name: string): readonly string[] => [
  'portal.url',
  'portal.pub',
  'renew.sh',
  'renew-kit.ps1',
  'ca.crt',
  'README.md',
  kitLoaderFile,
  `${name}.env`,
  `${name}.ps1`,
  `${name}.crt`,
];

const publicPem = (key: KeyObject): string => createPublicKey(key).export({ type: 'spki', format: 'pem' }).toString();

/** Generates a key of the type that the portal names. */
async function generateDeviceKey(target: PortalAddress, signal: AbortSignal): Promise<KeyObject> {
  const received = await sendPortalRequest(target, { path: keyTypePath, signal });
  if (received.status === 200 && isDeviceKeyType(received.body)) return generateKey(received.body);
  const { error = `the portal answered with ${received.status}` } = parseResponse(target, received);
  throw new WizardError('busy', error);
}

/** Whether a folder has this user's kit from this portal. */
const hasOwnKit = async (folder: string, name: string, target: PortalAddress): Promise<boolean> =>
  (await readKitPortal(folder))?.url === target.url &&
  (await listFolder(folder)).every((file) => !file.endsWith('.env') || file === `${name}.env`);

/**
 * Returns the folder of the user's earlier kit, if there is one in or below the working directory or the home folder.
 * Otherwise returns a new folder.
 */
export async function chooseKitFolder(cluster: string, name: string, target: PortalAddress): Promise<string> {
  if ((clusterNameRule(cluster) ?? userNameRule(name)) !== undefined)
    throw new WizardError('usage', `the portal sent an invalid name: ${name} on ${cluster}`);
  const named = kitFolderName(cluster, name, target.url);
  // Also compare the cluster's name, because portals of different clusters can share an address, such as a forwarded
  // port.
  const isEarlierKit = async (folder: string): Promise<boolean> =>
    (await hasOwnKit(folder, name, target)) &&
    clusterOfSettings(await readText(join(folder, `${name}.env`))) === cluster;
  for (const folder of [resolve(named), resolve(name), resolve('.'), join(homedir(), named), join(homedir(), name)])
    if (await isEarlierKit(folder).catch(() => false)) return folder;
  return resolve(named);
}

/**
 * Checks that a folder has no kit, or a kit that the new one may replace.
 * @throws {@link WizardError} `usage`, `files-refused`
 */
async function checkFolder(folder: string, name: string, target: PortalAddress): Promise<void> {
  if (userNameRule(name) !== undefined) throw new WizardError('usage', `the portal sent an invalid name: ${name}`);
  const reused = [`${name}.key`, `${name}.key.new`, 'on-renew.sh'].map((file) => join(folder, file));
  await refusePlantedFiles([folder, ...reused]);
  const present = await listFolder(folder);
  const isOwn = await hasOwnKit(folder, name, target);
  if (isOwn || kitFilesOf(name).every((file) => !present.includes(file))) return;
  const hint = 'choose another folder with --out, or move this one away';
  throw new WizardError(
    'files-refused',
    `${folder} has files that the client kit would overwrite, such as another kit`,
    { folder, hint },
  );
}

async function createKitFolder(folder: string, name: string): Promise<void> {
  await keepOutOfGit([join(folder, `${name}.key`)], 'name a new folder with --out');
  await ensureFolder(folder);
}

/** The path of the key for an incomplete kit. The kit's existing key stays in use until the new kit is complete. */
async function pendingKeyPath(folder: string, name: string): Promise<string> {
  const key = join(folder, `${name}.key`);
  const next = join(folder, `${name}.key.new`);
  return (await pathExists(next)) || (await pathExists(join(folder, `${name}.crt`))) ? next : key;
}

/** Returns the device ID of the kit in a folder, or undefined if the kit has no readable certificate. */
const readDeviceId = (folder: string, name: string): Promise<string | undefined> =>
  readText(join(folder, `${name}.crt`))
    .then((pem) => deviceIdOf(createPublicKey(pem)))
    .catch(() => undefined);

/** Whether an earlier attempt has left a key here. */
export const hasPendingKey = async (folder: string, name: string): Promise<boolean> =>
  userNameRule(name) === undefined && pathExists(await pendingKeyPath(folder, name));

/**
 * Creates a key, gets its certificate, and writes the client kit, also over an earlier one, whose device is revoked.
 * Continues with the same key after an interruption.
 */
export async function joinCluster(options: JoinOptions): Promise<JoinedKit> {
  const { name, folder, target, id, proof, device, signal } = options;
  await checkFolder(folder, name, target);
  const keyPath = await pendingKeyPath(folder, name);
  await createKitFolder(folder, name);
  if (!(await pathExists(keyPath)))
    await writeNewFile(keyPath, keyToPem(await generateDeviceKey(target, signal)), privateMode);
  // Check again, because another account may have created the folder or the key in the meantime.
  await refusePlantedFiles([folder, keyPath]);
  const key = publicPem(await readPrivateKey(keyPath));
  let told = false;
  return poll({ intervalMs: pollMs, signal }, async () => {
    const joined: JoinResult = await requestPortalJson(
      target,
      `/join/${id}/certificate`,
      { ...proof, key, device },
      signal,
    );
    if ('files' in joined) {
      const earlier = await readDeviceId(folder, name);
      if (
        earlier !== undefined &&
        earlier !== deviceIdOf(createPublicKey(key)) &&
        !(await retireKit(folder, name, target))
      )
        options.notRetired?.(earlier);
      await writeKit(folder, name, joined);
      await rename(keyPath, join(folder, `${name}.key`));
      return joined;
    }
    if (!told) options.waiting(joined.waiting);
    told = true;
    return again;
  });
}

/**
 * Confirms that the folder has the kit of a used invitation, and returns it. Writes nothing, because the kit may have
 * been renewed since.
 * @throws {@link WizardError} `not-invited` if the invitation was used for another key
 */
export async function confirmJoinedKit(options: Omit<JoinOptions, 'device' | 'waiting'>): Promise<JoinedKit> {
  const { name, folder, target, id, proof, signal } = options;
  if (!(await hasOwnKit(folder, name, target)))
    throw new WizardError('not-invited', 'this invitation was used already', {
      hint: 'run this in the same folder as before, or ask the administrator for a new invitation',
    });
  await checkFolder(folder, name, target);
  const key = publicPem(await readPrivateKey(join(folder, `${name}.key`)));
  return requestPortalJson(target, `/join/${id}/certificate`, { ...proof, key }, signal);
}

/**
 * Exchanges a job's OIDC token for a kit.
 * @param folderOf - chooses its folder
 */
export async function joinAsJob(
  target: PortalAddress,
  token: string,
  folderOf: (name: string) => string,
  signal: AbortSignal,
): Promise<JoinedKit> {
  const key = await generateDeviceKey(target, signal);
  const kit: JoinedKit = await requestPortalJson(target, '/jobs/certificate', { token, key: publicPem(key) }, signal);
  const { name } = kit;
  const folder = folderOf(name);
  await checkFolder(folder, name, target);
  await createKitFolder(folder, name);
  await refusePlantedFiles([folder]);
  await replaceFile(join(folder, `${name}.key`), keyToPem(key), privateMode);
  await writeKit(folder, name, kit);
  return kit;
}

async function writeKit(folder: string, name: string, kit: JoinedKit): Promise<void> {
  const files = { ...kit.files, ...kit.setupFiles };
  const missing = ['portal.url', 'ca.crt', `${name}.env`, `${name}.crt`].find((file) => files[file] === undefined);
  if (missing !== undefined) throw new WizardError('files-refused', `the portal did not send ${missing}`);
  for (const file of kitFilesOf(name)) {
    const content = files[file];
    if (content !== undefined)
      await replaceFile(join(folder, file), content, file.endsWith('.crt') ? publicMode : privateMode);
  }
}
