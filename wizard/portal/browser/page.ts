// What the scripts of the portal's pages share.

import { asSentences, type Ending, type Explanation } from '../endings.ts';

export function requireElement<E extends HTMLElement>(selector: string): E {
  const element = document.querySelector<E>(selector);
  if (element === null) throw new Error(`the page has no ${selector}`);
  return element;
}

export const setElementText = (selector: string, text: string): void => {
  requireElement(selector).textContent = text;
};

export interface Rejection extends Explanation {
  readonly ending?: Ending;
  readonly detail?: string;
}

/** A permanent rejection by the portal: retrying would not help. */
export class PortalRejectionError extends Error {
  readonly rejection: Rejection;

  constructor(rejection: Rejection) {
    super(asSentences(rejection));
    this.rejection = rejection;
  }
}

const timeoutMs = 60_000;

export const newSecret = (): string =>
  Array.from(crypto.getRandomValues(new Uint8Array(32)), (byte) => byte.toString(16).padStart(2, '0')).join('');

/** A value that survives a reload. If the browser refuses to store it, the page still works until it is reloaded. */
export class Saved<Value> {
  readonly #storage: 'localStorage' | 'sessionStorage';
  readonly #key: string;
  #unstored: Value | null = null;

  constructor(storage: 'localStorage' | 'sessionStorage', suffix = '') {
    this.#storage = storage;
    this.#key = `quorate ${location.pathname}${suffix}`;
  }

  read(): Value | null {
    try {
      return this.#unstored ?? JSON.parse(window[this.#storage].getItem(this.#key) ?? 'null');
    } catch {
      return null;
    }
  }

  /** @param value - null deletes the value */
  write(value: Value | null): void {
    try {
      if (value === null) window[this.#storage].removeItem(this.#key);
      else window[this.#storage].setItem(this.#key, JSON.stringify(value));
      this.#unstored = null;
    } catch {
      this.#unstored = value;
    }
  }
}

export async function post<Result>(path: string, body: object): Promise<Result> {
  const response = await fetch(path, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(timeoutMs),
  });
  // A response that breaks off is no success, whatever its status.
  if (response.ok) return response.json();
  const value = (await response.json().catch(() => ({}))) as Partial<Rejection>;
  const { what } = value;
  if (what === undefined) throw new Error(`The portal responded with the status ${response.status}. Try again later.`);
  const rejection = { ...value, what };
  throw response.status >= 500 || response.status === 429
    ? new Error(asSentences(rejection))
    : new PortalRejectionError(rejection);
}

export function showError(error: unknown): void {
  const message = error instanceof Error ? error.message : String(error);
  const isNetworkError = error instanceof TypeError || (error instanceof DOMException && error.name === 'TimeoutError');
  setElementText(
    '#problem',
    isNetworkError ? 'The portal does not respond: check your VPN or firewall, and try again.' : message,
  );
}

const unbroken = (date: string): HTMLElement =>
  Object.assign(document.createElement('span'), { className: 'date', textContent: date });

export function setListItems(selector: string, lines: readonly string[]): void {
  requireElement(selector).replaceChildren(
    ...lines.map((line) => {
      const item = document.createElement('li');
      item.append(...line.split(/(\d{4}-\d\d-\d\d)/).map((part, index) => (index % 2 === 0 ? part : unbroken(part))));
      return item;
    }),
  );
}
