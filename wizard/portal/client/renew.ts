// Renews a client kit, on the machine of the user. templates/kit/renew.sh does the same without quorate.

import { createPublicKey, type KeyObject, randomUUID, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import {
  generateKey,
  keyMatchesCertificate,
  keyToPem,
  keyTypeOf,
  parseCertificate,
  readCertificate,
  readCertificates,
  readPrivateKey,
  readText,
  readTextIfPresent,
  renewalTime,
} from '#pki';
import { quoteShellIfNeeded, updateKitReadme } from '#templates';
import { type PortalAddress, parsePortalAddress, portalLink } from '../../operations/portal/contact.ts';
import { findKit, type KitFolder } from '../../operations/users/kit-folder.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { type DeviceKeyType, isDeviceKeyType } from '../device-keys.ts';
import { caReplacedText } from '../errors.ts';
import { renewalScripts } from '../kit.ts';
import {
  type KitUpdate,
  noncePath,
  renewalRequestText,
  signedRenewalPath,
  signText,
  verifyResponse,
} from '../signed-renewal.ts';
import { parseResponse, type RawResponse, sendPortalRequest } from './http.ts';
import { updateKitFile } from './kit-file.ts';
import { finishKeyReplacement, replaceKitKey } from './replace-key.ts';

/** Validates endpoints strictly, because they are written into files that a shell sources. */
const endpointsPattern = /^https:\/\/[\w.:[\]-]+(,https:\/\/[\w.:[\]-]+)*$/;

const accessLines = ({ access }: KitUpdate): readonly string[] => access.split('\n').filter(Boolean);

/** Where the kit in a folder is renewed; undefined if it is not from a portal. */
export async function readKitPortal(folder: string): Promise<PortalAddress | undefined> {
  return parsePortalAddress((await readTextIfPresent(join(folder, 'portal.url'))) ?? '');
}

/** When the certificate in a kit should be renewed. */
export const renewalTimeOf = async (folder: string): Promise<Date> =>
  renewalTime(await readCertificate((await findKit(folder)).certificate));

/**
 * Gets a new certificate for the key in a kit, with the current CA bundle, endpoints and address of the portal.
 * Replaces the key if the portal asks for another type.
 * @returns when it expires, and what the portal says about the user's permissions
 * @throws {@link WizardError} `not-invited` if the user or the device was removed or the certificate is too old,
 * `signed-out`, `not-running`
 */
export async function renewKit(
  folder: string,
  target: PortalAddress,
): Promise<{ notAfter: Date; access: readonly string[] }> {
  const kit = await findKit(folder);
  await finishKeyReplacement(kit);
  const update = await fetchUpdate(kit, target);
  const files = await filesAfter(kit, update);
  const { notAfter } = parseCertificate(files.get(kit.certificate) ?? '', `the response of ${target.url}`);
  for (const [path, content] of files)
    if (path === kit.certificate || (await readTextIfPresent(path)) !== content) await updateKitFile(path, content);
  const access = accessLines(update);
  const newKeyType = update.newKeyType ?? '';
  return { notAfter: isDeviceKeyType(newKeyType) ? await moveToKeyType(kit, target, newKeyType) : notAfter, access };
}

/** @returns when the certificate of the new key expires */
async function moveToKeyType(kit: KitFolder, target: PortalAddress, type: DeviceKeyType): Promise<Date> {
  const key = await generateKey(type);
  const { certificate, newPortalKey = '' } = await fetchUpdate(kit, target, key);
  const parsed = parseCertificate(certificate, `the response of ${target.url}`);
  if (newPortalKey === '' || !keyMatchesCertificate(key, parsed))
    throw new WizardError('not-running', 'the portal did not certify the new key; the kit keeps its present one');
  // Replace the renewal scripts, because the kit's own may not support the new key.
  for (const [file, script] of Object.entries(renewalScripts())) await updateKitFile(join(kit.folder, file), script);
  await replaceKitKey(kit, { key: keyToPem(key), portalKey: newPortalKey, certificate });
  return parsed.notAfter;
}

/**
 * Whether a response is signed with a weaker key than the kit knows. The portal's CA also endorses a P-256 key for
 * kits with that key type, which other kits must not accept.
 */
async function isDowngrade({ folder }: KitFolder, signer: string): Promise<boolean> {
  const known = await readTextIfPresent(join(folder, 'portal.pub'));
  if (known === undefined || keyTypeOf(createPublicKey(signer)) !== 'ecdsa-p256') return false;
  try {
    return keyTypeOf(createPublicKey(known)) !== 'ecdsa-p256';
  } catch {
    // The renewal repairs a damaged file.
    return false;
  }
}

async function fetchUpdate(
  kit: KitFolder,
  target: PortalAddress,
  nextKey?: KeyObject,
): Promise<KitUpdate & { readonly key: string }> {
  const received = await sendPortalRequest(target, { path: noncePath, isSigned: true });
  const nonce = bodyOf(kit, target, received).replace(/[^\da-f.]/g, '');
  const challenge = randomUUID();
  const newKey = nextKey && createPublicKey(nextKey).export({ type: 'spki', format: 'der' }).toString('base64');
  const signature = signText(renewalRequestText(nonce, challenge, newKey), await readPrivateKey(kit.key));
  const body = { certificate: await readText(kit.certificate), nonce, challenge, signature, newKey };
  const response = bodyOf(
    kit,
    target,
    await sendPortalRequest(target, { path: signedRenewalPath, body, isSigned: true }),
  );
  const [, authority] = await readCertificates(kit.certificate);
  const update = authority && verifyResponse(response, challenge, new X509Certificate(authority.pem).publicKey);
  if (
    update !== undefined &&
    !(await isDowngrade(kit, update.key)) &&
    endpointsPattern.test(update.endpoints) &&
    parsePortalAddress(update.portal) !== undefined
  )
    return update;
  const what = `the response from ${target.url} is not signed by this kit's portal`;
  throw new WizardError('not-running', what, { hint: "ask the administrator for the portal's address" });
}

/** Returns the renewed files by path. The certificate comes last, so that an interrupted renewal is still due. */
async function filesAfter(
  kit: KitFolder,
  update: KitUpdate & { readonly key: string },
): Promise<ReadonlyMap<string, string>> {
  const { folder, name } = kit;
  parseCertificate(update.ca, 'the CA bundle from the portal');
  const files = new Map([
    [kit.ca, update.ca],
    [join(folder, 'portal.url'), `${update.portal}\n`],
    [join(folder, 'portal.pub'), update.key],
  ]);
  for (const path of [`${name}.env`, `${name}.ps1`, 'README.md'].map((file) => join(folder, file))) {
    const text = await readTextIfPresent(path);
    const setting = /^( *export ETCDCTL_ENDPOINTS=| *\$env:ETCDCTL_ENDPOINTS = )\S+$/gm;
    if (text !== undefined) files.set(path, text.replace(setting, `$1'${update.endpoints}'`));
  }
  const readmePath = join(folder, 'README.md');
  const readme = files.get(readmePath);
  if (readme !== undefined) files.set(readmePath, updateKitReadme(readme, accessLines(update), update.test ?? ''));
  // The scripts come from this installation, so that the portal can't send code.
  for (const [file, script] of Object.entries(renewalScripts()))
    if (!(await readTextIfPresent(join(folder, file)))?.includes(signedRenewalPath))
      files.set(join(folder, file), script);
  return files.set(kit.certificate, update.certificate);
}

/** @throws {@link WizardError} with the portal's message, unless the request succeeded */
function bodyOf({ name, folder }: KitFolder, target: PortalAddress, received: RawResponse): string {
  const { status, body } = received;
  if (status === 200) return body;
  const { error: said = '', what: cause } = parseResponse<{ readonly what?: string }>(target, received);
  const out = `--out ${quoteShellIfNeeded(folder)}`;
  if (status === 401)
    throw new WizardError('signed-out', said, { hint: `quorate join '${portalLink(target, '/')}' ${out}` });
  if (status !== 403) throw new WizardError('not-running', `the portal did not renew it: ${said}`);
  const why =
    received.refusal === 'ca-replaced'
      ? caReplacedText
      : ((received.refusal === 'ended' ? cause : undefined) ??
        'it has expired, was revoked, or its user is not in the store');
  const what = `the portal does not renew this certificate: ${why}`;
  const hint = `ask the administrator for a new invitation (quorate invite ${quoteShellIfNeeded(name)}), and join with ${out}`;
  throw new WizardError('not-invited', what, { hint });
}
