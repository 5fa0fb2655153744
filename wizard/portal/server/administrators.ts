import { isSignedBy, parseCertificate } from '#pki';
import { redeemAdminLink } from '../../access/records/admin-links.js';
import { recordKeyId } from '../../access/records/sealed.js';
import { rootUserAndRole } from '../../plan/plan.js';
import type { PortalContext } from '../context.js';
import { certificateRejectedError, EnrolmentError } from '../errors.js';
import { readUserPermissions } from '../issuing.js';
import { type Caller, isIssuedByPortal } from '../renewal.js';
import { Sessions } from '../sessions.js';

export const sessionLifetimeMs = 3_600_000;
const maxSessions = 100;

/** Who may use the administration pages: a user with the role root, or the holder of a link from DIR. */
export class AdminAuthenticator {
  readonly #context: PortalContext;
  readonly #sessions = new Sessions<{ readonly by: string; readonly sealId: string }>(sessionLifetimeMs, maxSessions);

  constructor(context: PortalContext) {
    this.#context = context;
  }

  /**
   * Checks that a client certificate belongs to an administrator.
   * @param caller - A client whose chain TLS has verified.
   * @throws {@link WizardError} `not-invited` if it does not.
   */
  async checkCertificate({ name, serial, certificate }: Caller): Promise<void> {
    const { files, register } = this.#context;
    const { records } = await this.#context.connection();
    await register.revocations();
    if (register.isRevoked(serial) || (await records.revoked()).includes(serial))
      throw certificateRejectedError(`the certificate ${serial} of ${name} was revoked`);
    const client = parseCertificate(certificate.raw, 'the client');
    const [clusterCa] = files.authority.issuers;
    if (client.issuer === files.authority.certificate.commonName) {
      if (!isIssuedByPortal(files, certificate))
        throw certificateRejectedError("an earlier key of the portal's CA signed it");
      await register.validRecord(name, serial);
    } else if (clusterCa !== undefined && !isSignedBy(client, clusterCa)) {
      // TLS accepts every CA below the root, including one that a rotation has replaced.
      throw certificateRejectedError(`the certificate of ${name} is not from ${clusterCa.commonName}`);
    }
    if (!(await readUserPermissions(this.#context, name, certificateRejectedError)).isRoot)
      throw new EnrolmentError(
        `${name} does not have the role ${rootUserAndRole}`,
        'only users with the role root may see this page',
        'ask the administrator',
      );
  }

  /**
   * @returns the ticket of a new session
   * @throws {@link WizardError} `not-invited`
   */
  async openSession(token: string): Promise<string> {
    const { store } = await this.#context.connection();
    const by = await redeemAdminLink(store, token, this.#context.now());
    if (by === undefined)
      throw new EnrolmentError(
        'an invalid link for administrators',
        'this link was used, or has expired',
        'quorate portal admin prints another one',
      );
    this.#context.log('administrator signed in', { by });
    return this.#sessions.add({ by, sealId: store.sealId }, this.#context.now());
  }

  /**
   * Returns the name of a session's administrator, or undefined if the session has ended. All sessions end when the
   * portal gets new keys.
   * @returns the administrator's name
   */
  ofSession(ticket: string): string | undefined {
    const session = this.#sessions.find(ticket, this.#context.now());
    return session?.sealId === recordKeyId(this.#context.files.seal) ? session.by : undefined;
  }

  closeSession(ticket: string): void {
    this.#sessions.take(ticket, this.#context.now());
  }
}
