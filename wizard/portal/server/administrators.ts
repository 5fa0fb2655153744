import { parseCertificate } from '#pki';
import { root } from '../../plan/plan.js';
import type { PortalContext } from '../context.js';
import { storeAccessOf } from '../issuing.js';
import { redeemAdminLink } from '../records/admin-links.js';
import { sealIdOf } from '../records/sealed.js';
import { certificateRefused, Refused } from '../refused.js';
import { type Caller, isSignedBy } from '../renewal.js';
import { Sessions } from '../sessions.js';

export const sessionLifeMs = 3_600_000;
const maxSessions = 100;

/** Who may use the administration pages: a user with the role root, or the holder of a link from DIR. */
export class Administrators {
  readonly #context: PortalContext;
  readonly #sessions = new Sessions<{ readonly by: string; readonly sealId: string }>(sessionLifeMs, maxSessions);

  constructor(context: PortalContext) {
    this.#context = context;
  }

  /** @param caller whose chain TLS has verified @throws WizardError `not-invited` for others */
  async checkCertificate({ name, serial, certificate }: Caller): Promise<void> {
    const { files, register } = this.#context;
    const { records } = await this.#context.connection();
    await register.revocations();
    if (register.isRevoked(serial) || (await records.revoked()).includes(serial))
      throw certificateRefused(`the certificate ${serial} of ${name} was revoked`);
    if (parseCertificate(certificate.raw, 'the client').issuer === files.authority.certificate.commonName) {
      if (!isSignedBy(files, certificate)) throw certificateRefused("an earlier key of the portal's CA signed it");
      await register.validRecord(name, serial);
    }
    if (!(await storeAccessOf(this.#context, name, certificateRefused)).isRoot)
      throw new Refused(
        `${name} does not have the role ${root}`,
        'only users with the role root may see this page',
        'ask the administrator',
      );
  }

  /** @returns the ticket of a new session @throws WizardError `not-invited` */
  async openSession(token: string): Promise<string> {
    const { store } = await this.#context.connection();
    const by = await redeemAdminLink(store, token, this.#context.now());
    if (by === undefined)
      throw new Refused(
        'an invalid link for administrators',
        'this link was used, or has expired',
        'quorate portal admin prints another one',
      );
    this.#context.log('administrator signed in', { by });
    return this.#sessions.add({ by, sealId: store.sealId }, this.#context.now());
  }

  /** Sessions end when the portal gets new keys. @returns the administrator's name */
  ofSession(ticket: string): string | undefined {
    const session = this.#sessions.find(ticket, this.#context.now());
    return session?.sealId === sealIdOf(this.#context.files.seal) ? session.by : undefined;
  }

  closeSession(ticket: string): void {
    this.#sessions.take(ticket, this.#context.now());
  }
}
