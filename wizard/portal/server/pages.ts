// The portal's pages for users. They load nothing from elsewhere; their script is browser/join.ts.

import { etcdctlSources, reloadExample } from '#templates';
import { storeCallOptions } from '../../access/records/sealed.ts';
import { readRolePermissions } from '../../members/client/permissions.ts';
import { basePathOf, portalLink } from '../../operations/portal/contact.ts';
import { kitFolderSuffix } from '../../operations/portal/kit-name.ts';
import { joinCommandLine } from '../../operations/portal/script.ts';
import type { PortalContext } from '../context.ts';
import { deviceCurves, deviceKeyTypeOf } from '../device-keys.ts';
import { asSentence, asSentences, type Ending, type Explanation, type Way } from '../endings.ts';
import { maxReasonLength, requestsDisabledError } from '../enrolment/request.ts';
import { type AdmissionCode, terminalSignInPath } from '../enrolment/sign-in/flows.ts';
import type { PortalFiles } from '../files.ts';
import { describePermissions } from '../kit.ts';
import { html, type Markup, renderPage } from '../pages/page.ts';

/** Sent with every page: only the portal's own script runs, and no other site can show the page in a frame. */
export const contentSecurityPolicy = [
  "default-src 'none'",
  "script-src 'self'",
  "connect-src 'self'",
  "style-src 'self'",
  "form-action 'self'",
  "base-uri 'none'",
  "frame-ancestors 'none'",
].join('; ');

export function portalPage(
  { contact }: PortalFiles,
  title: string,
  content: Markup,
  script?: 'join' | 'admin',
): string {
  const base = basePathOf(contact);
  const loaded = script === undefined ? '' : html`<script src="${base}/${script}.js" defer></script>`;
  return renderPage(title, content, html`<link rel="stylesheet" href="${base}/portal.css">${loaded}`);
}

function userPage(files: PortalFiles, content: Markup, script?: 'join'): string {
  const title = `Access to ${files.settings.cluster}`;
  return portalPage(
    files,
    title,
    html`<main data-base="${basePathOf(files.contact)}" data-curve="${deviceCurves[deviceKeyTypeOf(files.authority)].name}">
<h1>${title}</h1>
${content}
</main>`,
    script,
  );
}

const contactLine = ({ settings: { requests } }: PortalFiles): Markup | '' =>
  requests?.contact === undefined ? '' : html`<p>Contact: ${requests.contact}</p>`;

const installSection = ({
  settings,
  contact,
}: PortalFiles): Markup => html`<section id="done" class="card" data-cluster="${settings.cluster}" data-suffix="${kitFolderSuffix(contact.url)}" hidden>
<h2 tabindex="-1">You have access</h2>
<ul data-granted></ul>
<p>Download your kit, unless your browser has saved it already: <a data-file></a></p>
<p>Anyone who has it can sign in as you.</p>
<p data-renewed>Paste these lines into a terminal. They move the kit to your home folder, set up automatic renewal, and test it with <code>etcdctl</code>.</p>
<p data-not-renewed hidden>Your sign-in provider allows no renewal, so <strong>sign in again by <span data-sign-in-by></span></strong>. Paste these lines into a terminal. They move the kit to your home folder, and test it with <code>etcdctl</code>.</p>
<p class="quiet">If the download is in another folder, change the first line. If your browser has unpacked it already, skip the second.</p>
<details id="sh"><summary>Linux and macOS</summary>
<p class="quiet">They need unzip, curl and openssl.</p>
<pre data-lines="sh"></pre>
<button type="button" class="small" data-copy="sh">Copy</button>
<p class="quiet">In each new terminal:</p>
<pre data-load="sh"></pre></details>
<details id="powershell"><summary>Windows, in PowerShell</summary>
<pre data-lines="powershell"></pre>
<button type="button" class="small" data-copy="powershell">Copy</button>
<p class="quiet">In each new terminal:</p>
<pre data-load="powershell"></pre></details>
<details><summary>If you don't have etcdctl</summary>
<ul><li>Debian and Ubuntu: <code>${etcdctlSources.debian}</code></li>
<li>macOS: <code>${etcdctlSources.macos}</code></li>
<li>Other systems: <a href="${etcdctlSources.releases}" target="_blank" rel="noreferrer">etcd's releases</a></li></ul></details>
<details data-renewed><summary>If a service uses the kit</summary>
<p>Most client libraries read the certificate only at startup, and can't reconnect once it has expired. Have each renewal restart or reload the service. In the kit's folder:</p>
<pre>${reloadExample}</pre></details>
<p class="actions"><button type="button" id="forget" class="plain">Remove my key from this browser</button></p>
<p class="quiet">Do that once the kit is installed. Until then, this browser can download the kit again for a limited time.</p>
</section>`;

/** The script shows the form of a request again, so that needs no link. */
function wayOn(files: PortalFiles, way: Way): Markup | '' {
  const base = basePathOf(files.contact);
  if (way === 'sign-in') return html`<p class="actions"><a class="button" href="${base}/sign-in">Sign in again</a></p>`;
  return way === 'request' ? '' : html`<p class="actions"><a href="${base}/">Go to the start page</a></p>`;
}

/** Says why there is no kit. Without an explanation it is hidden, and the script fills it. */
const endedSection = (files: PortalFiles, way: Way, shown?: Explanation & { readonly state: string }): Markup =>
  html`<section id="ended" class="card notice" ${shown === undefined ? html`hidden` : html`data-state="${shown.state}"`}>
<h2 tabindex="-1">${asSentence(shown?.what)}</h2>
<blockquote hidden></blockquote>
<p data-hint>${asSentence(shown?.hint)}</p>
${contactLine(files)}
${wayOn(files, way)}
</section>`;

/** The page sections shown after a code or an access request is submitted. */
const laterSteps = (files: PortalFiles, way: Way): Markup => html`<section id="waiting" class="card" hidden>
<h2 tabindex="-1">Waiting for an administrator</h2>
<p data-requested></p>
<p>An administrator will ask you for the fingerprint of your key:</p>
<p><strong><code data-fingerprint></code></strong></p>
${contactLine(files)}
<p class="quiet">This page continues automatically. You can close it, and open it again in this browser.</p>
${way === 'request' ? html`<p class="actions"><button type="button" id="withdraw" class="plain">Withdraw or correct my request</button></p>` : ''}
</section>
${endedSection(files, way)}
${installSection(files)}
<p id="problem" role="alert"></p>
<noscript><p>This page needs JavaScript to create your key.</p></noscript>`;

const phoneNotice = html`<aside id="phone" class="card notice" hidden>
<h2>Open this link on your computer</h2>
<p>Only the device on which you continue gets a key, and you need a terminal to use it.</p>
</aside>`;

/** The invitation's command. It names no user, because anyone may open the page without the code. */
const commandSection = ({ contact }: PortalFiles, id: string): Markup => html`<section id="command" class="card">
<h2>Paste this line into a terminal</h2>
<p>It is the same line as in your invitation. It asks for your code, installs your client kit, and tests the connection.</p>
<pre data-lines="join">${joinCommandLine(contact, id)}</pre>
<button type="button" data-copy="join">Copy</button>
<p class="quiet">It needs curl, openssl and tar.</p>
<details><summary>If you have Quorate</summary>
<pre>quorate join '${portalLink(contact, `/join/${id}`)}'</pre></details>
</section>`;

const invitationNotice = ({ settings }: PortalFiles): Markup =>
  html`<p id="invited">You are invited to the etcd cluster <strong>${settings.cluster}</strong>.</p>`;

const downloadIntroduction = html`<h2>Or download the kit</h2>
<p>After the code, you see who invited you and which permissions you get, before anything is created.</p>`;

/** The form with which a user who has signed in requests another role. */
function roleRequestForm(files: PortalFiles): Markup | '' {
  const { requests } = files.settings;
  if (requests === undefined) return '';
  return html`<details id="another"><summary>Request another role</summary>
<form id="more" method="post">
<label for="role">Role</label>
<select id="role" name="role">${requests.roles.map((role) => html`<option>${role}</option>`)}</select>
<label for="reason">What do you need it for?</label>
<textarea id="reason" name="reason" required maxlength="${maxReasonLength}" rows="3"></textarea>
<label for="until">Last day of access (optional)</label>
<input id="until" name="until" type="date" max="9999-12-31">
<p class="actions"><button>Send request</button></p>
</form></details>`;
}

const roleRequestSent = (files: PortalFiles): Markup => html`<section id="sent" class="card" hidden>
<h2 tabindex="-1">Your request was sent</h2>
<p>Once an administrator has approved it, your kit gets the role. To see the decision, sign in again or renew your kit.</p>
${contactLine(files)}
</section>`;

const offerSection = (more: Markup | '' = ''): Markup => html`<section id="offer" class="card" hidden>
<h2 tabindex="-1">You get access as <span data-name></span></h2>
<p data-by></p>
<ul data-access></ul>
<p><strong data-last-request></strong></p>
<p>Your key is created in this browser and never leaves your machine. The certificate is valid for <span data-days></span>.</p>
<p data-approve hidden>An administrator has to approve your key first.</p>
<p data-once hidden>Your provider allows no renewal: sign in again when the certificate has expired.</p>
<p class="actions"><button type="button" id="get">Create my key and download</button></p>
${more}
</section>`;

/** The page of an invitation's link. It does not reveal whether the invitation exists. */
export const joinPage = (files: PortalFiles, { id }: Pick<AdmissionCode, 'id'>): string =>
  userPage(
    files,
    html`${invitationNotice(files)}
${phoneNotice}
${commandSection(files, id)}
<form id="enter" class="card" method="post" data-way="invitation">
${downloadIntroduction}
<label for="code">The code that you were given with this link</label>
<input id="code" name="code" required maxlength="20" autocomplete="one-time-code" autocapitalize="characters" spellcheck="false">
<p class="actions"><button>Continue</button></p>
${files.contact.pin === undefined ? '' : html`<p class="quiet">To be sure that this is the right portal, compare the SHA-256 fingerprint of its certificate, which your browser shows beside the address, with the one in your invitation.</p>`}
</form>
${offerSection()}
${laterSteps(files, 'invitation')}`,
    'join',
  );

/** The page after a sign-in. The script submits its form, whose button is for another try. */
export const signedInPage = (files: PortalFiles, { id, code }: AdmissionCode): string =>
  userPage(
    files,
    html`${phoneNotice}
<form id="enter" class="card" method="post" data-way="sign-in" data-id="${id}">
<h2>You are signed in</h2>
<input id="code" type="hidden" name="code" value="${code}">
<p class="actions"><button>Continue</button></p>
</form>
${offerSection(roleRequestForm(files))}
${roleRequestSent(files)}
${laterSteps(files, 'sign-in')}`,
    'join',
  );

/** @throws {@link WizardError} `not-invited` unless the plan allows requests */
export async function requestPage(context: PortalContext): Promise<string> {
  const { files } = context;
  const { requests } = files.settings;
  if (requests === undefined) throw requestsDisabledError();
  const { client } = (await context.connection()).store;
  const option = async (role: string): Promise<Markup> => {
    // The role may not be in the store yet.
    const rights = await readRolePermissions(client, [role], AbortSignal.timeout(storeCallOptions.timeoutMs)).catch(
      () => undefined,
    );
    const allows = rights === undefined ? '' : `Permissions: ${describePermissions(rights).join(', ') || 'none'}`;
    return html`<option value="${role}" data-allows="${allows}">${role}</option>`;
  };
  return userPage(
    files,
    html`${phoneNotice}
<form id="request" class="card" method="post" data-way="request">
<h2>Request access</h2>
<p class="quiet">If you are a user already, ${files.settings.signIn === undefined ? '' : html`<a href="${basePathOf(files.contact)}/sign-in">sign in</a> to request another role, or `}run <code>quorate user request KIT-FOLDER --role ROLE --reason TEXT</code></p>
<label for="name">User name</label>
<input id="name" name="name" required maxlength="64" autocomplete="username" autocapitalize="none" spellcheck="false" autofocus>
<label for="role">Role</label>
<select id="role" name="role" aria-describedby="allows">${await Promise.all(requests.roles.map(option))}</select>
<p id="allows" class="quiet"></p>
<label for="reason">What do you need it for?</label>
<textarea id="reason" name="reason" required maxlength="${maxReasonLength}" rows="3"></textarea>
<p class="quiet">Your key is created in this browser and never leaves your machine.</p>
<p class="actions"><button>Send request</button></p>
</form>
${laterSteps(files, 'request')}`,
    'join',
  );
}

export function startPage(files: PortalFiles): string {
  const { settings, contact } = files;
  const base = basePathOf(contact);
  const signIn = html`<section class="card"><h2>Single sign-on</h2>
<p><a class="button" href="${base}/sign-in">Sign in</a></p>
<p class="quiet">In a terminal: <code>quorate join '${portalLink(contact, '/')}'</code></p></section>`;
  const request = html`<section class="card"><h2>Ask for a role</h2>
<p>An administrator approves or rejects your request.</p>
<p><a class="button" href="${base}/request">Request access</a></p>${contactLine(files)}</section>`;
  const jobs = html`<p class="quiet">In a CI job: <code>quorate join '${portalLink(contact, '/')}' --token-env ID_TOKEN</code></p>`;
  return userPage(
    files,
    html`${settings.signIn === undefined ? '' : signIn}${settings.requests === undefined ? '' : request}
<section class="card"><h2>If you were invited</h2>
<p>Open the link of your invitation. An administrator creates one with <code>quorate invite NAME --role ROLE</code>.</p></section>
${settings.jobs === undefined ? '' : jobs}`,
  );
}

/** @param next - the provider's address, once the code is accepted */
export const terminalSignInPage = (files: PortalFiles, next?: string): string =>
  userPage(
    files,
    next === undefined
      ? html`<form class="card" method="post">
<label for="code">The code that your terminal shows</label>
<input id="code" name="code" required maxlength="20" autocomplete="off" autocapitalize="characters" spellcheck="false" autofocus>
<p class="actions"><button>Continue</button></p>
<p class="quiet">That terminal gets your access. Never type a code that someone has sent you.</p>
</form>`
      : html`<section class="card"><h2>The code is correct</h2>
<p>Sign in with your account, and your terminal gets your access.</p>
<p><a class="button" href="${next}">Sign in</a></p></section>`,
  );

export const messagePage = (files: PortalFiles, message: string): string =>
  userPage(files, html`<p role="status">${message}</p>`);

/** The page for an error on a user's path. After a failed sign-in, it offers another one. */
export function userErrorPage(files: PortalFiles, path: string, explanation: Explanation, ending?: Ending): string {
  if (path === terminalSignInPath) return errorPage(files, asSentences(explanation), path);
  if (!path.startsWith('/sign-in') || files.settings.signIn === undefined)
    return errorPage(files, asSentences(explanation));
  return userPage(files, endedSection(files, 'sign-in', { ...explanation, state: ending ?? 'failed' }));
}

/** The error of a decision may begin with a user's name, which must not be capitalized. */
export const adminErrorPage = (files: PortalFiles, isDecision: boolean, { what, hint }: Explanation): string =>
  isDecision
    ? errorPage(files, asSentences({ what: `your decision failed: ${what}`, hint }), '/people')
    : errorPage(files, asSentences({ what, hint }));

/**
 * The page that explains an error.
 * @param back - the path to return to
 */
const errorPage = (files: PortalFiles, message: string, back = '/'): string =>
  userPage(files, html`<p role="alert">${message}</p><p><a href="${basePathOf(files.contact)}${back}">Back</a></p>`);
