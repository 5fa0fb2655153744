// Turns an HTTP request into a call of its route, within limits, and an error into a response.

import { hash, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { isIP } from 'node:net';
import * as z from 'zod';
import { ClusterError } from '#cluster';
import { PkiError } from '#pki';
import { exchangeToken, maxExchangeBytes } from '../../access/records/exchange.ts';
import { basePathOf } from '../../operations/portal/contact.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { withoutCaller } from '../../util/errors/hints.ts';
import { firstError } from '../../util/errors/suppressed.ts';
import { readAtMost } from '../../util/input.ts';
import type { Ending, Explanation } from '../endings.ts';
import { refusalHeader } from '../errors.ts';
import { adminErrorPage, contentSecurityPolicy, userErrorPage } from './pages.ts';
import type { Portal } from './portal.ts';
import { RateLimit, TooManyRequestsError } from './rate-limit.ts';
import {
  htmlResponse,
  isJson,
  jsonResponse,
  type PortalResponse,
  type Route,
  redirect,
  textResponse,
} from './route.ts';
import { routes } from './routes.ts';

const maxBodyBytes = 32 * 1024;
const minuteMs = 60_000;
const notFound = textResponse('there is nothing here\n', 404);

const isFromDir = ({ files }: Portal, { headers }: IncomingMessage): boolean =>
  timingSafeEqual(
    hash('sha256', headers.authorization ?? '', 'buffer'),
    hash('sha256', `Bearer ${exchangeToken(files.seal)}`, 'buffer'),
  );

/** @throws {@link WizardError} `usage` if the request is too large, or comes from another site. */
async function readBody(portal: Portal, message: IncomingMessage): Promise<Buffer> {
  if (message.method !== 'POST') return Buffer.alloc(0);
  // CSRF protection: another site could use the browser's client certificate or session.
  const { origin, host } = message.headers;
  if (origin !== undefined && origin !== `https://${host}` && origin !== new URL(portal.files.contact.url).origin)
    throw new WizardError('usage', 'from another site', { hint: 'behind a reverse proxy, set portal.url in the plan' });
  const maxBytes = isFromDir(portal, message) ? maxExchangeBytes : maxBodyBytes;
  return readAtMost(message, maxBytes, () => new WizardError('usage', `a request has at most ${maxBytes} bytes`));
}

function parseBody(message: IncomingMessage, bytes: Buffer): Record<string, unknown> {
  if (bytes.length === 0 || message.headers['content-type'] === 'application/octet-stream') return {};
  if (isJson(message)) return z.record(z.string(), z.unknown()).parse(JSON.parse(bytes.toString()));
  return Object.fromEntries(new URLSearchParams(bytes.toString()));
}

const statusOf = (error: unknown): number => {
  if (error instanceof z.ZodError || error instanceof SyntaxError || error instanceof PkiError) return 400;
  if (error instanceof ClusterError) return 503;
  if (error instanceof TooManyRequestsError) return 429;
  if (!(error instanceof WizardError)) return 500;
  const { code } = error;
  if (code === 'signed-out') return 401;
  return code === 'not-invited' ? 403 : code === 'busy' || code === 'not-running' ? 503 : 400;
};

function explain(error: unknown, status: number): Explanation {
  if (error instanceof WizardError || error instanceof PkiError) return { what: error.message, hint: error.hint };
  if (status === 503) return { what: 'the cluster is not available now', hint: 'try again in a moment' };
  if (status === 400) return { what: 'the request is not valid' };
  return { what: 'the portal has failed', hint: 'ask its administrator to look at its log' };
}

/**
 * Reloads the portal's files. If they are unusable, the request is refused, because they may contain a new revocation.
 */
const reloaded = (portal: Portal): Promise<void> =>
  portal.reload().catch((cause: unknown) => {
    const details = { reason: String(cause), hint: 'try again in a moment', cause };
    throw new WizardError('busy', "the portal can't read its files", details);
  });

interface Match {
  readonly route: Route;
  /** The route's key in `routes`, which does not contain the id. */
  readonly name: string;
  readonly id: string;
}

/** Routes HEAD like GET, except where GET starts or consumes a sign-in. */
function matchRoute(method: string | undefined, path: string): Match | undefined {
  const id = /^\/join\/([\w-]+)/.exec(path)?.[1] ?? '';
  const name = `${method === 'HEAD' ? 'GET' : method} ${id === '' ? path : `/join/*${path.slice(`/join/${id}`.length)}`}`;
  const route = routes[name];
  if (route === undefined) return undefined;
  const refusesHead = method === 'HEAD' && path.startsWith('/sign-in');
  return { name, id, route: refusesHead ? () => ({ ...textResponse('', 405), headers: { allow: 'GET' } }) : route };
}

/**
 * Returns the client's address. X-Forwarded-For counts only behind a reverse proxy, which appends to it; otherwise any
 * client could forge it.
 */
function clientAddress({ files }: Portal, { headers, socket }: IncomingMessage): string {
  const forwarded =
    String(headers['x-forwarded-for'] ?? '')
      .split(',')
      .at(-1)
      ?.trim() ?? '';
  return files.settings.url !== undefined && isIP(forwarded) !== 0 ? forwarded : (socket.remoteAddress ?? '');
}

export class RequestHandler {
  readonly #portal: Portal;
  readonly #failures = new RateLimit(60, minuteMs);
  /** Rate limits for the routes with which an anonymous client creates state. */
  readonly #limits: Readonly<Record<string, RateLimit>> = {
    'POST /request': new RateLimit(20, 10 * minuteMs),
    'POST /request/role': new RateLimit(60, 10 * minuteMs),
    'GET /sign-in': new RateLimit(300, minuteMs),
    'POST /sign-in/terminal': new RateLimit(300, minuteMs),
    'POST /sign-in/device': new RateLimit(30, 10 * minuteMs),
  };

  constructor(portal: Portal) {
    this.#portal = portal;
  }

  async handle(message: IncomingMessage, response: ServerResponse): Promise<void> {
    const { status = 200, type, body, headers } = await withoutCaller(() => this.#respond(message));
    response.writeHead(status, {
      'content-type': type,
      'content-security-policy': contentSecurityPolicy,
      'cache-control': 'no-store',
      'x-content-type-options': 'nosniff',
      'referrer-policy': 'same-origin',
      ...headers,
    });
    response.end(body);
  }

  async #respond(message: IncomingMessage): Promise<PortalResponse> {
    const portal = this.#portal;
    const target = [message.url ?? '/', 'https://portal'] as const;
    if (!URL.canParse(...target)) return notFound;
    const { pathname, search, searchParams: query } = new URL(...target);
    // A reverse proxy may or may not remove the path under which the portal is.
    const base = basePathOf(portal.files.contact);
    const inner = `${pathname}/`.startsWith(`${base}/`) ? pathname.slice(base.length) || '/' : pathname;
    const match = matchRoute(message.method, inner) ?? matchRoute(message.method, pathname);
    if (match === undefined) {
      // A link that was copied from a sentence may end in punctuation.
      const page = inner.replace(/[/.,;:!)]{1,3}$/, '') || '/';
      return message.method === 'GET' && matchRoute('GET', page) ? redirect(base + page + search) : notFound;
    }
    const from = clientAddress(portal, message);
    try {
      this.#checkLimits(match.name, from);
      await reloaded(portal);
      const bytes = await readBody(portal, message);
      return await match.route({ portal, id: match.id, query, body: parseBody(message, bytes), bytes, from, message });
    } catch (error) {
      return this.#failure(firstError(error), match.name, from, message);
    }
  }

  /**
   * Applies the rate limits. Too many failures from an address block the routes that take a secret, but not renewals or
   * administrators.
   * @throws TooManyRequestsError
   */
  #checkLimits(name: string, from: string): void {
    const now = this.#portal.now();
    const limit = this.#limits[name];
    const takesSecret = /^POST \/(join|jobs|sign-in)/.test(name);
    if (limit?.isReached(from, now) || (takesSecret && this.#failures.isReached(from, now)))
      throw new TooManyRequestsError();
    limit?.count(from, now);
  }

  #failure(error: unknown, name: string, from: string, message: IncomingMessage): PortalResponse {
    const { files, log, now } = this.#portal;
    const status = statusOf(error);
    const path = name.slice(name.indexOf(' ') + 1);
    const reason = error instanceof WizardError ? (error.details.reason ?? error.message) : String(error);
    // This also limits how fast anonymous clients can fill the log.
    if (!this.#failures.isReached(from, now()))
      log([401, 403, 429].includes(status) ? 'refused' : 'failed', { reason, from, path });
    if (status < 500) this.#failures.count(from, now());
    const explanation = explain(error, status);
    const words = [explanation.what, explanation.hint ?? []].flat().join(': ');
    const { refusal, ending, detail } = error instanceof WizardError ? error.details : {};
    const isForBrowser =
      message.method === 'POST' ? message.headers.accept?.includes('text/html') : path !== '/healthz';
    if (isForBrowser) {
      const page = path.startsWith('/people')
        ? adminErrorPage(files, name === 'POST /people', explanation)
        : userErrorPage(files, path, explanation, ending as Ending | undefined);
      return { ...htmlResponse(page), status };
    }
    const response = isJson(message)
      ? jsonResponse({ error: words, ...explanation, ending, detail }, status)
      : textResponse(`${words}\n`, status);
    return typeof refusal === 'string' ? { ...response, headers: { [refusalHeader]: refusal } } : response;
  }
}
