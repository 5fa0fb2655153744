import { createHash, createHmac, X509Certificate } from 'node:crypto';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import * as z from 'zod';
import { readText } from '#pki';
import { parseJson } from '../../input.js';
import { httpsUrl } from '../../plan/address.js';
import type { PortalSettings } from '../../plan/plan.js';
import { tunnelOption } from '../../store/transport.js';
import { portalFiles } from '../../workspace/layout.js';
import { certificateShape } from './invitations.js';
import { type Revocations, revocationsShape } from './revocations.js';
import { deriveRecordKey } from './sealed.js';

// DIR sends its revocations to the running portal, and receives the portal's journal. This also works while the store is down.

export const exchangePath = '/records';
const timeoutMs = 5_000;

const reportShape = z.object({
  issued: z.array(certificateShape),
  revocations: revocationsShape,
  /** The digest of the single sign-on settings that it uses. */
  signIn: z.string(),
});

export type PortalReport = z.infer<typeof reportShape>;

/** Proves possession of the key of the portal's CA. */
export const exchangeToken = (seal: Uint8Array): string =>
  createHmac('sha256', seal).update('exchange of records').digest('base64url');

export const signInDigest = ({ signIn }: Pick<PortalSettings, 'signIn'>): string =>
  createHash('sha256')
    .update(JSON.stringify(signIn ?? null))
    .digest('base64url');

/**
 * @param folder the portal's files in DIR
 * @returns undefined if the portal does not answer, has other keys than DIR, or is of an earlier release
 */
export async function exchangeRecords(
  folder: string,
  { host, port }: PortalSettings,
  revocations: Revocations,
): Promise<PortalReport | undefined> {
  const { publicKey } = new X509Certificate(await readText(join(folder, portalFiles.certificate)));
  const headers = {
    'content-type': 'application/json',
    authorization: `Bearer ${exchangeToken(await deriveRecordKey(folder))}`,
  };
  const tunnel = await tunnelOption(host, port);
  return new Promise((resolve) => {
    const signal = AbortSignal.timeout(timeoutMs);
    // The server's key is compared below, before anything is sent.
    const options = { ...tunnel, method: 'POST', headers, signal, agent: false, rejectUnauthorized: false };
    const sent = request(httpsUrl(host, port) + exchangePath, options, (response) => {
      text(response).then(
        (body) => resolve(parseJson(reportShape, body)),
        () => resolve(undefined),
      );
    });
    sent.on('error', () => resolve(undefined));
    sent.on('socket', (socket) =>
      socket.once('secureConnect', () => {
        if ((socket as TLSSocket).getPeerX509Certificate()?.publicKey.equals(publicKey))
          sent.end(JSON.stringify(revocations));
        else sent.destroy(new Error('another server'));
      }),
    );
  });
}
