// Requests to the portal, from the machine of a user.

import { X509Certificate } from 'node:crypto';
import { type PortalAddress, publicKeyPin } from '../../operations/portal/contact.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { type HttpRequest, sendRequest } from '../../util/http.ts';
import { refusalHeader } from '../errors.ts';

const timeoutMs = 30_000;
const maxResponseBytes = 1024 * 1024;
const isRunningHint = 'ask the administrator whether quorate portal is running';

interface Call extends Pick<HttpRequest, 'signal'> {
  readonly path: string;
  readonly body?: object;
  /** Skips TLS verification. Only for requests without secrets, whose response is signed. */
  readonly isSigned?: boolean;
}

export interface RawResponse {
  readonly status: number;
  readonly body: string;
  readonly refusal: string | undefined;
}

/** Sends a request after verifying the portal's TLS key against the pin in the link. */
export async function sendPortalRequest(
  { url, pin }: PortalAddress,
  { path, body = {}, isSigned = false, signal }: Call,
): Promise<RawResponse> {
  const timeout = AbortSignal.timeout(timeoutMs);
  const checkPin = (certificate: Buffer | undefined): Error | undefined => {
    if (certificate !== undefined && publicKeyPin(new X509Certificate(certificate)) === pin) return undefined;
    const hint = 'nothing was sent; ask the administrator for a new link over a different channel';
    return new WizardError('not-running', `${url} is not the portal of this link: its key does not match`, {
      url,
      hint,
    });
  };
  const response = await sendRequest(url + path, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
    signal: signal === undefined ? timeout : AbortSignal.any([signal, timeout]),
    maxResponseBytes,
    // With a pin, the portal's key is compared instead, because its CA is not known here yet.
    rejectUnauthorized: pin === undefined && !isSigned,
    checkPeer: pin === undefined || isSigned ? undefined : checkPin,
  }).catch((cause: Error) => {
    if (cause instanceof WizardError || signal?.aborted) throw cause;
    const why = timeout.aborted ? `no response in ${timeoutMs / 1000} seconds` : cause.message;
    const details = { url, hint: `check your VPN or firewall, or ${isRunningHint}`, cause };
    throw new WizardError('not-running', `the portal ${url} does not answer: ${why}`, details);
  });
  return { status: response.status, body: String(response.body), refusal: response.headers[refusalHeader]?.toString() };
}

/**
 * Parses a response's JSON body.
 * @throws {@link WizardError} `not-running` if the response is not from a portal, but for example from its proxy.
 */
export function parseResponse<Result>(
  { url }: PortalAddress,
  { status, body }: RawResponse,
): Result & { readonly error?: string } {
  try {
    return JSON.parse(body) as Result & { readonly error?: string };
  } catch (cause) {
    throw new WizardError('not-running', `${url} answered with ${status}, which is not a portal response`, {
      hint: isRunningHint,
      cause,
    });
  }
}

/** @throws {@link WizardError} `not-invited`, `busy` or `usage`, with the portal's message */
export async function requestPortalJson<Result>(
  target: PortalAddress,
  path: string,
  body: object,
  signal?: AbortSignal,
): Promise<Result> {
  const received = await sendPortalRequest(target, { path, body, signal });
  const { status, refusal } = received;
  const result = parseResponse<Result>(target, received);
  if (status === 200) return result;
  const code = status === 403 ? 'not-invited' : status === 503 || status === 429 ? 'busy' : 'usage';
  throw new WizardError(code, result.error ?? `the portal answered with ${status}`, { refusal });
}
