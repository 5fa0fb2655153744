import {
  certificateDeviceId,
  certificateKeyId,
  latestCertificateByDevice,
  obsoleteRecords,
  renewableUntil,
} from '../access/records/devices.ts';
import type { IssuedCertificate, PortalRecords } from '../access/records/invitations.ts';
import type { Journal } from '../access/records/journal.ts';
import { mergeRevocations, noRevocations, predatesRemoval, type Revocations } from '../access/records/revocations.ts';
import type { PortalSettings } from '../plan/plan.ts';
import { certificateRejectedError, endedError } from './errors.ts';

interface RegisterOptions {
  /** Undefined if the portal has no writable folder. */
  readonly journal: Journal | undefined;
  readonly records: () => Promise<PortalRecords>;
  /** Whether the members' revocation list has a serial number. */
  readonly isListed: (serial: string) => boolean;
  /** The id of the current record encryption key. */
  readonly sealId: () => string;
  readonly settings: () => PortalSettings;
  readonly now: () => Date;
}

/** What the portal has issued and what is revoked, according to its journal and the store together. */
export class CertificateRegistry {
  readonly #options: RegisterOptions;
  readonly #issued = new Map<string, IssuedCertificate>();
  #revocations = noRevocations;

  constructor(options: RegisterOptions) {
    this.#options = options;
  }

  /** @throws {@link WizardError} `files-refused` if the journal is damaged */
  async load(): Promise<void> {
    for (const each of (await this.#options.journal?.certificates()) ?? []) this.#issued.set(each.serial, each);
    await this.revoke(noRevocations);
  }

  get isDurable(): boolean {
    return this.#options.journal !== undefined;
  }

  /** The certificates in the journal. */
  get issued(): readonly IssuedCertificate[] {
    return [...this.#issued.values()];
  }

  /**
   * Adds revocations to the journal.
   * @returns all that are known without the store
   */
  async revoke(added: Revocations): Promise<Revocations> {
    const { journal, now } = this.#options;
    const written = (await journal?.revoke(added, now())) ?? added;
    this.#revocations = mergeRevocations([this.#revocations, written], now());
    return this.#revocations;
  }

  /** Reads the store's revocations, adds them to the journal, and returns all that are known. */
  async revocations(): Promise<Revocations> {
    return this.revoke(await (await this.#options.records()).revocations());
  }

  /** Uses the revocations that were last read. */
  isRevoked(serial: string): boolean {
    return this.#options.isListed(serial) || this.#revocations.certificates.some((each) => each.serial === serial);
  }

  /** Uses the revocations that were last read. */
  isRevokedDevice(id: string): boolean {
    return this.#revocations.devices.includes(id);
  }

  /** Whether the key with this `deviceIdOf` belongs to a revoked device. Uses the revocations that were last read. */
  isRevokedKey(id: string): boolean {
    const devices = [id, ...this.issued.filter(({ keyId }) => keyId === id).map(certificateDeviceId)];
    return devices.some((device) => this.isRevokedDevice(device));
  }

  /** Whether the certificate grants access, or can be renewed. Uses the revocations that were last read. */
  isValid(issued: IssuedCertificate): boolean {
    const isRevoked = this.isRevoked(issued.serial) || this.isRevokedDevice(certificateDeviceId(issued));
    return !this.#hasLapsed(issued) && !isRevoked && !predatesRemoval(issued, this.#revocations);
  }

  /**
   * The record of a certificate that gives access, or can be renewed.
   * @throws {@link WizardError} `not-invited`
   */
  async validRecord(name: string, serial: string): Promise<IssuedCertificate> {
    await this.revocations();
    const journaled = this.#issued.get(serial);
    const issued = journaled ?? (await (await this.#options.records()).findCertificate({ name, serial }));
    if (issued?.name !== name)
      throw certificateRejectedError(`the certificate ${serial} of ${name} was revoked or is unknown`);
    if (journaled === undefined) await this.#keep({ ...issued, sealId: issued.sealId ?? this.#options.sealId() });
    if (this.#hasLapsed(issued)) throw certificateRejectedError(`the certificate ${serial} of ${name} has expired`);
    if (this.isValid(issued)) return issued;
    const ending = predatesRemoval(issued, this.#revocations) ? 'removed' : 'revoked';
    const way = issued.account === undefined ? 'invitation' : 'sign-in';
    throw endedError(way, ending, `the certificate ${serial} of ${name} was revoked`);
  }

  /**
   * Returns the record from which a certificate is renewed. If the response to a later renewal was lost, an expired
   * certificate's record may be gone. The last record for the same key is then used.
   * @throws {@link WizardError} `not-invited`
   */
  async renewableRecord(
    name: string,
    serial: string,
    keyId: string,
    expired: Date | undefined,
  ): Promise<IssuedCertificate> {
    const { settings, now } = this.#options;
    const isInGrace =
      expired !== undefined && renewableUntil({ ends: expired.toISOString() }, settings()) >= now().getTime();
    const others = isInGrace && !this.#issued.has(serial) ? await this.validOf(name) : [];
    const [last] = latestCertificateByDevice(others.filter((each) => certificateKeyId(each) === keyId)).values();
    return this.validRecord(name, last?.serial ?? serial);
  }

  /** The certificates of a user that give access, or can be renewed. */
  async validOf(name: string): Promise<readonly IssuedCertificate[]> {
    await this.revocations();
    const stored = await (await this.#options.records()).certificates(name);
    const all = [...stored, ...this.issued.filter((each) => each.name === name)];
    return [...new Map(all.map((each) => [each.serial, each])).values()].filter((each) => this.isValid(each));
  }

  async record(issued: IssuedCertificate): Promise<void> {
    await this.#keep(issued);
    await (await this.#options.records()).record(issued);
  }

  /**
   * Rewrites the records that a restore has removed from the store, so that DIR sees them even if it can't reach the
   * portal. Deletes obsolete records.
   */
  async maintain(): Promise<void> {
    const { journal, settings, now } = this.#options;
    const records = await this.#options.records();
    await this.revoke(await records.addRevocations(this.#revocations, now()));
    const stored = await records.serials();
    const obsolete = obsoleteRecords(this.issued, settings(), now());
    await records.forget(obsolete.filter(({ serial }) => stored.has(serial)));
    for (const { serial } of obsolete) {
      await journal?.forget(serial);
      this.#issued.delete(serial);
    }
    for (const each of this.issued) if (!stored.has(each.serial) && this.isValid(each)) await records.record(each);
  }

  async #keep(issued: IssuedCertificate): Promise<void> {
    await this.#options.journal?.record(issued);
    this.#issued.set(issued.serial, issued);
  }

  #hasLapsed(issued: IssuedCertificate): boolean {
    const { settings, now } = this.#options;
    return renewableUntil(issued, issued.ephemeral === true ? {} : settings()) < now().getTime();
  }
}
