import { createHash, createPublicKey } from 'node:crypto';
import { spokenFingerprint } from '#pki';
import { html, Markup, page } from '../../pages/page.js';
import { linkTo, type PortalEndpoint } from '../contact.js';
import type { Entry } from '../enrolment/sign-in/sign-in.js';
import type { IssuedCertificate, KnownInvitation } from '../records/invitations.js';

// The portal's pages. They load nothing from elsewhere; the script is browser/join.ts.

const style = `
:root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif; }
body { margin: 0 auto; padding: 1rem; max-width: 40rem; }
h1 { font-size: 1.5rem; line-height: 1.25; overflow-wrap: anywhere; }
h2 { font-size: 1.15rem; margin: 1.5rem 0 .5rem; }
input { font: inherit; padding: .5rem .6rem; border: 1px solid #888; border-radius: .3rem; width: 12rem; max-width: 100%; box-sizing: border-box; }
input[name=code] { font-family: ui-monospace, monospace; text-transform: uppercase; letter-spacing: .08em; }
button, a.button { font: inherit; padding: .5rem 1rem; border: 0; border-radius: .3rem; color: #fff; background: #1d5fbf; cursor: pointer; }
a.button { display: inline-block; text-decoration: none; }
button.plain { background: none; color: inherit; border: 1px solid #888; padding: .2rem .6rem; font-size: .9rem; }
button:disabled { opacity: .6; cursor: progress; }
:focus-visible { outline: 3px solid #e0890b; outline-offset: 2px; }
label { display: block; margin: 0 0 .4rem; }
pre { background: #8882; padding: .7rem; border-radius: .3rem; overflow-x: auto; margin: .4rem 0; }
code { font-family: ui-monospace, monospace; overflow-wrap: anywhere; }
[role=alert]:not(:empty) { border-left: 4px solid #d0453a; padding: .4rem .8rem; margin: 1rem 0; }
.quiet { opacity: .8; font-size: .92rem; }
.scroll { overflow-x: auto; }
table { border-collapse: collapse; } th, td { text-align: left; padding: .35rem .8rem .35rem 0; border-bottom: 1px solid #8884; vertical-align: top; }
[hidden] { display: none; }
`;

const styleHash = createHash('sha256').update(style).digest('base64');

/** Sent with every page: only the portal's own script runs, and no other site can show the page in a frame. */
export const pagePolicy = [
  "default-src 'none'",
  "script-src 'self'",
  "connect-src 'self'",
  `style-src 'sha256-${styleHash}'`,
  "form-action 'self'",
  "base-uri 'none'",
  "frame-ancestors 'none'",
].join('; ');

const portalPage = (title: string, content: Markup, script = html``): string =>
  page(title, content, html`<style>${new Markup(style)}</style>${script}`);

/**
 * The same page for every link, whether there is such an invitation or not.
 * @param entry of somebody who has signed in with the company's account
 */
export const joinPage = (cluster: string, entry?: Entry): string =>
  portalPage(
    `Access to ${cluster}`,
    html`<main>
<h1>Access to ${cluster}</h1>
<form id="enter" data-id="${entry?.id ?? ''}">
<label for="code">The code that you were given with this link</label>
<input id="code" name="code" value="${entry?.code ?? ''}" required maxlength="20" autocomplete="one-time-code" autocapitalize="characters" spellcheck="false" autofocus>
<button>Continue</button>
</form>
<section id="offer" hidden>
<h2 tabindex="-1">You get access as <span data-name></span></h2>
<ul data-access></ul>
<p>Your key is made in this browser and never leaves your machine. The certificate is valid for <span data-days></span>.</p>
<p data-approve hidden>An administrator has to approve your key first.</p>
<p><button type="button" id="get">Make my key and download</button></p>
</section>
<section id="waiting" hidden>
<h2 tabindex="-1">Waiting for an administrator</h2>
<p>Tell them the fingerprint of your key: <code data-fingerprint></code></p>
<p class="quiet">Leave this page open. It goes on by itself.</p>
</section>
<section id="done" hidden>
<h2 tabindex="-1">You have access</h2>
<p><a data-file></a> was downloaded. Whoever has it can sign in as you. Copy these lines into a terminal; they need <code>etcdctl</code>.</p>
<h3>Linux and macOS</h3>
<pre data-lines="sh"></pre>
<button type="button" class="plain" data-copy="sh">Copy</button>
<h3>Windows, in PowerShell</h3>
<pre data-lines="powershell"></pre>
<button type="button" class="plain" data-copy="powershell">Copy</button>
</section>
<p id="problem" role="alert"></p>
<noscript><p>This page needs JavaScript, to make your key. Your invitation also has a line for a terminal.</p></noscript>
<p class="quiet">To be sure that this is the portal of ${cluster}, compare the SHA-256 fingerprint of its certificate, which your browser shows beside the address, with the one in your invitation.</p>
</main>`,
    html`<script src="/join.js" defer></script>`,
  );

const shownDate = (time: string): string => time.slice(0, 16).replace('T', ' ');

const stateWords = { open: 'invited', waiting: 'waits for approval', approved: 'approved', joined: 'joined' } as const;

/** For administrators: who was invited and joined, what waits for approval, and what ends soon. */
export function peoplePage(
  cluster: string,
  invitations: readonly KnownInvitation[],
  certificates: readonly IssuedCertificate[],
  now: Date,
): string {
  const state = ({ state, ends }: KnownInvitation): string =>
    state !== 'joined' && Date.parse(ends) < now.getTime() ? 'ended unused' : stateWords[state];
  const approval = ({ id, name, state, key }: KnownInvitation): Markup =>
    state !== 'waiting' || key === undefined
      ? html``
      : html`<form method="post" action="/people"><input type="hidden" name="id" value="${id}"><input type="hidden" name="key" value="${key}">
<p>Ask ${name} by phone whether the fingerprint is <code>${spokenFingerprint(createPublicKey(key))}</code></p><button>Approve the key of ${name}</button></form>`;
  const last = new Map(certificates.toSorted((a, b) => a.ends.localeCompare(b.ends)).map((each) => [each.name, each]));
  const soonest = [...last.values()].toSorted((a, b) => a.ends.localeCompare(b.ends));
  return portalPage(
    `People of ${cluster}`,
    html`<main><h1>People of ${cluster}</h1>
<h2>Invitations</h2>
<div class="scroll"><table><thead><tr><th scope="col">user</th><th scope="col">state</th><th scope="col">invited by</th><th scope="col">link ends</th></tr></thead><tbody>
${invitations.map((each) => html`<tr><th scope="row">${each.name}</th><td>${state(each)}${approval(each)}</td><td>${each.by}</td><td>${shownDate(each.ends)}</td></tr>`)}
</tbody></table></div>
<h2>Certificates</h2>
<div class="scroll"><table><thead><tr><th scope="col">user</th><th scope="col">ends</th></tr></thead><tbody>
${soonest.map(({ name, ends }) => html`<tr><th scope="row">${name}</th><td>${shownDate(ends)}${Date.parse(ends) < now.getTime() ? ', ended' : ''}</td></tr>`)}
</tbody></table></div>
<p class="quiet">Times are UTC. Certificates are renewed by themselves; one that is about to end belongs to somebody who does not use it.</p></main>`,
  );
}

/** @param contact of a portal where people sign in with the company's account */
export const startPage = (cluster: string, contact?: PortalEndpoint): string =>
  portalPage(
    `Access to ${cluster}`,
    html`<main><h1>Access to ${cluster}</h1>
${
  contact === undefined
    ? ''
    : html`<p>To get access, sign in with your company's account.</p>
<p><a class="button" href="/sign-in">Sign in</a></p>
<p class="quiet">In a terminal: <code>quorate join '${linkTo(contact, '/')}'</code></p>
<h2>If you were invited</h2>`
}
<p>To get access, open the link of your invitation. An administrator makes one with <code>quorate invite NAME --role ROLE</code>.</p></main>`,
  );

/** Why a page can't be shown. */
export const problemPage = (cluster: string, words: string): string =>
  portalPage(
    `Access to ${cluster}`,
    html`<main><h1>Access to ${cluster}</h1><p role="alert">${words}</p><p><a href="/">Back to the start</a></p></main>`,
  );
