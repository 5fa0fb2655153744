// The exchange of records between DIR and the running portal. DIR sends its revocations and history, and receives the
// portal's journal. This also works while the store is down. Both messages are encrypted and authenticated, so they may
// pass through a reverse proxy.

import { createHmac, hash, randomUUID } from 'node:crypto';
import * as z from 'zod';
import { tunnelOption } from '../../members/client/transport.ts';
import { hostOfUrl, httpsPortOf, httpsUrl, isUnspecified } from '../../plan/address.ts';
import type { PortalSettings } from '../../plan/plan.ts';
import { listenAddressOf } from '../../plan/portal-listen.ts';
import { sendRequest } from '../../util/http.ts';
import { type AccessHistory, eventSchema } from '../history/events.ts';
import { certificateSchema } from './invitations.ts';
import { revocationsSchema } from './revocations.ts';
import { decryptValue, encryptValue } from './sealed.ts';

export const exchangePath = '/records';
export const maxExchangeBytes = 64 * 1024 * 1024;
const timeoutMs = 5_000;

const offerSchema = z.object({
  /** A random value that binds the portal's response to this request. */
  nonce: z.string(),
  revocations: revocationsSchema,
  /** The serials of the certificate records that DIR already has. Absent if DIR wants no certificate records. */
  serials: z.array(z.string()).optional(),
  events: z.array(eventSchema).readonly(),
  historyDigest: z.string(),
});

const reportSchema = z.object({
  issued: z.array(certificateSchema),
  revocations: revocationsSchema,
  /** The portal's access history. Absent if it is the same as DIR's. */
  history: z.array(eventSchema).readonly().optional(),
  /** The digest of the single sign-on settings that the portal runs with. */
  signIn: z.string(),
  /** The portal's Node.js version. */
  node: z.string(),
  quorate: z.string().optional(),
});

export type ExchangeRequest = z.infer<typeof offerSchema>;
export type ExchangeResponse = z.infer<typeof reportSchema>;

/**
 * Derives the bearer token for an exchange. The token only raises the portal's request size limit, and grants no
 * access.
 */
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

/** Decrypts a request from DIR. Returns undefined unless it is well-formed and was encrypted with this key. */
export const decryptExchangeRequest = (seal: Uint8Array, body: Uint8Array): ExchangeRequest | undefined =>
  offerSchema.safeParse(decryptValue(seal, offerContext, body)).data;

export const encryptExchangeResponse = (
  seal: Uint8Array,
  { nonce }: ExchangeRequest,
  report: ExchangeResponse,
): Buffer => encryptValue(seal, reportContext(nonce), report);

/**
 * Returns the portal's URLs in the order to try them. A reverse proxy comes last, because it may limit the request
 * size.
 */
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
  const options = {
    method: 'POST',
    headers,
    body,
    signal: AbortSignal.timeout(timeoutMs),
    maxResponseBytes: maxExchangeBytes,
  };
  // The TLS certificate is not verified, because the encrypted messages authenticate the portal. An empty `ca` avoids
  // loading the system's CAs.
  return (await sendRequest(url, { ...options, ...tunnel, proxy: false, ca: [], rejectUnauthorized: false })).body;
}

/**
 * Sends DIR's records to the portal, and returns the portal's response.
 * @returns Undefined if the portal does not respond, or has different keys than DIR.
 */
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
