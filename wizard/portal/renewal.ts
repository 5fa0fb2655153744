import { createHmac, randomBytes, timingSafeEqual, X509Certificate } from 'node:crypto';
import { dayMs, parseCertificate } from '#pki';
import { certificateDeviceId, deviceIdOf } from '../access/records/devices.js';
import type { IssuedCertificate } from '../access/records/invitations.js';
import { isFromAccessRequest } from '../access/records/people.js';
import { recordKeyId } from '../access/records/sealed.js';
import { WizardError } from '../errors/errors.js';
import { portalLink } from '../operations/portal/contact.js';
import type { PortalContext } from './context.js';
import { signedOutError } from './enrolment/sign-in/account.js';
import type { SignInMethod } from './enrolment/sign-in/sign-in.js';
import type { PortalFiles } from './files.js';
import { describeLostAccess, issueUserCertificate, readUserPermissions } from './issuing.js';
import { describeAccess } from './kit.js';
import { certificateRejectedError } from './refused.js';
import { describeLastRequest } from './request-state.js';
import { type KitUpdate, renewalRequestText, signResponse, verifyTextSignature } from './signed-renewal.js';

/** The maximum number of certificates issued for one key in a day. */
const maxRenewalsPerDay = 10;
const nonceLifeMs = 120_000;
const maxUsedNonces = 100_000;

/** The holder of a client certificate, who has proven possession of its key. */
export interface Caller {
  readonly name: string;
  readonly serial: string;
  readonly certificate: X509Certificate;
}

/** @throws PkiError if it is not a certificate */
export function callerFromCertificate(certificate: string | Buffer): Caller {
  const { commonName: name, serial, pem } = parseCertificate(certificate, 'the client');
  return { name, serial, certificate: new X509Certificate(pem) };
}

/**
 * Whether the present key of the portal's CA has signed a certificate. The chain above is ignored, so that a user who missed a
 * rotation of the cluster's CA can still renew.
 */
export const isIssuedByPortal = ({ authority }: PortalFiles, certificate: X509Certificate): boolean =>
  certificate.verify(new X509Certificate(authority.certificate.pem).publicKey);

export interface SignedRequest {
  readonly certificate: string;
  readonly nonce: string;
  readonly challenge: string;
  readonly signature: string;
}

/** What the kit replaces: only its certificate, all files, or all files after a signed request. */
type RenewalKind = 'certificate' | 'kit' | 'signed';

/** Renews the certificates that the portal has issued. */
export class RenewalService {
  readonly #context: PortalContext;
  readonly #signIn: () => SignInMethod | undefined;
  /** Nonces issued before startup are rejected, because they may have been used. */
  readonly #startedAt: number;
  /** With the time at which each expires, the oldest first. */
  readonly #usedNonces = new Map<string, number>();

  constructor(context: PortalContext, signIn: () => SignInMethod | undefined) {
    this.#context = context;
    this.#signIn = signIn;
    this.#startedAt = context.now().getTime();
  }

  /** A nonce contains its timestamp and a MAC, so issuing one needs no server state. */
  newNonce(): string {
    return this.#withMac(`${this.#context.now().getTime()}.${randomBytes(12).toString('hex')}`);
  }

  /** @returns the signed response @throws like `renew` */
  async renewSigned({ certificate, nonce, challenge, signature }: SignedRequest): Promise<string> {
    const caller = this.#signer({ certificate, nonce, signature }, renewalRequestText(nonce, challenge));
    return signResponse(await this.renew(caller, 'signed'), challenge, this.#context.files.signingKey);
  }

  /** The valid certificate of a user who has signed a text with their kit. @throws like `renew` */
  async authenticate(request: Omit<SignedRequest, 'challenge'>, text: string): Promise<IssuedCertificate> {
    const { name, serial, certificate } = this.#signer(request, text);
    const issued = await this.#context.register.validRecord(name, serial);
    if (issued.ephemeral === true || new Date(certificate.validTo) < this.#context.now())
      throw certificateRejectedError(`the certificate of ${name} has expired, or is that of a job`);
    await this.#askProvider(name);
    return issued;
  }

  #signer({ certificate, nonce, signature }: Omit<SignedRequest, 'challenge'>, text: string): Caller {
    const caller = callerFromCertificate(certificate);
    if (!isIssuedByPortal(this.#context.files, caller.certificate))
      throw certificateRejectedError(`the certificate of ${caller.name} is from another CA`);
    if (!verifyTextSignature(caller.certificate.publicKey, text, signature))
      throw certificateRejectedError(`a request for ${caller.name} is not signed with the certificate's key`);
    this.#useNonce(nonce, caller.name);
    return caller;
  }

  /**
   * Issues a new certificate for the key of one that the portal issued before.
   * @throws WizardError `not-invited` if the user, the device or the certificate was removed, `signed-out`
   */
  async renew({ name, serial, certificate }: Caller, kind: RenewalKind): Promise<KitUpdate> {
    const context = this.#context;
    const { files, register } = context;
    if (!isIssuedByPortal(files, certificate))
      throw certificateRejectedError(`the certificate of ${name} is from another CA`);
    const [key, ends] = [certificate.publicKey, new Date(certificate.validTo)];
    const last = await register.renewableRecord(name, serial, deviceIdOf(key), ends < context.now() ? ends : undefined);
    if (last.ephemeral === true) throw certificateRejectedError(`the certificate of the job ${name} can't be renewed`);
    await this.#askProvider(name);
    const permissions = await readUserPermissions(
      context,
      name,
      last.account === undefined ? certificateRejectedError : signedOutError,
    );
    const request = await describeLastRequest(context, name);
    if (permissions.roles.length === 0)
      throw new WizardError(
        'answer-refused',
        `${describeLostAccess(permissions)}, so your certificate is not renewed`,
        {
          reason: `${name} has no role`,
          hint: `ask the administrator for a role${request === undefined ? '' : `; ${request}`}`,
        },
      );
    const recent = await this.#recentOf(last);
    const issued = recent ?? (await issueUserCertificate(context, last, key));
    const { issuer: chainedTo } = files.authority.certificate;
    const trusts = kind === 'certificate' ? last.trusts : [...files.trusts];
    await register.record({ ...issued, chainedTo, trusts, signsRequests: kind === 'signed' });
    // A removal since the first check may have missed the new certificate, which must then not leave the portal.
    await register.validRecord(name, last.serial);
    if (recent === undefined)
      context.log('renewed', { name, device: issued.device, serial: issued.serial, ends: issued.ends });
    const endpoints = files.settings.endpoints.join(',');
    return {
      certificate: issued.certificate + files.authority.chainPem,
      ca: files.trust,
      endpoints,
      portal: portalLink(files.contact, '/'),
      access: describeAccess(permissions)
        .concat(request ?? [])
        .join('\n'),
    };
  }

  async #askProvider(name: string): Promise<void> {
    const { accounts, access } = this.#context;
    const person = await accounts.find(name);
    if (person === undefined) {
      // Deleting the user's record from the store must not bypass the provider checks.
      if ((await access.claimTo(name))?.owner === 'sign-in')
        throw signedOutError(`the store has no record of ${name}'s sign-in`);
      return;
    }
    if (isFromAccessRequest(person)) return;
    const signIn = this.#signIn();
    if (signIn === undefined) throw signedOutError('the plan has no signIn any more');
    await signIn.refresh(name);
  }

  /** The latest certificate of a device that has renewed often today, which is returned instead of another one. */
  async #recentOf(last: IssuedCertificate): Promise<IssuedCertificate | undefined> {
    const { files, register } = this.#context;
    const since = new Date(this.#context.now().getTime() - dayMs).toISOString();
    const today = (await register.validOf(last.name)).filter(
      (each) =>
        each.at > since &&
        each.sealId === recordKeyId(files.seal) &&
        certificateDeviceId(each) === certificateDeviceId(last),
    );
    return today.length < maxRenewalsPerDay ? undefined : today.reduce((a, b) => (b.at > a.at ? b : a));
  }

  #withMac(text: string): string {
    return `${text}.${createHmac('sha256', this.#context.files.seal).update(`nonce ${text}`).digest('hex')}`;
  }

  /** @throws WizardError `not-invited`, `busy` */
  #useNonce(nonce: string, name: string): void {
    const now = this.#context.now().getTime();
    for (const [used, ends] of this.#usedNonces) {
      if (ends >= now) break;
      this.#usedNonces.delete(used);
    }
    const [given, expected] = [Buffer.from(nonce), Buffer.from(this.#withMac(nonce.slice(0, nonce.lastIndexOf('.'))))];
    const issuedAt = Number.parseInt(nonce, 10);
    const isFresh = issuedAt >= this.#startedAt && Math.abs(now - issuedAt) <= nonceLifeMs;
    if (
      given.length !== expected.length ||
      !timingSafeEqual(given, expected) ||
      !isFresh ||
      this.#usedNonces.has(nonce)
    ) {
      const reason = `a renewal for ${name} was replayed, or its nonce has expired`;
      throw new WizardError('not-invited', 'this renewal request was used before, or is too old', {
        reason,
        hint: 'renew again',
      });
    }
    if (this.#usedNonces.size >= maxUsedNonces)
      throw new WizardError('busy', 'the portal is busy', { hint: 'try again in a minute' });
    this.#usedNonces.set(nonce, now + 2 * nonceLifeMs);
  }
}
