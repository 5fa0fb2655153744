import { hash, timingSafeEqual, X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { buffer } from 'node:stream/consumers';
import type { PeerCertificate } from 'node:tls';
import * as z from 'zod';
import { parseCertificate, publicMode } from '#pki';
import { WizardError } from '../../errors.js';
import { type Entry, tar } from '../../packaging/tar.js';
import { exchangePath, exchangeToken, type PortalReport, signInDigest } from '../records/exchange.js';
import { revocationsShape } from '../records/revocations.js';
import type { Caller } from '../renewal.js';
import { joinScript, renewScript } from '../script.js';
import { joinPage, peoplePage, startPage } from './pages.js';
import type { Joined, Portal } from './portal.js';
import { json, type PortalResponse, page, type Request, type Routes, redirect, text } from './route.js';
import { signInRoutes } from './sign-in-routes.js';

const proofShape = z.object({ code: z.string().optional(), ticket: z.string().optional(), key: z.string() });
const codeShape = z.object({ code: z.string() });
const approvalShape = z.object({ id: z.string(), key: z.string() });

const script = new URL('./browser/join.js', import.meta.url);

export const isJson = ({ headers }: IncomingMessage): boolean =>
  headers['content-type']?.startsWith('application/json') === true;

/** Whether a request comes from DIR. */
export const isFromDir = ({ files }: Portal, { headers }: IncomingMessage): boolean =>
  timingSafeEqual(
    hash('sha256', headers.authorization ?? '', 'buffer'),
    hash('sha256', `Bearer ${exchangeToken(files.seal)}`, 'buffer'),
  );

/** Files as a tar archive, for machines without a program that reads JSON. */
async function archive(files: Readonly<Record<string, string>>, prefix = ''): Promise<PortalResponse> {
  const entries = Object.entries(files).map(
    ([file, content]): Entry => ({ path: prefix + file, mode: publicMode, content }),
  );
  return { type: 'application/x-tar', body: await buffer(tar(entries)) };
}

/** The kit without its key. */
async function joinedArchive(joined: Joined): Promise<PortalResponse> {
  if (!('waiting' in joined)) return archive(joined.files, `${joined.name}/`);
  return text(`An administrator has to approve your key. Tell them its fingerprint: ${joined.waiting}\n`, 202);
}

/** Whose certificate the connection has. Its chain is not verified. @throws WizardError `not-invited` without one */
function callerOf({ socket }: Request, hint = 'send the certificate and key of your client kit'): Caller {
  const { raw } = socket.getPeerCertificate() as Partial<PeerCertificate>;
  if (raw !== undefined) {
    const { commonName: name, serial } = parseCertificate(raw, 'the client');
    if (name !== '') return { name, serial, certificate: new X509Certificate(raw) };
  }
  throw noCertificate(hint);
}

const noCertificate = (hint: string): WizardError =>
  new WizardError('not-invited', 'this needs a valid client certificate', { hint });

/** @throws WizardError `not-invited` unless the caller has the role root */
async function administrationOf(request: Request) {
  const hint = 'quorate cert export root --format pkcs12 writes one for browsers';
  if (!request.socket.authorized) throw noCertificate(hint);
  const caller = callerOf(request, hint);
  return { name: caller.name, records: await request.portal.administration(caller) };
}

async function people(request: Request): Promise<PortalResponse> {
  const { records } = await administrationOf(request);
  const [invitations, certificates] = await Promise.all([records.invitations(), records.certificates()]);
  return page(peoplePage(request.portal.settings.cluster, invitations, certificates, request.now));
}

async function renewKit(request: Request): Promise<PortalResponse> {
  const kit = await request.portal.renew(callerOf(request), 'kit');
  if (isJson(request.message)) return json(kit);
  return archive({ certificate: kit.certificate, ca: kit.ca, endpoints: kit.endpoints.join(',') });
}

async function exchange({ portal, message, body }: Request): Promise<PortalResponse> {
  if (!isFromDir(portal, message)) throw new WizardError('not-invited', "this needs the key of the portal's CA");
  const { register, settings } = portal;
  const revocations = await register.revoke(revocationsShape.parse(body));
  if (!register.isDurable) throw new WizardError('not-running', 'the portal runs without a journal');
  return json({ issued: [...register.issued], revocations, signIn: signInDigest(settings) } satisfies PortalReport);
}

export const routes: Routes = {
  ...signInRoutes,
  'GET /': ({ portal }) => page(startPage(portal.settings.cluster, portal.signIn && portal.contact)),
  'GET /join.js': async () => ({ type: 'text/javascript; charset=utf-8', body: await readFile(script) }),
  'GET /join/*': ({ portal }) => page(joinPage(portal.settings.cluster)),
  'GET /join/*/script': ({ portal, id }) => text(joinScript(portal.contact, id)),
  'POST /join/*/code': async ({ portal, id, body }) => json(await portal.enter(id, codeShape.parse(body).code)),
  'POST /join/*/certificate': async ({ portal, id, body }) => {
    const { key, ...proof } = proofShape.parse(body);
    return json(await portal.join(id, proof, key));
  },
  'POST /join/*/kit': async ({ portal, id, body }) => {
    const { key, ...proof } = proofShape.parse(body);
    return joinedArchive(await portal.join(id, proof, key));
  },
  'GET /people': people,
  'POST /people': async (request) => {
    const { id, key } = approvalShape.parse(request.body);
    const { name, records } = await administrationOf(request);
    // Forms are sent with the line ends of Windows.
    await records.approve(id, key.replaceAll('\r', ''));
    request.log('approved', { by: name });
    return redirect('/people');
  },
  // Kits of the first release write this response over their certificate.
  'POST /renew': async (request) => text((await request.portal.renew(callerOf(request), 'certificate')).certificate),
  'POST /renew/kit': renewKit,
  'GET /renew/script': async (request) => {
    const { name, serial } = callerOf(request);
    await request.portal.register.validRecord(name, serial);
    return text(renewScript(request.portal.contact, name));
  },
  [`POST ${exchangePath}`]: exchange,
  'GET /healthz': async ({ portal }) => {
    // Fails unless the store answers a linearizable read.
    await portal.register.revocations();
    return text('ok\n');
  },
};
