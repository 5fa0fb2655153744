import pLimit from 'p-limit';
import { type Certificate, isCreatedByQuorate, isSignedBy, parseCertificate, parseCertificates } from '#pki';
import { adminLinkMinutes, redeemAdminLink } from '../../access/records/admin-links.ts';
import { recordKeyId } from '../../access/records/sealed.ts';
import { rootUserAndRole } from '../../plan/plan.ts';
import { hashTicket } from '../codes.ts';
import type { PortalContext } from '../context.ts';
import { certificateRejectedError, EnrolmentError } from '../errors.ts';
import type { PortalFiles } from '../files.ts';
import { readUserPermissions } from '../issuing.ts';
import { readRevokedSerials } from '../migrations/index.ts';
import { type Caller, isIssuedByPortal } from '../renewal.ts';
import { Sessions } from '../sessions.ts';

export const sessionLifetimeMs = 3_600_000;
const maxSessions = 100;

/**
 * The CAs that may have signed an administrator's certificate: the one above the portal's CA and, during a rotation, a
 * root that Quorate has created. TLS accepts more, namely every CA below the roots that clients trust.
 */
function clusterCasOf({ authority, trust }: PortalFiles): readonly Certificate[] {
  if (authority.issuers.length > 0) return authority.issuers.slice(0, 1);
  const roots = parseCertificates(Buffer.from(trust), 'the trusted CAs');
  return roots.filter((ca) => isSignedBy(authority.certificate, ca) || isCreatedByQuorate(ca));
}

/** Who may use the administration pages: a user with the role root, or the holder of a link from DIR. */
export class AdminAuthenticator {
  readonly #context: PortalContext;
  readonly #sessions = new Sessions<{ readonly by: string; readonly sealId: string }>(sessionLifetimeMs, maxSessions);
  /** The session that each link has opened, by a digest of the link's token and the secret of the tab that sent it. */
  readonly #opened = new Sessions<string>(adminLinkMinutes * 60_000, maxSessions);
  readonly #opening = pLimit(1);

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
    const { store } = await this.#context.connection();
    await register.revocations();
    if (register.isRevoked(serial) || (await readRevokedSerials(store)).includes(serial))
      throw certificateRejectedError(`the certificate ${serial} of ${name} was revoked`);
    const client = parseCertificate(certificate.raw, 'the client');
    if (client.issuer === files.authority.certificate.commonName) {
      if (!isIssuedByPortal(files, certificate))
        throw certificateRejectedError("an earlier key of the portal's CA signed it");
      await register.validRecord(name, serial);
    } else if (!clusterCasOf(files).some((ca) => isSignedBy(client, ca))) {
      throw certificateRejectedError(`the certificate of ${name} is not from ${files.authority.certificate.issuer}`);
    }
    if (!(await readUserPermissions(this.#context, name, certificateRejectedError)).isRoot)
      throw new EnrolmentError(
        `${name} does not have the role ${rootUserAndRole}`,
        'only users with the role root may see this page',
        'ask the administrator',
      );
  }

  /**
   * Exchanges the token of a link for a session. A link opens only one session, but the tab that used it gets that
   * session again, since the response may have been lost.
   * @param tab - A secret that the browser's tab has chosen.
   * @param current - The ticket that the browser has sent. It is returned if it is valid and the link is not.
   * @returns the session's ticket
   * @throws {@link WizardError} `not-invited`
   */
  openSession(token: string, tab: string | undefined, current: string): Promise<string> {
    return this.#opening(async () => {
      const { store } = await this.#context.connection();
      const now = this.#context.now();
      const attempt = hashTicket(JSON.stringify([token, tab]));
      const by = await redeemAdminLink(store, token, now);
      if (by === undefined) {
        const known = [this.#opened.find(attempt, now) ?? '', current].find(
          (each) => this.ofSession(each) !== undefined,
        );
        if (known !== undefined) return known;
        throw new EnrolmentError(
          'an invalid link for administrators',
          'this link was used, or has expired',
          'run quorate portal admin for another one',
        );
      }
      this.#context.log('administrator signed in', { by });
      const ticket = this.#sessions.add({ by, sealId: store.sealId }, now);
      if (tab !== undefined) this.#opened.add(ticket, now, attempt);
      return ticket;
    });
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
