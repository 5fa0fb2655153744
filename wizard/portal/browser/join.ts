// The script of the pages for an invitation, a sign-in and an access request.

import { asSentence, explainEnding, type Way } from '../endings.ts';
import { createKeys, deviceKind, deviceName, type KeyPair, type Kit, presentKit } from './kit.ts';
import {
  newSecret,
  PortalRejectionError,
  post,
  type Rejection,
  requireElement,
  Saved,
  setElementText,
  setListItems,
  showError,
} from './page.ts';
import { decryptKey, type EncryptedKey, encryptKey } from './saved-key.ts';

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

/** An enrolment whose key was sent. The private key is encrypted once its kit has arrived. */
interface Progress {
  readonly id: string;
  readonly ticket: string;
  readonly keys: KeyPair | { readonly publicKey: string; readonly encrypted: EncryptedKey };
  /** For an access request, its fields as the portal has recorded them. */
  readonly requested?: { readonly name: string; readonly role: string };
}

/** An access request whose response has not arrived. The portal may have recorded it. */
interface UnconfirmedRequest extends Pick<Progress, 'ticket' | 'keys'> {
  readonly fields: Readonly<Record<string, string>>;
}

const pollMs = 2_000;
const maxClockDifferenceMs = 5 * 60_000;

const { base = '' } = requireElement('main').dataset;
const form = requireElement<HTMLFormElement>('form');
const way = form.dataset.way as Way;
// After SSO the URL has no invitation id, so it comes from the form.
const invitationId = form.dataset.id ?? location.pathname.split('/').at(-1) ?? '';

/** A key is saved before it is sent, and all tabs use the saved one. The portal then never knows a key that is lost. */
const unfinished = new Saved<Progress | UnconfirmedRequest>('localStorage');
const lastRejection = new Saved<Rejection>('sessionStorage', ' ending');

const used: Rejection = { ...explainEnding(way, 'used'), ending: 'used' };

/** Deletes the saved key, unless another tab has saved a different one since. */
function forget({ publicKey }: Progress['keys']): void {
  if (unfinished.read()?.keys.publicKey === publicKey) unfinished.write(null);
}

/** All sign-ins have the same URL, so what is saved for it may belong to an earlier one. */
const isOfThisPage = ({ id }: Progress): boolean => way !== 'sign-in' || id === invitationId;

function savedProgress(): Progress | undefined {
  const saved = unfinished.read();
  return saved !== null && 'id' in saved && isOfThisPage(saved) ? saved : undefined;
}

/** Shows one part of the page, and moves the focus there, so that screen readers read it. */
function show(id: string): void {
  for (const part of document.querySelectorAll<HTMLElement>('main > form, section, #invited'))
    part.hidden = part.id !== id;
  // Once the key exists, it is too late to change devices.
  if (['waiting', 'done', 'ended'].includes(id)) requireElement('#phone').hidden = true;
  document.querySelector<HTMLElement>(`#${id} h2`)?.focus();
  placeErrorsIn(requireElement(`#${id}`));
}

/** Shows why there is no kit. The sentences are those of this page's way, also if the portal no longer knows it. */
function showEnding(rejection: Rejection): void {
  const { ending, detail } = rejection;
  const { what, hint } = ending === undefined ? rejection : explainEnding(way, ending);
  requireElement('#ended').dataset.state = ending ?? 'failed';
  setElementText('#ended h2', asSentence(what));
  setElementText('#ended [data-hint]', asSentence(hint));
  setElementText('#ended blockquote', ending === 'rejected' ? (detail ?? '') : asSentence(detail));
  requireElement('#ended blockquote').hidden = !detail;
  setElementText('#problem', '');
  show('ended');
  if (way !== 'request') return;
  // A request's way on is its form.
  form.hidden = false;
  form.before(requireElement('#ended'));
}

/** Whether an error ends the enrolment, rather than asking for a corrected input or another try. */
const isEnding = (error: unknown): error is PortalRejectionError =>
  error instanceof PortalRejectionError &&
  error.rejection.ending !== undefined &&
  !(way === 'invitation' && error.rejection.ending === 'unknown');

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
  await work().catch((error: unknown) => {
    if (isEnding(error)) return showEnding(error.rejection);
    showError(error);
    // The disabled button has lost the focus.
    button.disabled = false;
    const code = button.form?.querySelector<HTMLInputElement>('#code:not([type=hidden])');
    (code ?? button).focus();
    code?.select();
  });
  button.disabled = false;
}

/** Ends the pause between two polls. */
let pollNow = (): void => {};

/** Polls until an administrator has decided, and keeps polling while the portal is down. */
async function awaitKit({ id, ticket, keys }: Progress): Promise<Kit> {
  for (let hasFailed = false; ;) {
    try {
      const body = { ticket, key: keys.publicKey, device: deviceName() };
      const joined = await post<Kit | { readonly waiting: string }>(`${base}/join/${id}/certificate`, body);
      // The error of a withdrawal stays for as long as the request waits.
      if (hasFailed || 'files' in joined) setElementText('#problem', '');
      hasFailed = false;
      if ('files' in joined) return joined;
      setElementText('[data-fingerprint]', joined.waiting);
      if (requireElement('#waiting').hidden) show('waiting');
    } catch (error) {
      if (error instanceof PortalRejectionError) throw error;
      showError(error);
      hasFailed = true;
    }
    await new Promise<void>((resolve) => {
      pollNow = resolve;
      setTimeout(resolve, pollMs);
    });
  }
}

function fillForm(fields: Readonly<Record<string, string>>): void {
  for (const [name, value] of Object.entries(fields)) {
    const field = requireElement<HTMLInputElement>(`#${name}`);
    field.value = value;
    field.dispatchEvent(new Event('change'));
  }
}

/** Shows what was requested, and offers to withdraw it. The next poll then shows the form again, with its values. */
function presentRequest({ id, ticket }: Progress, requested: NonNullable<Progress['requested']>): void {
  setElementText('[data-requested]', `You have requested the role ${requested.role} as ${requested.name}.`);
  fillForm(requested);
  const button = requireElement<HTMLButtonElement>('#withdraw');
  button.onclick = () =>
    void attempt(button, () => post<void>(`${base}/join/${id}/withdrawal`, { ticket }).finally(() => pollNow()));
}

async function complete(progress: Progress): Promise<void> {
  const { id, ticket, keys, requested } = progress;
  unfinished.write(progress);
  lastRejection.write(null);
  if (requested !== undefined) presentRequest(progress, requested);
  let kit: Kit;
  let privateKey: string;
  try {
    kit = await awaitKit(progress);
    privateKey = 'encrypted' in keys ? await decryptKey(keys.encrypted, kit.storageSecret) : keys.privateKey;
  } catch (error) {
    // The key can't be decrypted if the portal's own key has changed.
    const rejection = error instanceof PortalRejectionError ? error.rejection : used;
    forget(keys);
    lastRejection.write(rejection);
    return showEnding(rejection);
  }
  const { publicKey } = keys;
  const encrypted = await encryptKey(privateKey, kit.storageSecret);
  unfinished.write({ id, ticket, keys: { publicKey, encrypted } });
  const link = presentKit(kit, { publicKey, privateKey });
  if (!('encrypted' in keys)) link.click();
  requireElement('#forget').onclick = () => {
    forget(keys);
    if (way === 'request') return location.reload();
    Object.assign(requireElement('#forget'), { disabled: true, textContent: 'Removed from this browser' });
  };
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
  const id = invitationId;
  const offer = await post<Offer>(`${base}/join/${id}/code`, { code: requireElement<HTMLInputElement>('#code').value });
  // Another tab has sent a key since this page was loaded.
  const begun = savedProgress();
  if (begun !== undefined) return complete({ ...begun, ticket: offer.ticket });
  if (offer.used) return showEnding(used);
  setElementText('[data-name]', offer.name);
  setElementText('[data-by]', offer.by === undefined ? '' : `${offer.by} has invited you, with this access:`);
  setElementText('[data-days]', offer.days === 1 ? 'one day' : `${offer.days} days`);
  setListItems('[data-access]', offer.access);
  setElementText('[data-last-request]', offer.lastRequest?.replace(/^y/, 'Y') ?? '');
  requireElement('[data-approve]').hidden = !offer.approve;
  requireElement('[data-once]').hidden = offer.renewable;
  const get = requireElement<HTMLButtonElement>('#get');
  get.onclick = () =>
    void attempt(get, async () => {
      const keys = await createKeys();
      await complete({ id, ticket: offer.ticket, keys: savedProgress()?.keys ?? keys });
    });
  document.querySelector('#more')?.addEventListener('submit', (event) => {
    event.preventDefault();
    void attempt(requireElement('#more button'), async () => {
      await post(`${base}/request/role`, { ...fieldValues(['role', 'reason', 'until']), id, ticket: offer.ticket });
      // The offer stays, because the user may not have a kit yet.
      requireElement('#another').hidden = true;
      requireElement('#sent').hidden = false;
      requireElement('#sent h2').focus();
    });
  });
  show('offer');
  setElementText('#problem', clockWarning(offer));
}

async function sendRequest(): Promise<void> {
  const fresh = { keys: await createKeys(), ticket: newSecret() };
  const begun = savedProgress();
  if (begun !== undefined) return complete(begun);
  const { keys, ticket } = unfinished.read() ?? fresh;
  const fields = fieldValues(['name', 'role', 'reason']);
  unfinished.write({ keys, ticket, fields });
  lastRejection.write(null);
  const body = { ...fields, ticket, key: keys.publicKey, device: deviceName() };
  const { id, name, role } = await post<Record<'id' | 'name' | 'role', string>>(`${base}/request`, body).catch(
    (error: unknown) => {
      if (error instanceof PortalRejectionError && savedProgress() === undefined) forget(keys);
      throw error;
    },
  );
  await complete({ id, ticket, keys, requested: { ...fields, name, role } });
}

/** Continues where the page was before a reload, or where another tab is. */
function resume(): void {
  const [progress, unconfirmed, rejection] = [savedProgress(), unfinished.read(), lastRejection.read()];
  const button = requireElement<HTMLButtonElement>('form button');
  if (progress !== undefined) void attempt(button, () => complete(progress));
  else if (unconfirmed !== null && 'fields' in unconfirmed) {
    fillForm(unconfirmed.fields);
    void attempt(button, sendRequest);
  } else if (way === 'sign-in') form.requestSubmit();
  else if (way === 'request' && rejection !== null) showEnding(rejection);
  else placeErrorsIn(form);
}

form.addEventListener('submit', (event) => {
  event.preventDefault();
  void attempt(requireElement('form button'), way === 'request' ? sendRequest : enterCode);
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
resume();
