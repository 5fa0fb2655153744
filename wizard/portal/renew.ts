import { join } from 'node:path';
import {
  parseCertificate,
  publicMode,
  readCertificate,
  readText,
  readTextIfPresent,
  renewalTime,
  replaceFile,
} from '#pki';
import { WizardError } from '../errors.js';
import { findKit } from '../users/kit-folder.js';
import { linkTo, type Target, targetOf } from './contact.js';
import { answerOf, call } from './join.js';

/** Where the kit in a folder is renewed; undefined if it is not from a portal. */
export async function portalOf(folder: string): Promise<Target | undefined> {
  return targetOf((await readTextIfPresent(join(folder, 'portal.url'))) ?? '');
}

/** When the certificate in a kit should be renewed, and when it ends. */
export async function datesOf(folder: string): Promise<{ readonly due: Date; readonly ends: Date }> {
  const certificate = await readCertificate((await findKit(folder)).certificate);
  return { due: renewalTime(certificate), ends: certificate.notAfter };
}

/**
 * Gets a new certificate for the key in a kit, with which the request is signed. @returns when it ends
 * @throws WizardError `not-invited` if the user was removed or the certificate has ended, `not-running`
 */
export async function renewKit(folder: string, target: Target): Promise<Date> {
  const kit = await findKit(folder);
  const [cert, key] = await Promise.all([readText(kit.certificate), readText(kit.key)]);
  const { status, body } = await call(target, { path: '/renew', cert, key });
  if (status !== 200) throw notRenewed(target, status, answerOf(target, { status, body }).error ?? '');
  const renewed = parseCertificate(body, `the answer of ${target.url}`);
  await replaceFile(kit.certificate, body, publicMode);
  return renewed.notAfter;
}

/** @param said by the portal */
function notRenewed(target: Target, status: number, said: string): WizardError {
  if (status === 401) {
    const hint = `quorate join '${linkTo(target, '/')}' --out NEW-FOLDER, or sign in at ${target.url}`;
    return new WizardError('signed-out', said, { hint });
  }
  if (status !== 403) return new WizardError('not-running', `the portal did not renew it: ${said}`, {});
  const what = 'the portal does not renew this certificate: it has ended, or its user was removed';
  const hint = 'ask the administrator for a new invitation: quorate invite NAME';
  return new WizardError('not-invited', what, { hint });
}
