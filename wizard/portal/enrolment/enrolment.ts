import { createHmac, createPublicKey, type KeyObject } from 'node:crypto';
import { keyMatchesCertificate, PkiError, parseCertificate, shortFingerprint } from '#pki';
import { invitationSuffix } from '../../access/records/decisions.ts';
import { deviceIdOf } from '../../access/records/devices.ts';
import type { Invitation, IssuedCertificate } from '../../access/records/invitations.ts';
import { storeCallOptions } from '../../access/records/sealed.ts';
import { formatExactEndDate } from '../../plan/until.ts';
import { formatTimestamp } from '../../util/format.ts';
import { newTicket } from '../codes.ts';
import type { PortalContext } from '../context.ts';
import { portalKeyTypeFor } from '../device-keys.ts';
import { EnrolmentError, endedError, wrongProofError } from '../errors.ts';
import {
  issueUserCertificate,
  readUserPermissions,
  refuseRevokedKey,
  requireAuth,
  type UserPermissions,
} from '../issuing.ts';
import { describeAccess, renderKitFiles } from '../kit.ts';
import { describeLastRequest } from '../request-state.ts';
import { InvitationMethod, type InvitationProof, requireInvitation, wayOf } from './invitation.ts';
import type { Admission } from './method.ts';
import { retractRequest } from './retraction.ts';
import { SerialQueue } from './serial-queue.ts';
import { withOnlyTicket, withTicket } from './tickets.ts';

/** The access that an invitation offers, as shown to its holder. */
export interface EnrolmentOffer {
  readonly ticket: string;
  readonly name: string;
  readonly cluster: string;
  /** The administrator who has invited the user. */
  readonly by?: string | undefined;
  readonly access: readonly string[];
  /** The state of the user's last request for another role. */
  readonly lastRequest?: string | undefined;
  readonly days: number;
  /** Whether an administrator has to approve the key. */
  readonly approve: boolean;
  /** Whether a certificate was already issued. Only the same key can fetch it again. */
  readonly used?: boolean;
  /**
   * False if the provider gave no refresh token, so that the user has to sign in again when the certificate expires.
   */
  readonly renewable?: boolean;
  /** The portal's time. With a wrong clock, the user's machine would treat certificates as expired or not yet valid. */
  readonly at: string;
}

/** A client kit without its private key. `files` has each file's content by its name. */
export interface JoinedKit {
  readonly name: string;
  readonly files: Readonly<Record<string, string>>;
  /** The setup scripts and load.sh. A download lists them last, so that a partly unpacked kit can't be installed. */
  readonly setupFiles: Readonly<Record<string, string>>;
  /** A command that works with this access. */
  readonly example: string;
  readonly powerShellExample: string;
  /** The permissions and their end dates. */
  readonly access: readonly string[];
  /** If the kit can't be renewed: when its user has to sign in again. */
  readonly signInBy?: string | undefined;
  /** The AES key, in base64, with which a browser encrypts the private key that it keeps for another download. */
  readonly storageSecret: string;
}

/** The kit, or the fingerprint of the key that waits for an administrator. */
export type JoinResult = JoinedKit | { readonly waiting: string };

/** The details that an enrolling device sends. */
export interface NewDevice {
  /** The public key, in PEM. */
  readonly key: string;
  readonly device?: string | undefined;
}

export function readPublicKey(pem: string): KeyObject {
  try {
    return createPublicKey(pem);
  } catch (cause) {
    const hint = 'send the public key in PEM: openssl pkey -in KEY -pubout';
    throw new PkiError('key-unreadable', 'the public key is not readable', { hint, cause });
  }
}

export const publicKeyPem = (key: KeyObject): string => key.export({ type: 'spki', format: 'pem' }).toString();

/** Reduces text to one line without invisible characters. */
export const sanitizeText = (text: string, maxLength: number): string =>
  [...text.replace(/[\p{C}\p{Z}]+/gu, ' ').trim()].slice(0, maxLength).join('');

export const deviceNameOf = ({ device = '' }: NewDevice): string | undefined => sanitizeText(device, 64) || undefined;

const alreadyUsed = ({ method }: Invitation): EnrolmentError =>
  method === 'token'
    ? new EnrolmentError(
        'another key was used before',
        'this token was used already',
        'each token gets one certificate; reuse that kit, or request another token',
      )
    : endedError(wayOf({ method }), 'used', 'another key was used before');

/** Whether the invitation is tied to its present key, so that no other key can replace it. */
const isBoundToKey = ({ state, request }: Invitation): boolean => state === 'joined' || request !== undefined;

/** @param decided - The same invitation with the history's decisions applied. They count only for an access request. */
const isApproved = (stored: Invitation, decided: Admission): boolean =>
  stored.state === 'approved' || (stored.request !== undefined && decided.state === 'approved');

interface SentKey {
  readonly key: KeyObject;
  readonly deviceName: string | undefined;
  readonly ticket: string | undefined;
}

/** What becomes of an invitation when a device sends its key. */
interface Transition {
  readonly next: Invitation;
  readonly issued?: IssuedCertificate;
  /** Logged once `next` is stored. */
  readonly event?: 'waiting for approval' | 'issued' | undefined;
}

/**
 * Checks that the user still has access, which may have ended since the invitation was created.
 * @throws {@link WizardError} `not-invited`
 */
async function requireAccess(context: PortalContext, admission: Admission): Promise<UserPermissions> {
  const { name } = admission;
  const way = wayOf(admission);
  const permissions = await readUserPermissions(context, name, (reason) => endedError(way, 'removed', reason));
  const { endedAt } = permissions;
  if (endedAt === undefined) return permissions;
  throw endedError(way, 'roleless', `${name} has no role`, `your access lasted until ${formatExactEndDate(endedAt)}`);
}

/** Issues the first certificate of a device, for an admission of any method. */
export class Enrolment {
  readonly #context: PortalContext;
  readonly #invitations: InvitationMethod;
  readonly turns = new SerialQueue();

  constructor(context: PortalContext) {
    this.#context = context;
    this.#invitations = new InvitationMethod(context, this.turns);
  }

  /**
   * Checks the code of an invitation.
   * @throws {@link WizardError} `not-invited`, `busy`
   */
  async enter(id: string, code: string): Promise<EnrolmentOffer> {
    const context = this.#context;
    const ticket = newTicket();
    const { store, records } = await context.connection();
    const admission = await this.#invitations.authorize({ id, code });
    const { name, by, method, approve, state, renewable = true } = admission;
    const permissions = await this.turns.take(async () => {
      await records.change(id, async (known) => ({
        next: { ...withTicket(requireInvitation(known), ticket), tries: 0 },
      }));
      return requireAccess(context, admission);
    });
    const { cluster, days } = context.files.settings;
    const { enabled } = await store.client.auth.status(storeCallOptions);
    const access = enabled
      ? describeAccess(permissions)
      : ['read and write all keys, because the cluster has auth disabled'];
    return {
      ticket,
      name,
      cluster,
      by: method === undefined ? by : undefined,
      access,
      lastRequest: await describeLastRequest(context, name),
      days,
      approve,
      used: state === 'joined',
      renewable,
      at: context.now().toISOString(),
    };
  }

  /**
   * Returns the name of the user who got this ticket by signing in.
   * @throws {@link WizardError} `not-invited`
   */
  async signedInUser(id: string, ticket: string): Promise<string> {
    const { name, method } = await this.#invitations.authorize({ id, ticket });
    if (method !== 'sign-in') throw wrongProofError(`${name} has not signed in`);
    return name;
  }

  /**
   * Withdraws a newcomer's request for the holder of its ticket. It can be repeated.
   * @throws {@link WizardError} `not-invited`, `busy`
   */
  retract(id: string, ticket: string): Promise<void> {
    return this.turns.take(async () => {
      try {
        await retractRequest(this.#context, await this.#invitations.authorize({ id, ticket }));
      } catch (error) {
        if (!(error instanceof EnrolmentError) || error.details.ending !== 'retracted') throw error;
      }
    });
  }

  /** Like `certify`, for the holder of a link. */
  async join(id: string, proof: InvitationProof, device: NewDevice): Promise<JoinResult> {
    readPublicKey(device.key);
    return this.certify(await this.#invitations.authorize({ ...proof, id }), device, proof.ticket);
  }

  /**
   * Issues a certificate for a public key, once. The same key gets the same certificate again, so that a lost response
   * does no harm.
   * @param ticket - The ticket that the device has sent, if any.
   * @throws {@link WizardError} `not-invited`, `busy`
   * @throws {@link PkiError} `request-refused` for a key that is too weak
   */
  async certify(admission: Admission, device: NewDevice, ticket?: string): Promise<JoinResult> {
    const context = this.#context;
    const key = readPublicKey(device.key);
    context.files.authority.checkKey(key);
    // Refuse a revoked key now, so that it never waits for approval.
    await refuseRevokedKey(context, admission.name, key).catch((error: unknown) => {
      const isOwnKit =
        admission.state === 'joined' && admission.key === publicKeyPem(key) && admission.method !== 'token';
      if (!isOwnKit || !(error instanceof EnrolmentError)) throw error;
      throw endedError(wayOf(admission), 'revoked', String(error.details.reason));
    });
    const { name, certificate, minutes, deviceName, by, renewable } = await this.turns.take(() =>
      this.#advance(admission, { key, deviceName: deviceNameOf(device), ticket }),
    );
    if (certificate === undefined) return { waiting: shortFingerprint(key) };
    // Also records the certificate in the journal.
    const { ends } = await context.register.validRecord(name, parseCertificate(certificate, 'an invitation').serial);
    if (minutes === undefined) {
      const id = deviceIdOf(key);
      const event = {
        id: id + invitationSuffix(admission),
        kind: 'device-added',
        user: name,
        by,
        device: id,
        deviceName,
      } as const;
      await context.history.record([event], new Date(Math.max(context.now().getTime(), Date.parse(admission.at))));
    }
    const { files } = context;
    const access = await requireAccess(context, admission);
    const signInBy = renewable === false ? `${formatTimestamp(ends)} UTC` : undefined;
    const holder = { name, ...access, renews: minutes === undefined, signInBy, portalKeyType: portalKeyTypeFor(key) };
    const { texts, ...setup } = renderKitFiles(files, holder);
    return {
      name,
      files: { [`${name}.crt`]: certificate, 'ca.crt': files.trust, ...texts },
      ...setup,
      access: describeAccess(access),
      signInBy,
      storageSecret: createHmac('sha256', files.seal)
        .update(`browser ${admission.id} ${deviceIdOf(key)}`)
        .digest('base64'),
    };
  }

  /** Advances the admission for this key: to waiting for approval, or to an issued certificate. */
  async #advance(admission: Admission, sent: SentKey): Promise<Invitation> {
    const { key } = sent;
    const context = this.#context;
    const { id, ...decided } = admission;
    const { records } = await context.connection();
    // A waiting page polls every few seconds, which must not write each time.
    if (decided.state === 'waiting' && decided.key === publicKeyPem(key) && decided.tries === 0) return decided;
    let event: Transition['event'];
    const invitation = await records.change(id, async (stored) => {
      const transition = await this.#transition(admission, requireInvitation(stored), sent);
      event = transition.event;
      return transition;
    });
    if (event !== undefined) context.log(event, { name: admission.name, key: shortFingerprint(key) });
    return invitation;
  }

  /** @param known - the invitation as the store has it now */
  async #transition(
    admission: Admission,
    known: Invitation,
    { key, deviceName, ticket }: SentKey,
  ): Promise<Transition> {
    const pem = publicKeyPem(key);
    const isSameKey = known.key === undefined || known.key === pem;
    const current = isSameKey ? known : withOnlyTicket(known, ticket);
    const next = { ...current, key: pem, tries: 0, deviceName: deviceName ?? known.deviceName };
    if (!isSameKey && isBoundToKey(known)) throw alreadyUsed(known);
    if (known.state === 'joined') return { next };
    if (this.#wasUsedForOtherKey(admission.id, key)) throw alreadyUsed(known);

    // A user who has lost the waiting key may send another one, which needs its own approval.
    const isKeyApproved = isSameKey && isApproved(known, admission);
    if (known.approve && !isKeyApproved) {
      const wasWaiting = isSameKey && known.state === 'waiting';
      return { next: { ...next, state: 'waiting' }, event: wasWaiting ? undefined : 'waiting for approval' };
    }

    await requireAccess(this.#context, admission);
    await requireAuth(this.#context, admission.name);
    const issued = await this.#issue(admission.id, next, key);
    const certificate = issued.certificate + this.#context.files.authority.chainPem;
    return { next: { ...next, state: 'joined', certificate }, issued, event: 'issued' };
  }

  /**
   * Whether the invitation has certified another key. This asks the registry of certificates, because a restore reopens
   * an invitation that was used after the snapshot.
   */
  #wasUsedForOtherKey(id: string, key: KeyObject): boolean {
    return this.#context.register.issued.some(
      ({ invitation, certificate }) => invitation === id && !keyMatchesCertificate(key, { pem: certificate }),
    );
  }

  async #issue(invitation: string, origin: Invitation, key: KeyObject): Promise<IssuedCertificate> {
    const { authority, trusts } = this.#context.files;
    const issued = await issueUserCertificate(this.#context, { ...origin, portalKeyType: portalKeyTypeFor(key) }, key);
    return { ...issued, invitation, chainedTo: authority.certificate.issuer, trusts: [...trusts], signsRequests: true };
  }
}
