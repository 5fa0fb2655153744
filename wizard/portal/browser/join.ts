// The script of the pages for an invitation, a sign-in and an access request.

import { createKeys, deviceKind, deviceName, type KeyPair, type Kit, presentKit } from './kit.js';
import { PortalRejectionError, post, requireElement, setElementText, setListItems, showError } from './page.js';

interface Offer {
  readonly ticket: string;
  readonly name: string;
  readonly by?: string;
  readonly access: readonly string[];
  readonly lastRequest?: string;
  readonly days: number;
  readonly approve: boolean;
  readonly used: boolean;
  readonly renewable: boolean;
  readonly at: string;
}

/** An enrolment that is still waiting for its kit. It survives a page reload. */
interface Progress {
  readonly id: string;
  readonly ticket: string;
  readonly keys: KeyPair;
}

const pollMs = 2_000;
const maxClockDifferenceMs = 5 * 60_000;

const { base = '' } = requireElement('main').dataset;
const form = requireElement<HTMLFormElement>('form');
const storageKey = `quorate ${location.pathname}`;

/**
 * Reads the saved value, writes `value`, or with null deletes it. If the browser refuses to store anything, the page
 * still works until it is reloaded.
 */
function stored(storage: 'localStorage' | 'sessionStorage', value?: object | null): unknown {
  try {
    if (value === undefined) return JSON.parse(window[storage].getItem(storageKey) ?? 'null');
    if (value === null) window[storage].removeItem(storageKey);
    else window[storage].setItem(storageKey, JSON.stringify(value));
  } catch {}
  return null;
}

/** Shows one part of the page, and moves the focus there, so that screen readers read it. */
function show(id: string): void {
  for (const part of document.querySelectorAll<HTMLElement>('main > form, section, #invited'))
    part.hidden = part.id !== id;
  // Once the key exists, it is too late to change devices.
  if (id === 'waiting' || id === 'done') requireElement('#phone').hidden = true;
  document.querySelector<HTMLElement>(`#${id} h2`)?.focus();
  placeErrorsIn(requireElement(`#${id}`));
}

/** Shows first the way of joining that works on this device. The invitation's command needs a Unix shell. */
function adaptToDevice(): void {
  const kind = deviceKind();
  requireElement('#phone').hidden = kind !== 'phone';
  const command = document.querySelector<HTMLElement>('#command');
  if (command === null || kind === 'unix') return;
  command.hidden = true;
  requireElement('#enter h2').hidden = true;
  if (kind === 'windows') requireElement('#code').focus();
}

/** Moves the error message between the fields of a form or section and its button. */
const placeErrorsIn = (part: Element): void =>
  void part.insertBefore(requireElement('#problem'), part.querySelector(':scope > .actions'));

/** Runs a button's action, and displays any error. */
async function attempt(button: HTMLButtonElement, work: () => Promise<void>): Promise<void> {
  setElementText('#problem', '');
  placeErrorsIn(button.closest('form, section') ?? form);
  button.disabled = true;
  await work().catch(showError);
  button.disabled = false;
}

/** Polls until an administrator has decided, and keeps polling while the portal is down. */
async function awaitKit({ id, ticket, keys }: Progress): Promise<Kit> {
  for (;;) {
    try {
      const body = { ticket, key: keys.publicKey, device: deviceName() };
      const joined = await post<Kit | { readonly waiting: string }>(`${base}/join/${id}/certificate`, body);
      setElementText('#problem', '');
      if ('files' in joined) return joined;
      setElementText('[data-fingerprint]', joined.waiting);
      if (requireElement('#waiting').hidden) show('waiting');
    } catch (error) {
      if (error instanceof PortalRejectionError) throw error;
      showError(error);
    }
    await new Promise((resolve) => setTimeout(resolve, pollMs));
  }
}

async function complete(progress: Progress): Promise<void> {
  stored('localStorage', progress);
  const kit = await awaitKit(progress).catch((error: unknown) => {
    stored('localStorage', null);
    show(form.id);
    throw error;
  });
  // From here on, the key is kept only as long as this tab is open.
  stored('sessionStorage', { kit, keys: progress.keys });
  stored('localStorage', null);
  presentKit(kit, progress.keys).click();
  show('done');
}

/**
 * Returns a warning if this machine's clock is too inaccurate to validate certificates, and otherwise an empty string.
 */
function clockWarning({ at }: Offer): string {
  const ahead = Date.now() - Date.parse(at);
  if (Math.abs(ahead) < maxClockDifferenceMs) return '';
  const minutes = Math.round(Math.abs(ahead) / 60_000);
  return `The clock of this machine is ${minutes} minutes ${ahead > 0 ? 'ahead' : 'behind'}. Correct it, or the certificate may not work.`;
}

const fieldValues = (names: readonly string[]): Record<string, string> =>
  Object.fromEntries(names.map((name) => [name, requireElement<HTMLInputElement>(`#${name}`).value]));

async function enterCode(): Promise<void> {
  // After SSO the URL has no invitation id, so it comes from the form.
  const id = form.dataset.id || (location.pathname.split('/').at(-1) ?? '');
  const offer = await post<Offer>(`${base}/join/${id}/code`, { code: requireElement<HTMLInputElement>('#code').value });
  if (offer.used) throw new Error('This invitation was used already. Ask the administrator for a new one.');
  setElementText('[data-name]', offer.name);
  setElementText('[data-by]', offer.by === undefined ? '' : `${offer.by} has invited you. You may:`);
  setElementText('[data-days]', offer.days === 1 ? 'one day' : `${offer.days} days`);
  setListItems('[data-access]', offer.access);
  setElementText('[data-last-request]', offer.lastRequest?.replace(/^y/, 'Y') ?? '');
  requireElement('[data-approve]').hidden = !offer.approve;
  requireElement('[data-once]').hidden = offer.renewable;
  const get = requireElement<HTMLButtonElement>('#get');
  get.onclick = () => void attempt(get, async () => complete({ id, ticket: offer.ticket, keys: await createKeys() }));
  document.querySelector('#more')?.addEventListener('submit', (event) => {
    event.preventDefault();
    void attempt(requireElement('#more button'), async () => {
      await post(`${base}/request/role`, { ...fieldValues(['role', 'reason', 'until']), id, ticket: offer.ticket });
      show('sent');
    });
  });
  show('offer');
  setElementText('#problem', clockWarning(offer));
}

async function sendRequest(): Promise<void> {
  const keys = await createKeys();
  const { id, ticket } = await post<Progress>(`${base}/request`, {
    ...fieldValues(['name', 'role', 'reason']),
    key: keys.publicKey,
    device: deviceName(),
  });
  await complete({ id, ticket, keys });
}

form.addEventListener('submit', (event) => {
  event.preventDefault();
  void attempt(requireElement('form button'), form.id === 'request' ? sendRequest : enterCode);
});

for (const button of document.querySelectorAll<HTMLButtonElement>('[data-copy]'))
  button.addEventListener('click', () => {
    void navigator.clipboard.writeText(`${requireElement(`[data-lines=${button.dataset.copy}]`).textContent}\n`);
    button.textContent = 'Copied';
  });

const roleChoice = document.querySelector<HTMLSelectElement>('#request #role');
if (roleChoice !== null) {
  const describe = (): void => setElementText('#allows', roleChoice.selectedOptions[0]?.dataset.allows ?? '');
  roleChoice.addEventListener('change', describe);
  describe();
}

adaptToDevice();

const earlier = stored('localStorage') as Progress | null;
const finished = stored('sessionStorage') as { readonly kit: Kit; readonly keys: KeyPair } | null;
// After a sign-in the page has the code already.
if (form.dataset.id) form.requestSubmit();
else if (earlier !== null) void attempt(requireElement('form button'), () => complete(earlier));
else if (finished !== null) {
  presentKit(finished.kit, finished.keys);
  show('done');
}
