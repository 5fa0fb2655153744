// What the scripts of the portal's pages share.

export function requireElement<E extends HTMLElement>(selector: string): E {
  const element = document.querySelector<E>(selector);
  if (element === null) throw new Error(`the page has no ${selector}`);
  return element;
}

export const setElementText = (selector: string, text: string): void => {
  requireElement(selector).textContent = text;
};

/** A permanent rejection by the portal: retrying would not help. */
export class PortalRejectionError extends Error {}

export async function post<Result>(path: string, body: object): Promise<Result> {
  const response = await fetch(path, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  });
  const value = (await response.json().catch(() => ({}))) as Result & { readonly error?: string };
  if (response.ok) return value;
  const message = value.error ?? `the portal answered with ${response.status}`;
  throw response.status >= 500 || response.status === 429 || value.error === undefined
    ? new Error(message)
    : new PortalRejectionError(message);
}

export function showError(error: unknown): void {
  const message = error instanceof Error ? error.message : String(error);
  setElementText(
    '#problem',
    error instanceof TypeError ? 'The portal does not respond: check your VPN or firewall, and try again.' : message,
  );
}

export function setListItems(selector: string, lines: readonly string[]): void {
  requireElement(selector).replaceChildren(
    ...lines.map((line) => Object.assign(document.createElement('li'), { textContent: line })),
  );
}
