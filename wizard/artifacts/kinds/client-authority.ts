import { join } from 'node:path';
import {
  type ExistingKeyPair,
  intermediatesOf,
  isSignedBy,
  type KeyType,
  peerNameIn,
  pemOf,
  permitsName,
  readExistingKeyPair,
  readKeyIfPresent,
  replaceKeyPair,
} from '#pki';
import type { PlannedValidity } from '../../plan/validity.js';
import { type ArtifactKind, createChange } from '../artifact.js';
import { needsNewKey, openIssuer } from '../issuer.js';
import { revokeServerKey } from '../leaked-key.js';
import { compareValidity, type KeyPairArtifact, keyPairKindBase } from './certificate.js';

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

export const clientAuthorityKind: ArtifactKind<ClientAuthorityArtifact, ExistingKeyPair> = {
  ...keyPairKindBase,
  called: 'CA',
  title: ({ commonName }) => `key and certificate of ${commonName}`,
  compare: ({ peerDomain, ...validity }, { key, certificate, between }, { authority, revokedSerials, now }) => {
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
    return compareValidity(validity, certificate, authority.certificate, now);
  },
  // A revoked CA gets a new key, so that the holder of the old key can no longer sign.
  make: async (run, { path, keyPath, commonName, keyType, days, peerDomain, neighbour }) => {
    const paths = { certificate: join(run.dir, path), key: join(run.dir, keyPath) };
    const authority = await run.authority();
    const { certificate } = await readExistingKeyPair(paths);
    const isRevoked = authority.ledger.revocationOf(certificate?.serial ?? '') !== undefined;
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
    const keyPem =
      isRevoked || (await needsNewKey(run, path, authority)) ? undefined : await readKeyIfPresent(paths.key);
    const issued = await authority.delegate({ commonName, keyType, days, peerDomain, keyPem, now: run.now() });
    await replaceKeyPair(paths, issued);
    return notes;
  },
};
