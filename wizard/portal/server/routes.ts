import { buffer } from 'node:stream/consumers';
import * as z from 'zod';
import { publicMode, shortFingerprint } from '#pki';
import { templateFile } from '#templates';
import {
  decryptExchangeRequest,
  encryptExchangeResponse,
  exchangePath,
  historyDigest,
  signInDigest,
} from '../../access/records/exchange.ts';
import { streamTar, type TarEntry } from '../../members/packaging/tar.ts';
import { joinScript } from '../../operations/portal/script.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { version } from '../../version.ts';
import { deviceCurves, deviceKeyTypeOf } from '../device-keys.ts';
import { type JoinResult, readPublicKey } from '../enrolment/enrolment.ts';
import type { Requester } from '../enrolment/request.ts';
import { EnrolmentError } from '../errors.ts';
import type { PortalFiles } from '../files.ts';
import { portalKeyFor } from '../renewal.ts';
import {
  keyTypePath,
  noncePath,
  retirementPath,
  roleRequestPath,
  roleRequestText,
  signedRenewalPath,
} from '../signed-renewal.ts';
import { adminRoutes } from './admin-routes.ts';
import { joinPage, requestPage, startPage } from './pages.ts';
import {
  htmlResponse,
  jsonResponse,
  type PortalRequest,
  type PortalResponse,
  type Routes,
  textResponse,
} from './route.ts';
import { signInRoutes } from './sign-in-routes.ts';

const deviceSchema = z.object({ key: z.string(), device: z.string().optional() });
const proofSchema = z.object({ code: z.string().optional(), ticket: z.string().optional() });
const requestSchema = deviceSchema.extend({
  name: z.string(),
  role: z.string(),
  reason: z.string(),
  ticket: z
    .string()
    .regex(/^[\w-]{32,128}$/)
    .optional(),
});
const roleRequestSchema = z.object({ role: z.string(), reason: z.string(), until: z.string().default('') });
const signInProofSchema = z.object({ id: z.string(), ticket: z.string() });
const tokenSchema = z.object({ token: z.string().trim() });
const renewalSchema = z.object({
  certificate: z.string(),
  nonce: z.string().max(200),
  challenge: z.string().regex(/^[\w-]{16,128}$/),
  signature: z.string(),
  newKey: z.base64().optional(),
});

const script = (name: 'join' | 'admin'): PortalResponse => ({
  type: 'text/javascript; charset=utf-8',
  body: templateFile(`browser/${name}.js`),
});

function joinScriptResponse(files: PortalFiles, path: string, credential: 'code' | 'token'): PortalResponse {
  const curve = deviceCurves[deviceKeyTypeOf(files.authority)].openssl;
  return textResponse(joinScript(files.contact, { cluster: files.settings.cluster, curve }, path, credential));
}

/** The kit without its key, as a tar archive for machines without a program that reads JSON. */
async function joinedArchive(joined: JoinResult): Promise<PortalResponse> {
  if ('waiting' in joined)
    return textResponse(
      `An administrator has to approve your key. Tell them its fingerprint: ${joined.waiting}\n`,
      202,
    );
  const entries = Object.entries({ ...joined.files, ...joined.setupFiles }).map(
    ([file, content]): TarEntry => ({ path: `${joined.name}/${file}`, mode: publicMode, content }),
  );
  return { type: 'application/x-tar', body: await buffer(streamTar(entries)) };
}

/** For join.sh: the invitation's state and user on the first line, and then the text to show. */
async function offerAsText({ portal, id, body }: PortalRequest): Promise<PortalResponse> {
  const { used, name, cluster, access } = await portal.enrolment.enter(id, z.string().parse(body.code));
  const shown = [`you get access to ${cluster} as ${name}:`, ...access.map((line) => `  ${line}`)];
  return textResponse(`${used ? 'used' : 'open'} ${name}\n${shown.join('\n')}\n`);
}

const join = ({ portal, id, body }: PortalRequest): Promise<JoinResult> =>
  portal.enrolment.join(id, proofSchema.parse(body), deviceSchema.parse(body));

async function exchangeToken({ portal, body }: PortalRequest): Promise<JoinResult> {
  const device = deviceSchema.parse(body);
  if (portal.jobs === undefined)
    throw new EnrolmentError('the plan has no jobs', 'this portal accepts no tokens', 'add portal.jobs to the plan');
  return portal.enrolment.certify(await portal.jobs.authorize(tokenSchema.parse(body).token), device);
}

async function askForAccess({ portal, body, from }: PortalRequest): Promise<PortalResponse> {
  const request = requestSchema.parse(body);
  const { id, name, request: terms, secret } = await portal.requests.authorize({ ...request, from });
  return jsonResponse({
    id,
    name,
    role: terms?.role,
    ticket: secret,
    waiting: shortFingerprint(readPublicKey(request.key)),
  });
}

async function askForRole({ portal, body, from }: PortalRequest): Promise<PortalResponse> {
  const request = roleRequestSchema.parse(body);
  const identify = async (): Promise<Requester> => {
    if (body.certificate === undefined) {
      const { id, ticket } = signInProofSchema.parse(body);
      return { name: await portal.enrolment.signedInUser(id, ticket), proof: 'sign-in', from };
    }
    const signed = renewalSchema.omit({ challenge: true }).parse(body);
    const { name, deviceName } = await portal.renewals.authenticate(signed, roleRequestText(signed.nonce, request));
    return { name, deviceName, proof: 'kit', from };
  };
  const requester = await identify();
  const until = await portal.requests.requestRole(requester, request);
  return jsonResponse({
    name: requester.name,
    role: request.role,
    until,
    contact: portal.files.settings.requests?.contact,
  });
}

async function exchange({ portal, bytes }: PortalRequest): Promise<PortalResponse> {
  const { register, history, files } = portal;
  const offer = decryptExchangeRequest(files.seal, bytes);
  if (offer === undefined) throw new WizardError('not-invited', "this needs the key of the portal's CA");
  const revocations = await register.revoke(offer.revocations);
  await history.merge(offer.events);
  if (!register.isDurable) throw new WizardError('not-running', 'the portal runs without a journal');
  const known = new Set(offer.serials);
  const report = {
    issued: offer.serials === undefined ? [] : register.issued.filter(({ serial }) => !known.has(serial)),
    revocations,
    history: historyDigest(history.events) === offer.historyDigest ? undefined : history.events,
    signIn: signInDigest(files.settings),
    node: process.versions.node,
    quorate: version(),
  };
  return { type: 'application/octet-stream', body: encryptExchangeResponse(files.seal, offer, report) };
}

export const routes: Routes = {
  ...signInRoutes,
  ...adminRoutes,
  'GET /': ({ portal }) => htmlResponse(startPage(portal.files)),
  'GET /portal.css': () => ({ type: 'text/css; charset=utf-8', body: templateFile('web/portal.css') }),
  'GET /join.js': () => script('join'),
  'GET /admin.js': () => script('admin'),
  'GET /join/*': ({ portal, id }) => htmlResponse(joinPage(portal.files, { id })),
  'GET /join/*/script': ({ portal, id }) => joinScriptResponse(portal.files, `/join/${id}`, 'code'),
  'POST /join/*/code': async ({ portal, id, body }) =>
    jsonResponse(await portal.enrolment.enter(id, z.string().parse(body.code))),
  'POST /join/*/offer': offerAsText,
  'POST /join/*/certificate': async (request) => jsonResponse(await join(request)),
  'POST /join/*/kit': async (request) => joinedArchive(await join(request)),
  'POST /join/*/withdrawal': async ({ portal, id, body }) => {
    await portal.enrolment.retract(id, z.string().parse(body.ticket));
    return jsonResponse({});
  },
  'GET /request': async ({ portal }) =>
    htmlResponse(await portal.requestPage.get(portal.now(), () => requestPage(portal), portal.files)),
  'POST /request': askForAccess,
  [`POST ${roleRequestPath}`]: askForRole,
  'GET /jobs/script': ({ portal }) => joinScriptResponse(portal.files, '/jobs', 'token'),
  'POST /jobs/certificate': async (request) => jsonResponse(await exchangeToken(request)),
  'POST /jobs/kit': async (request) => joinedArchive(await exchangeToken(request)),
  'POST /renew/key': ({ portal, body }) => textResponse(portalKeyFor(portal.files, z.string().parse(body.certificate))),
  [`POST ${keyTypePath}`]: ({ portal }) => textResponse(deviceKeyTypeOf(portal.files.authority)),
  [`POST ${noncePath}`]: ({ portal }) => textResponse(portal.renewals.newNonce()),
  [`POST ${signedRenewalPath}`]: async ({ portal, body }) =>
    textResponse(await portal.renewals.renewSigned(renewalSchema.parse(body))),
  [`POST ${retirementPath}`]: async ({ portal, body }) => {
    await portal.renewals.retire(renewalSchema.omit({ challenge: true }).parse(body));
    return textResponse('ok\n');
  },
  [`POST ${exchangePath}`]: exchange,
  'GET /metrics': async ({ portal }) => textResponse(await portal.metrics.render()),
  'GET /healthz': async ({ portal }) => {
    // Fails unless the store answers a linearizable read.
    await portal.register.revocations();
    return textResponse('ok\n');
  },
};
