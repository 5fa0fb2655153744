import { createPrivateKey } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { ClientAuthority, isKeyPair, readCertificates, readRevocationList, readText } from '#pki';
import { parsePortalKeyFile } from '../access/records/key-file.ts';
import { recordKeyId, recordKeyIn, recordKeyOf } from '../access/records/sealed.ts';
import { oidcCaFiles, type PortalFile, readPortalFile } from '../artifacts/portal.ts';
import { portalFiles, providerCaFile } from '../dir/layout.ts';
import { type PortalEndpoint, readPortalEndpoint } from '../operations/portal/contact.ts';
import { WizardError } from '../util/errors/errors.ts';
import type { DeviceKeyType } from './device-keys.ts';
import { deriveSigningKey, type SigningKey } from './signed-renewal.ts';

/** A key of the portal's CA, with the keys that sign the responses to its kits. */
export interface PortalIssuer {
  readonly authority: ClientAuthority;
  readonly signingKeys: Readonly<Record<DeviceKeyType, SigningKey>>;
}

/** The content of the portal's folder at one time. */
export interface PortalFiles extends PortalIssuer {
  readonly settings: PortalFile;
  readonly contact: PortalEndpoint;
  readonly seal: Uint8Array;
  /**
   * Set while a rotation changes the key type: the previous CA key, and the id of the record key that will replace
   * `seal`.
   */
  readonly outgoing: (PortalIssuer & { readonly nextSealId: string }) | undefined;
  /**
   * `trust` is the members' CA bundle. `trusts` has the fingerprints of those CAs, and of the intermediates above the
   * portal's CA.
   */
  readonly trust: string;
  readonly trusts: readonly string[];
  readonly server: { readonly cert: string; readonly key: string };
  readonly signInSecret: string | undefined;
  /** The content of each `caFile`, by its path in the plan. */
  readonly providerCas: ReadonlyMap<string, string>;
  /** The serial numbers on the members' revocation list. Empty if the portal runs from a copy of its folder. */
  readonly revoked: ReadonlySet<string>;
}

const listOf = (folder: string, { revocationList }: PortalFile): string | undefined =>
  revocationList === undefined ? undefined : resolve(folder, revocationList);

/** Changes whenever the file is written or replaced. Empty if there is none. */
async function stampOf(path: string | undefined): Promise<string> {
  const found = path === undefined ? undefined : await stat(path, { bigint: true }).catch(() => undefined);
  return found === undefined ? '' : `${found.ino} ${found.ctimeNs} ${found.size}`;
}

/** Changes whenever `readPortalFiles` may return something else. */
export async function portalFilesStamp(folder: string, settings: PortalFile): Promise<string> {
  const names = [...Object.values(portalFiles), ...oidcCaFiles(settings).map(providerCaFile)];
  const paths = [...names.map((file) => join(folder, file)), listOf(folder, settings)];
  return (await Promise.all(paths.map(stampOf))).join();
}

/** @throws {@link WizardError} `busy` while only one of the two files has been replaced */
function checkKeyPair({ cert, key }: PortalFiles['server'], certificateFile: string, keyFile: string): void {
  if (isKeyPair(cert, key)) return;
  const hint = 'quorate apply completes the files of the portal';
  throw new WizardError('busy', `${keyFile} is not the key of ${certificateFile}`, { hint });
}

function openIssuer(chainPem: string, keyPem: string): PortalIssuer {
  const authority = new ClientAuthority(chainPem, keyPem);
  const derive = (type: DeviceKeyType): SigningKey =>
    deriveSigningKey(recordKeyOf(keyPem), createPrivateKey(keyPem), type);
  return { authority, signingKeys: { 'ecdsa-p256': derive('ecdsa-p256'), 'ecdsa-p384': derive('ecdsa-p384') } };
}

/**
 * @throws {@link PkiError} if a file is missing or unreadable
 * @throws {@link WizardError} `busy` while a key pair is half replaced
 */
export async function readPortalFiles(folder: string): Promise<PortalFiles> {
  const read = (file: keyof typeof portalFiles): Promise<string> => readText(join(folder, portalFiles[file]));
  const settings = await readPortalFile(folder);
  const certificate = await read('authority');
  const keyFile = parsePortalKeyFile(await read('authorityKey'));
  const { keyPem: key, outgoing } = keyFile;
  const { authority, signingKeys } = openIssuer(certificate, key);
  checkKeyPair({ cert: certificate, key }, portalFiles.authority, portalFiles.authorityKey);
  const server = { cert: await read('certificate'), key: await read('key') };
  checkKeyPair(server, portalFiles.certificate, portalFiles.key);
  const list = listOf(folder, settings);
  const { revoked = [] } = list === undefined || (await stampOf(list)) === '' ? {} : await readRevocationList(list);
  const readCa = async (path: string) => [path, await readText(join(folder, providerCaFile(path)))] as const;
  return {
    settings,
    contact: await readPortalEndpoint(folder, settings),
    authority,
    signingKeys,
    seal: recordKeyIn(keyFile),
    outgoing: outgoing && {
      ...openIssuer(outgoing.chainPem, outgoing.keyPem),
      nextSealId: recordKeyId(recordKeyOf(key)),
    },
    providerCas: new Map(await Promise.all(oidcCaFiles(settings).map(readCa))),
    trust: await read('ca'),
    trusts: [...(await readCertificates(join(folder, portalFiles.ca))), ...authority.issuers].map(
      ({ fingerprint }) => fingerprint,
    ),
    server,
    signInSecret: settings.signIn?.secretFile === undefined ? undefined : (await read('signInSecret')).trim(),
    revoked: new Set(revoked.map(({ serial }) => serial)),
  };
}
