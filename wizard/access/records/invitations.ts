import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { keysWithPrefix } from '#cluster';
import { dayMs } from '#pki';
import { WizardError } from '../../util/errors/errors.ts';
import { mergeRevocations, noRevocations, type Revocations, revocationsSchema } from './revocations.ts';
import { type EncryptedStore, storeCallOptions } from './sealed.ts';

// The portal's invitations, issued certificates and revocations. They are kept as keys in the store, so that an
// administrator and any number of portals can share them. sealed.ts encrypts them.

const folder = '/quorate/portal/';
export const invitationsPrefix = `${folder}invitations/`;
const invitationKey = (id: string): string => invitationsPrefix + id;
const certificatesFolder = `${folder}certificates/`;
const certificateKey = ({ name, serial }: Named): string => `${certificatesFolder}${name}/${serial}`;
const revocationsKey = `${folder}revocations`;

const requestSchema = z.object({
  role: z.string(),
  reason: z.string(),
  from: z.string(),
  /** How an existing user proved their identity. Absent for a new user, who sends a public key instead. */
  proof: z.enum(['kit', 'sign-in']).optional(),
  until: z.string().optional(),
});

export type AccessRequestTerms = z.infer<typeof requestSchema>;

export const describeProof = (proof: NonNullable<AccessRequestTerms['proof']>): string =>
  proof === 'kit' ? 'has signed the request with their kit' : 'has signed in for the request';

const invitationSchema = z.object({
  name: z.string(),
  /** The hash of the invitation code. */
  code: z.string(),
  by: z.string(),
  at: z.string(),
  ends: z.string(),
  /** Whether an administrator has to approve the key. */
  approve: z.boolean(),
  /** The number of attempts since the last correct code. */
  tries: z.number(),
  state: z.enum(['open', 'waiting', 'approved', 'joined']),
  /**
   * The hash of the ticket, a secret that the portal gives the user's client, for example in exchange for the correct
   * code.
   */
  ticket: z.string().optional(),
  /** The public key in PEM that the certificate is for. */
  key: z.string().optional(),
  /** The issued certificate in PEM, followed by its CA's certificate. */
  certificate: z.string().optional(),
  /** For a single sign-on user, the `accountKey` of their account. */
  account: z.string().optional(),
  /** How the invitation was created: `request`, `sign-in` or `token`. Absent if an administrator created it. */
  method: z.string().optional(),
  request: requestSchema.optional(),
  /** Set if the sender of an access request has withdrawn it. `ends` is then the time of the withdrawal. */
  retracted: z.boolean().optional(),
  deviceName: z.string().optional(),
  /** False if its certificate can't be renewed. */
  renewable: z.boolean().optional(),
  /** For an automated job, the lifetime of its certificate in minutes. */
  minutes: z.number().optional(),
  /** The hashes of the tickets before `ticket`, which are still valid. */
  earlierTickets: z.array(z.string()).optional(),
  /** The hashes of the tickets that became invalid when another key replaced the waiting one. */
  replacedTickets: z.array(z.string()).optional(),
});

export type Invitation = z.infer<typeof invitationSchema>;
export type InvitationWithId = Invitation & { readonly id: string };

export const certificateSchema = z.object({
  name: z.string(),
  serial: z.string(),
  at: z.string(),
  ends: z.string(),
  /** The certificate in PEM, without its CA's certificate. */
  certificate: z.string(),
  /** For the first certificate of a key: the id of its invitation. */
  invitation: z.string().optional(),
  /** The time of the invitation that led to the device's first certificate. Renewals keep this time. */
  enrolledAt: z.string().optional(),
  account: z.string().optional(),
  /** The `recordKeyId` of the portal key that signed it. */
  sealId: z.string().optional(),
  /**
   * Set if the portal's new key signed the certificate during a change of the key type. It is the `sealId` that the
   * portal will have once that change is finished.
   */
  nextSealId: z.string().optional(),
  /** The common name of the CA that signed the portal's CA, in the chain that the certificate's holder has fetched. */
  chainedTo: z.string().optional(),
  /** The fingerprints of the trusted CAs that the certificate's holder fetched last. */
  trusts: z.array(z.string()).optional(),
  /** The id of the device, which is the `deviceIdOf` of the device's first key. */
  device: z.string().optional(),
  /** The `deviceIdOf` of the certificate's key, if that is no longer the device's first key. */
  keyId: z.string().optional(),
  /** The type of the portal's public key (portal.pub) in the holder's kit. P-256 if this field is missing. */
  portalKeyType: z.enum(['ecdsa-p256', 'ecdsa-p384']).optional(),
  deviceName: z.string().optional(),
  /** Whether its holder's kit signs its renewal requests. The portal accepts no others. */
  signsRequests: z.boolean().optional(),
  /** Set for the certificate of an automated job, which is never renewed. */
  ephemeral: z.boolean().optional(),
});

export type IssuedCertificate = z.infer<typeof certificateSchema>;
type Named = Pick<IssuedCertificate, 'name' | 'serial'>;

export const requestLifeMs = 7 * dayMs;

/**
 * Whether the record of a request, a sign-in or a job is still needed. A request that has expired or was withdrawn stays
 * for another lifetime, so that both sides can see what happened, and its key can't be sent again.
 */
export const isStillNeeded = ({ state, ends }: Invitation, now: Date): boolean =>
  Date.parse(ends) + (state === 'waiting' ? requestLifeMs : 0) > now.getTime();

/** The number of code attempts before an invitation is blocked. */
export const maxCodeTries = 10;

/**
 * Returns the digest by which the history refers to an invitation. The id itself would reveal the invitation's link.
 */
export const invitationDigest = (id: string): string => hash('sha256', id).slice(0, 16);

/** Limits retries after a transaction conflict, which is rare. */
const maxTries = 10;

export class PortalRecords {
  readonly #store: EncryptedStore;

  constructor(store: EncryptedStore) {
    this.#store = store;
  }

  invite(id: string, invitation: Invitation): Promise<void> {
    return this.#store.put(invitationKey(id), invitation);
  }

  async find(id: string): Promise<Invitation | undefined> {
    return (await this.#store.get(invitationKey(id), invitationSchema))?.value;
  }

  /**
   * Updates an invitation, and records the certificate that `change` returns, if any, in the same transaction.
   * @param change - Computes the new state. After a conflict, it is called again with the newer state. It can throw to
   *   leave the invitation unchanged.
   */
  async change(
    id: string,
    change: (invitation: Invitation | undefined) => Promise<{ next: Invitation; issued?: IssuedCertificate }>,
  ): Promise<Invitation> {
    const store = this.#store;
    const key = invitationKey(id);
    for (let tries = 0; tries < maxTries; tries += 1) {
      const found = await store.get(key, invitationSchema);
      const { next, issued } = await change(found?.value);
      const against = { target: 'mod', number: found?.modRevision ?? 0 } as const;
      const { succeeded } = await store.client.txn(
        {
          compare: [{ key: Buffer.from(key), result: 'equal', against }],
          success: [store.putting(key, next), ...(issued ? [store.putting(certificateKey(issued), issued)] : [])],
        },
        storeCallOptions,
      );
      if (succeeded) return next;
    }
    throw new WizardError('busy', 'the invitation is being used by others at the same time', { hint: 'try again' });
  }

  /**
   * Approves the public key that an invitation is waiting with, provided that it is still `key`.
   * @throws {@link WizardError} `answer-refused` if the invitation is no longer waiting, or has a different key.
   */
  async approve(id: string, key: string | undefined): Promise<void> {
    await this.change(id, async (known) => {
      if (known?.state === 'waiting' && known.key === key) return { next: { ...known, state: 'approved' } };
      const hint = 'check the pending approvals again';
      throw new WizardError('answer-refused', 'the invitation was changed meanwhile', { hint });
    });
  }

  record(issued: IssuedCertificate): Promise<void> {
    return this.#store.put(certificateKey(issued), issued);
  }

  /** All invitations, the newest first. */
  async invitations(): Promise<readonly InvitationWithId[]> {
    const prefix = invitationKey('');
    const all = await this.#store.list(prefix, invitationSchema);
    return all
      .map(({ key, value }) => ({ ...value, id: key.slice(prefix.length) }))
      .sort((a, b) => b.at.localeCompare(a.at));
  }

  /** The certificates that the portal issued, to all users or to one. */
  async certificates(name?: string): Promise<readonly IssuedCertificate[]> {
    const prefix = name === undefined ? certificatesFolder : certificateKey({ name, serial: '' });
    return (await this.#store.list(prefix, certificateSchema)).map(({ value }) => value);
  }

  /** The last certificate of each user. */
  async latestCertificates(): Promise<readonly IssuedCertificate[]> {
    // Serials increase with time, so the map ends up with the store key of each user's newest certificate.
    const latest = new Map((await this.#certificateKeys()).map((key) => [key.slice(0, key.lastIndexOf('/')), key]));
    return (await this.#store.getAll([...latest.values()], certificateSchema)).map(({ value }) => value);
  }

  /** The serial numbers of all recorded certificates, without reading them. */
  async serials(): Promise<ReadonlySet<string>> {
    return new Set((await this.#certificateKeys()).map((key) => key.slice(key.lastIndexOf('/') + 1)));
  }

  async #certificateKeys(): Promise<readonly string[]> {
    const { kvs } = await this.#store.client.range(
      { ...keysWithPrefix(certificatesFolder), keysOnly: true },
      storeCallOptions,
    );
    return kvs.map(({ key }) => Buffer.from(key).toString());
  }

  async findCertificate(named: Named): Promise<IssuedCertificate | undefined> {
    return (await this.#store.get(certificateKey(named), certificateSchema))?.value;
  }

  /** Deletes the records of expired or revoked certificates. */
  async forget(certificates: readonly Named[]): Promise<void> {
    for (const each of certificates) await this.#store.client.delete(certificateKey(each), storeCallOptions);
  }

  async revocations(): Promise<Revocations> {
    return (await this.#store.get(revocationsKey, revocationsSchema))?.value ?? noRevocations;
  }

  /**
   * Merges revocations into the store's copy. Nothing is written unless that changes it.
   * @returns All revocations.
   */
  async addRevocations(added: Revocations, now: Date): Promise<Revocations> {
    const store = this.#store;
    for (let tries = 0; tries < maxTries; tries += 1) {
      const found = await store.get(revocationsKey, revocationsSchema);
      const known = found?.value ?? noRevocations;
      const merged = mergeRevocations([known, added], now);
      if (isDeepStrictEqual(known, merged)) return merged;
      // A value that can't be decrypted reads as absent but has to be overwritten, so compare with its actual revision.
      const number = found?.modRevision ?? (await store.unreadableRevision(revocationsKey));
      const { succeeded } = await store.client.txn(
        {
          compare: [{ key: Buffer.from(revocationsKey), result: 'equal', against: { target: 'mod', number } }],
          success: [store.putting(revocationsKey, merged)],
        },
        storeCallOptions,
      );
      if (succeeded) return merged;
    }
    throw new WizardError('busy', "others are changing the portal's revocations", { hint: 'try again' });
  }

  async withdraw(id: string): Promise<void> {
    await this.#store.client.delete(invitationKey(id), storeCallOptions);
  }
}
