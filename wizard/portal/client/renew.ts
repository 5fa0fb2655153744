import { join } from 'node:path';
import * as z from 'zod';
import {
  parseCertificate,
  privateMode,
  publicMode,
  readCertificate,
  readText,
  readTextIfPresent,
  renewalTime,
  replaceFile,
} from '#pki';
import { WizardError } from '../../errors.js';
import { parseJson } from '../../input.js';
import { findKit, type KitFolder } from '../../operations/users/kit-folder.js';
import { linkTo, type Target, targetOf } from '../contact.js';
import { renewScript } from '../script.js';
import { answerOf, call } from './join.js';

/** The endpoints are written into files that a shell runs. */
const kitShape = z.object({
  certificate: z.string(),
  ca: z.string(),
  endpoints: z.array(z.string().regex(/^https:\/\/[\w.:[\]-]+$/)).min(1),
});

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
 * Gets a new certificate for the key in a kit, and the current CA bundle and endpoints. @returns when it expires
 * @throws WizardError `not-invited` if the user was removed or the certificate has ended, `not-running`
 */
export async function renewKit(folder: string, target: Target): Promise<Date> {
  const kit = await findKit(folder);
  const [cert, key] = await Promise.all([readText(kit.certificate), readText(kit.key)]);
  const first = await call(target, { path: '/renew/kit', cert, key });
  // A portal of the first release sends only the certificate.
  const isOld = first.status === 404;
  const { status, body } = isOld ? await call(target, { path: '/renew', cert, key }) : first;
  if (status !== 200) throw notRenewed(target, status, answerOf(target, { status, body }).error ?? '');
  const certificate = isOld ? body : await updateKit(kit, target, body);
  const { notAfter } = parseCertificate(certificate, `the response of ${target.url}`);
  await replaceFile(kit.certificate, certificate, publicMode);
  return notAfter;
}

/** Writes all but the certificate. @returns the certificate */
async function updateKit({ folder, name, ca }: KitFolder, target: Target, body: string): Promise<string> {
  const renewed = parseJson(kitShape, body);
  if (renewed === undefined) {
    const hint = 'ask the administrator whether quorate portal is running';
    throw new WizardError('not-running', `${target.url} did not send a valid client kit`, { hint });
  }
  parseCertificate(renewed.ca, `the CA bundle from ${target.url}`);
  await replaceFile(ca, renewed.ca, publicMode);
  const endpoints = `'${renewed.endpoints.join(',')}'`;
  for (const file of [`${name}.env`, `${name}.ps1`, 'README.md'])
    await rewrite(join(folder, file), (text) =>
      text.replace(/^( *export ETCDCTL_ENDPOINTS=| *\$env:ETCDCTL_ENDPOINTS = )\S+$/gm, `$1${endpoints}`),
    );
  // The script of the first release fetches only the certificate.
  await rewrite(join(folder, 'renew.sh'), (text) => (text.includes('/renew/kit') ? text : renewScript(target, name)));
  return renewed.certificate;
}

async function rewrite(path: string, change: (text: string) => string): Promise<void> {
  const text = await readTextIfPresent(path);
  if (text !== undefined && change(text) !== text) await replaceFile(path, change(text), privateMode);
}

/** @param said by the portal */
function notRenewed(target: Target, status: number, said: string): WizardError {
  if (status === 401) {
    const hint = `quorate join '${linkTo(target, '/')}' --out NEW-FOLDER, or sign in at ${target.url}`;
    return new WizardError('signed-out', said, { hint });
  }
  if (status !== 403) return new WizardError('not-running', `the portal did not renew it: ${said}`, {});
  const what =
    'the portal does not renew this certificate: it has expired, was revoked, or its user is not in the store';
  const hint = 'ask the administrator for a new invitation: quorate invite NAME';
  return new WizardError('not-invited', what, { hint });
}
