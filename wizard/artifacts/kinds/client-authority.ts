import { join } from 'node:path';
import {
  type Authority,
  type ExistingKeyPair,
  haveSameKey,
  intermediatesOf,
  isKeyPair,
  isSignedBy,
  type KeyPairPaths,
  type KeyType,
  type Ledger,
  peerNameIn,
  pemOf,
  permitsName,
  readCertificate,
  readExistingKeyPair,
  readKeyIfPresent,
  readText,
  renewRevocationList,
  replaceKeyPair,
} from '#pki';
import { formatPortalKeyFile, type PortalKeyFile, parsePortalKeyFile } from '../../access/records/key-file.ts';
import { recordKeyOf } from '../../access/records/sealed.ts';
import { rememberRecordKeyMove } from '../../access/records/seals.ts';
import { withDirAuthority, withDirLedgers } from '../../dir/authority.ts';
import { listCaFolders, outgoingCaFolders } from '../../dir/rotation-stage.ts';
import type { PlannedValidity } from '../../plan/validity.ts';
import { type ArtifactKind, createChange } from '../artifact.ts';
import { changesKeyType, isCompromised, needsNewKey, openIssuer } from '../issuer.ts';
import type { ArtifactRunContext } from '../run-context.ts';
import { compareValidity, type KeyPairArtifact, keyPairKindBase } from './certificate.ts';

/** A CA that may issue client certificates only, with its key. */
export interface ClientAuthorityArtifact extends PlannedValidity {
  readonly kind: 'client-authority';
  /** Path of the certificate. */
  readonly path: string;
  readonly keyPath: string;
  readonly commonName: string;
  readonly keyType: KeyType;
  readonly peerDomain?: string | undefined;
  /** A key on the same machine, which has leaked too if the CA is revoked. */
  readonly neighbour?: KeyPairArtifact | undefined;
}

type ExistingAuthority = ExistingKeyPair & { readonly hasOutgoingKey: boolean };

/**
 * Revokes every certificate for the key of a server certificate, in the lists of all CAs. Safe to repeat.
 * @param path - of the certificate, relative to DIR
 * @returns false if the certificate can't be read
 */
async function revokeServerKey(run: ArtifactRunContext, path: string): Promise<boolean> {
  const dir = run.dir;
  const now = run.now();
  const server = await readCertificate(join(dir, path)).catch(() => undefined);
  if (server === undefined) return false;
  // Renewals and changes of the host name keep the key.
  const serialsIn = (ledger: Ledger): string[] =>
    [...ledger.select({ now, profiles: ['server'], states: ['issued', 'revoked'] })].flatMap(({ serial }) => {
      const pem = ledger.certificateOf(serial);
      return serial === server.serial || (pem !== undefined && haveSameKey({ pem }, server)) ? [serial] : [];
    });
  const { serials, after } = await withDirLedgers(run, (ledgers) => ({
    serials: ledgers.flatMap(serialsIn),
    after: Math.max(...ledgers.map((ledger) => ledger.listState().number)),
  }));
  for (const folder of await listCaFolders(dir))
    await withDirAuthority(run, folder, async (authority) => {
      await authority.ledger.revoke(serials, 'key-compromise', now);
      await renewRevocationList({ authority, folder: join(dir, folder), now, after });
    });
  run.hasNewCrl = true;
  return true;
}

async function readKeyFile(path: string): Promise<PortalKeyFile | undefined> {
  const text = await readKeyIfPresent(path);
  return text === undefined ? undefined : parsePortalKeyFile(text);
}

/** Without its certificate, it is recognized by its key. */
async function isRevokedCa(authority: Authority, paths: KeyPairPaths, now: Date): Promise<boolean> {
  const { ledger } = authority;
  const { certificate } = await readExistingKeyPair(paths);
  const keyPem = (await readKeyFile(paths.key))?.keyPem;
  if (keyPem !== undefined && (await isCompromised(authority, keyPem, paths.key))) return true;
  if (certificate !== undefined) return ledger.revocationOf(certificate.serial) !== undefined;
  const revoked = [...ledger.select({ now, profiles: ['intermediate'], states: ['revoked'] })];
  return keyPem !== undefined && revoked.some(({ serial }) => isKeyPair(ledger.certificateOf(serial) ?? '', keyPem));
}

/** Which keys stay when nothing has leaked. Without `keyPem`, a new one is generated. */
async function keysToKeep(
  run: ArtifactRunContext,
  artifact: ClientAuthorityArtifact,
  authority: Authority,
): Promise<Partial<PortalKeyFile>> {
  const { dir, dirState } = run;
  const file = await readKeyFile(join(dir, artifact.keyPath));
  if (file === undefined) return {};
  const { keyPem, outgoing } = file;
  if (outgoing === undefined) {
    if (!(await changesKeyType(run, artifact, authority))) return file;
    return { outgoing: { keyPem, chainPem: await readText(join(dir, artifact.path)) } };
  }
  const isCancelled = isSignedBy({ pem: outgoing.chainPem }, authority.certificate);
  if (isCancelled) return { keyPem: outgoing.keyPem };
  if ((await outgoingCaFolders(dir)).length > 0) return file;
  await rememberRecordKeyMove(dirState, recordKeyOf(outgoing.keyPem), recordKeyOf(keyPem));
  return { keyPem };
}

export const clientAuthorityKind: ArtifactKind<ClientAuthorityArtifact, ExistingAuthority> = {
  ...keyPairKindBase,
  called: 'portal CA',
  title: ({ commonName }) => `key and certificate of ${commonName}`,
  observe: async (dir, artifact) => ({
    ...(await keyPairKindBase.observe(dir, artifact)),
    hasOutgoingKey: (await readKeyFile(join(dir, artifact.keyPath)))?.outgoing !== undefined,
  }),
  compare: ({ peerDomain, ...validity }, existing, { authority, hasOutgoingCa, revokedSerials, now }) => {
    const { key, certificate, between, hasOutgoingKey } = existing;
    if (certificate === undefined) return createChange;
    if (key !== 'matches') return { action: 'replace', because: 'its key is missing or does not match' };
    if (authority.state !== 'whole') return { action: 'replace', because: 'the CA is new' };
    const { commonName } = authority.certificate;
    if (!isSignedBy(certificate, authority.certificate))
      return { action: 'replace', because: `it is not signed by ${commonName}` };
    if (revokedSerials.has(certificate.serial)) return { action: 'replace', because: 'it is revoked' };
    if (between !== undefined && between !== pemOf(intermediatesOf(authority)))
      return { action: 'replace', because: `the certificate of ${commonName} has changed` };
    if (peerDomain !== undefined && permitsName([certificate], peerNameIn(peerDomain)))
      return { action: 'replace', because: 'pki.peerDomain has changed' };
    if (hasOutgoingKey && !hasOutgoingCa) return { action: 'replace', because: 'its earlier key is no longer used' };
    return compareValidity(validity, certificate, authority.certificate, now);
  },
  // A revoked CA gets a new key, so that the holder of the old key can no longer sign.
  make: async (run, artifact) => {
    const { path, keyPath, commonName, keyType, days, peerDomain, neighbour } = artifact;
    const paths = { certificate: join(run.dir, path), key: join(run.dir, keyPath) };
    const authority = await run.authority();
    const isRevoked = await isRevokedCa(authority, paths, run.now());
    // First, because an interrupted run repeats this only while the revoked CA is in place.
    const notes: string[] = [];
    if (isRevoked && neighbour !== undefined) {
      const outcome = (await revokeServerKey(run, neighbour.path)) ? 'is revoked' : 'is missing, and was not revoked';
      notes.push(
        `${neighbour.title}: it has a new key too, so earlier links do not work; the old certificate ${outcome}`,
      );
      const renewed = await (await openIssuer(run, neighbour)).issue({ ...neighbour.request, keyType, now: run.now() });
      await replaceKeyPair(
        { certificate: join(run.dir, neighbour.path), key: join(run.dir, neighbour.keyPath) },
        renewed,
      );
    }
    const hasLeaked = isRevoked || (await needsNewKey(run, path, authority));
    const { keyPem, outgoing } = hasLeaked ? {} : await keysToKeep(run, artifact, authority);
    const issued = await authority.delegate({ commonName, keyType, days, peerDomain, keyPem, now: run.now() });
    await replaceKeyPair(paths, { ...issued, keyPem: formatPortalKeyFile({ keyPem: issued.keyPem, outgoing }) });
    return notes;
  },
};
