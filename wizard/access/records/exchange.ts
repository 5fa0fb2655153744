// DIR sends its revocations and history to the running portal, and receives the portal's journal. This also works while
// the store is down. Both messages are encrypted and authenticated, so they may pass through a reverse proxy.

import { createHmac, hash, randomUUID } from 'node:crypto';
import { request } from 'node:https';
import * as z from 'zod';
import { tunnelOption } from '../../client/transport.js';
import { hostOfUrl, httpsPortOf, httpsUrl, isUnspecified } from '../../plan/address.js';
import type { PortalSettings } from '../../plan/plan.js';
import { listenAddressOf } from '../../plan/portal-listen.js';
import { readAtMost } from '../../util/input.js';
import { type AccessHistory, eventSchema } from '../history/events.js';
import { certificateSchema } from './invitations.js';
import { revocationsSchema } from './revocations.js';
import { decryptValue, encryptValue } from './sealed.js';

export const exchangePath = '/records';
export const maxExchangeBytes = 64 * 1024 * 1024;
const timeoutMs = 5_000;

const offerSchema = z.object({
  /** Binds the report to this request. */
  nonce: z.string(),
  revocations: revocationsSchema,
  /** The serial numbers of the records that DIR has; absent if it needs none. */
  serials: z.array(z.string()).optional(),
  events: z.array(eventSchema).readonly(),
  historyDigest: z.string(),
});

const reportSchema = z.object({
  issued: z.array(certificateSchema),
  revocations: revocationsSchema,
  /** Absent if it is the same as DIR's. */
  history: z.array(eventSchema).readonly().optional(),
  /** The digest of the single sign-on settings that it uses. */
  signIn: z.string(),
  /** Whether it can move kits to another key type. Missing up to release 0.4.0. */
  movesKeys: z.boolean().optional(),
  /** The version of its Node.js. Missing up to release 0.5.0. */
  node: z.string().optional(),
});

export type ExchangeRequest = z.infer<typeof offerSchema>;
export type ExchangeResponse = z.infer<typeof reportSchema>;

/** A token that only raises the request size limit. It grants no access. */
export const exchangeToken = (seal: Uint8Array): string =>
  createHmac('sha256', seal).update('exchange of records').digest('base64url');

export const signInDigest = ({ signIn }: Pick<PortalSettings, 'signIn'>): string =>
  hash('sha256', JSON.stringify(signIn ?? null), 'base64url');

export const historyDigest = (history: AccessHistory): string =>
  hash(
    'sha256',
    history
      .map(({ id }) => id)
      .sort()
      .join(),
    'base64url',
  );

const offerContext = 'offer of DIR';
const reportContext = (nonce: string): string => `report ${nonce}`;

/** Undefined unless DIR encrypted it with this key. */
export const decryptExchangeRequest = (seal: Uint8Array, body: Uint8Array): ExchangeRequest | undefined =>
  offerSchema.safeParse(decryptValue(seal, offerContext, body)).data;

export const encryptExchangeResponse = (
  seal: Uint8Array,
  { nonce }: ExchangeRequest,
  report: ExchangeResponse,
): Buffer => encryptValue(seal, reportContext(nonce), report);

/** A reverse proxy comes last, because it may limit the size of requests. */
function addressesOf(portal: PortalSettings): readonly string[] {
  if (portal.url === undefined) return [httpsUrl(portal.host, portal.port)];
  const { host, port } = listenAddressOf(portal);
  const isHere = portal.member === undefined && host !== undefined && !isUnspecified(host);
  return [httpsUrl(isHere ? host : portal.host, port), portal.url.replace(/\/$/, '')];
}

async function post(address: string, token: string, body: Uint8Array): Promise<Uint8Array> {
  const url = new URL(address + exchangePath);
  const tunnel = await tunnelOption(hostOfUrl(url), httpsPortOf(url));
  const headers = { 'content-type': 'application/octet-stream', authorization: `Bearer ${token}` };
  const signal = AbortSignal.timeout(timeoutMs);
  return new Promise((resolve, reject) => {
    // The encrypted messages authenticate the portal. An empty `ca` avoids loading the system's CAs.
    const options = { ...tunnel, method: 'POST', headers, signal, agent: false, ca: [], rejectUnauthorized: false };
    request(url, options, (response) => resolve(readAtMost(response, maxExchangeBytes, () => new Error('too large'))))
      .on('error', reject)
      .end(body);
  });
}

/** @returns undefined if the portal does not respond, has other keys than DIR, or is of an earlier release */
export async function exchangeRecords(
  seal: Uint8Array,
  portal: PortalSettings,
  offer: Omit<ExchangeRequest, 'nonce'>,
): Promise<ExchangeResponse | undefined> {
  const nonce = randomUUID();
  const body = encryptValue(seal, offerContext, { ...offer, nonce });
  for (const address of addressesOf(portal)) {
    const response = await post(address, exchangeToken(seal), body).catch(() => undefined);
    const report = response && reportSchema.safeParse(decryptValue(seal, reportContext(nonce), response)).data;
    if (report !== undefined) return report;
  }
  return undefined;
}
