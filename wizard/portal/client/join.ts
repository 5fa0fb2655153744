import type { KeyObject } from 'node:crypto';
import { createPublicKey, X509Certificate } from 'node:crypto';
import { type RequestOptions, request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import type { TLSSocket } from 'node:tls';
import {
  generateKey,
  isTaken,
  keyToPem,
  makeFolder,
  privateMode,
  publicMode,
  readPrivateKey,
  spokenFingerprint,
  writeNew,
} from '#pki';
import { WizardError } from '../../errors.js';
import { userNameRule } from '../../plan/rules.js';
import { pinOf, type Target } from '../contact.js';
import type { Joined, Offer, Proof } from '../server/portal.js';

// Gets access from the portal, on the machine of the person who was invited.

const pollMs = 2_000;
const timeoutMs = 30_000;

interface Call extends Pick<RequestOptions, 'cert' | 'key' | 'signal'> {
  readonly path: string;
  readonly body?: object;
}

interface Received {
  readonly status: number;
  readonly body: string;
}

/** Sends a request once the portal has proven that it has the key of the link. */
export function call({ url, pin }: Target, { path, body = {}, ...tls }: Call): Promise<Received> {
  return new Promise((resolve, reject) => {
    const options = {
      ...{ method: 'POST', headers: { 'content-type': 'application/json' }, timeout: timeoutMs, agent: false, ...tls },
      // If its CA is not known here yet, the key is compared instead.
      rejectUnauthorized: pin === undefined,
    } as const;
    const sent = request(new URL(path, url), options, (response) => {
      text(response).then((answer) => resolve({ status: response.statusCode ?? 0, body: answer }), reject);
    });
    const failed = (what: string, hint: string, cause?: unknown): WizardError =>
      new WizardError('not-running', what, { url, hint, cause });
    sent.on('error', (cause) => {
      const hint = 'ask the administrator whether quorate portal is running';
      reject(
        cause instanceof WizardError || cause.name === 'AbortError'
          ? cause
          : failed(`the portal ${url} does not answer: ${cause.message}`, hint, cause),
      );
    });
    sent.on('timeout', () => sent.destroy(new Error(`no answer in ${timeoutMs / 1000} seconds`)));
    sent.on('socket', (socket) => {
      socket.once('secureConnect', () => {
        const { raw } = (socket as TLSSocket).getPeerCertificate();
        if (pin === undefined || (raw !== undefined && pinOf(new X509Certificate(raw)) === pin)) {
          sent.end(JSON.stringify(body));
          return;
        }
        const hint = 'nothing was sent; ask the administrator for a new link, another way';
        sent.destroy(failed(`${url} is not the portal of this link: it has another key`, hint));
      });
    });
  });
}

/** @throws WizardError `not-running` if it is not from a portal, such as from a proxy before it */
export function answerOf<Answer>({ url }: Target, { status, body }: Received): Answer & { readonly error?: string } {
  try {
    return JSON.parse(body) as Answer & { readonly error?: string };
  } catch (cause) {
    const hint = 'ask the administrator whether quorate portal is running';
    throw new WizardError('not-running', `${url} answered with ${status}, and not as a portal does`, { hint, cause });
  }
}

/** @throws WizardError `not-invited`, `busy` or `usage`, with the portal's words */
export async function ask<Answer>(target: Target, path: string, body: object, signal?: AbortSignal): Promise<Answer> {
  const received = await call(target, { path, body, ...(signal && { signal }) });
  const answer = answerOf<Answer>(target, received);
  if (received.status === 200) return answer;
  const code = received.status === 403 ? 'not-invited' : received.status === 503 ? 'busy' : 'usage';
  throw new WizardError(code, answer.error ?? `the portal answered with ${received.status}`);
}

export const enter = (target: Target, id: string, code: string): Promise<Offer> =>
  ask(target, `/join/${id}/code`, { code });

export interface JoinOptions {
  readonly target: Target;
  readonly id: string;
  readonly proof: Proof;
  readonly name: string;
  /** Absolute; created if it is missing. */
  readonly folder: string;
  readonly signal: AbortSignal;
  /** Called once, if an administrator has to approve the key. */
  readonly waiting: (fingerprint: string) => void;
}

/** Makes a key, gets its certificate, and writes the client kit. Goes on with the same key after an interruption. */
export async function joinCluster(options: JoinOptions): Promise<{ readonly example: string }> {
  const { name, folder, target, id, proof } = options;
  if (userNameRule(name) !== undefined) throw new WizardError('usage', `the portal sent an invalid name: ${name}`);
  if (await isTaken(join(folder, `${name}.crt`))) {
    const hint = 'use it, or choose another folder with --out';
    throw new WizardError('files-refused', `${folder} already has a client kit`, { folder, hint });
  }
  const key = await keyIn(folder, name);
  const publicKey = createPublicKey(key).export({ type: 'spki', format: 'pem' }).toString();
  for (let told = false; ; told = true) {
    const joined: Joined = await ask(target, `/join/${id}/certificate`, { ...proof, key: publicKey });
    if ('files' in joined) {
      await writeKit(folder, name, joined.files);
      return joined;
    }
    if (!told) options.waiting(spokenFingerprint(key));
    await delay(pollMs, undefined, { signal: options.signal });
  }
}

async function keyIn(folder: string, name: string): Promise<KeyObject> {
  const path = join(folder, `${name}.key`);
  if (await isTaken(path)) return readPrivateKey(path);
  const key = await generateKey('ecdsa-p256');
  await makeFolder(folder);
  await writeNew(path, keyToPem(key), privateMode);
  return key;
}

/** The certificate last: with it the kit is complete. */
async function writeKit(folder: string, name: string, files: Readonly<Record<string, string>>): Promise<void> {
  const certificate = `${name}.crt`;
  const known = ['ca.crt', `${name}.env`, `${name}.ps1`, 'portal.url', 'renew.sh', 'README.md', certificate];
  for (const file of known) {
    const content = files[file];
    if (content === undefined) throw new WizardError('files-refused', `the portal did not send ${file}`);
    if (await isTaken(join(folder, file))) continue;
    await writeNew(join(folder, file), content, file.endsWith('.crt') ? publicMode : privateMode);
  }
}
