// The steps of a sign-in, for browsers and terminals.

import { setTimeout as delay } from 'node:timers/promises';
import { WizardError } from '../../../util/errors/errors.ts';
import { generateInvitationCode, normalizeCode } from '../../codes.ts';
import type { PortalContext } from '../../context.ts';
import { endedError } from '../../errors.ts';
import { Sessions } from '../../sessions.ts';
import { noAccessError, type OidcAccount } from './account.ts';
import type { AuthorizationChecks, OidcProvider } from './provider.ts';

/** How long a user may take to sign in, and then to create the key. */
export const signInLifetimeMs = 10 * 60_000;
const maxBrowsers = 10_000;
/** Limits concurrent terminal sign-ins, because the portal polls the provider for each. */
const maxTerminals = 100;
/** The duration of one long poll by a terminal. */
const waitMs = 15_000;

export const terminalSignInPath = '/sign-in/terminal';

/** The admission of a user who has signed in. With its code they continue like an invited user. */
export interface AdmissionCode {
  readonly id: string;
  readonly code: string;
}

/** The address at which a browser signs in, and the ticket with which it comes back. */
export interface BrowserSignIn {
  readonly address: string;
  readonly state: string;
  readonly ticket: string;
}

interface Browser {
  readonly checks: AuthorizationChecks;
  readonly consent: boolean;
  /** The code of the terminal on whose behalf the browser signs in, if any. */
  readonly terminal: string | undefined;
  /** Set once the browser is back. The provider accepts its code only once, so a repeated callback gets this result. */
  outcome?: Promise<Outcome> | undefined;
}

type Outcome = AdmissionCode | BrowserSignIn | undefined;

type Handover = (entry: Promise<AdmissionCode>) => void;

interface Terminal {
  readonly entry: Promise<AdmissionCode>;
  readonly stop: AbortController;
}

const unknownTerminalError = (): WizardError =>
  noAccessError(
    'an unknown code of a terminal',
    'no sign-in is pending for this code',
    'check it, or run the command again',
  );

export class SignInFlows {
  readonly #context: PortalContext;
  readonly #provider: OidcProvider;
  readonly #admit: (account: OidcAccount) => Promise<AdmissionCode>;
  readonly #browsers = new Sessions<Browser>(signInLifetimeMs, maxBrowsers);
  readonly #terminals = new Sessions<Terminal>(signInLifetimeMs, maxTerminals, ({ stop }) => stop.abort());
  /** The terminals that wait for a browser, by the code that each one shows. */
  readonly #handovers = new Sessions<Handover>(signInLifetimeMs, maxTerminals);
  readonly #closing = new AbortController();

  constructor(context: PortalContext, provider: OidcProvider, admit: (account: OidcAccount) => Promise<AdmissionCode>) {
    this.#context = context;
    this.#provider = provider;
    this.#admit = admit;
  }

  close(): void {
    this.#closing.abort();
  }

  async start(consent = false, terminal?: string): Promise<BrowserSignIn> {
    const { address, checks } = await this.#provider.start(consent);
    return {
      address,
      state: checks.expectedState,
      ticket: this.#browsers.add({ checks, consent, terminal }, this.#context.now()),
    };
  }

  /**
   * Starts a browser's sign-in for the terminal that shows this code. The code is valid until a sign-in is complete.
   * @throws {@link WizardError} `not-invited`
   */
  startForTerminal(code: string): Promise<BrowserSignIn> {
    const terminal = normalizeCode(code);
    if (this.#handovers.find(terminal, this.#context.now()) === undefined) throw unknownTerminalError();
    return this.start(false, terminal);
  }

  /**
   * Completes a browser's sign-in.
   * @returns The admission; another sign-in if the provider needs a consent; or undefined if a terminal continues.
   * @throws {@link WizardError} `not-invited`, `not-running`
   */
  async finish(ticket: string, search: string): Promise<Outcome> {
    const started = this.#browsers.find(ticket, this.#context.now());
    if (started === undefined) throw endedError('sign-in', 'unknown', 'a callback with an unknown state');
    started.outcome ??= this.#redeem(started, search).catch((error: unknown) => {
      // After an outage, the provider may still accept the code.
      if (error instanceof WizardError && error.code === 'not-running') started.outcome = undefined;
      throw error;
    });
    return started.outcome;
  }

  async #redeem({ checks, consent, terminal }: Browser, search: string): Promise<Outcome> {
    const account = await this.#provider.finish(search, checks);
    if (account.needsConsent === true && !consent) return this.start(true, terminal);
    if (terminal === undefined) return this.#admit(account);
    const handOver = this.#handovers.take(terminal, this.#context.now());
    if (handOver === undefined) throw unknownTerminalError();
    const entry = this.#admit(account);
    handOver(entry);
    await entry;
    return undefined;
  }

  /** Starts a terminal's sign-in. The user then opens the returned address in any browser, and enters the code. */
  async startTerminal(): Promise<{ readonly address: string; readonly code: string; readonly ticket: string }> {
    const stop = new AbortController();
    const { hasDeviceFlow } = await this.#provider.discover();
    const { entry, ...shown } = await (hasDeviceFlow ? this.#atProvider(stop.signal) : this.#atPortal());
    // Avoids an unhandled rejection: the terminal may never poll for the result.
    entry.catch(() => {});
    return { ...shown, ticket: this.#terminals.add({ entry, stop }, this.#context.now()) };
  }

  /** @returns undefined while the user has not signed in */
  async finishTerminal(ticket: string): Promise<AdmissionCode | undefined> {
    const terminal = this.#terminals.find(ticket, this.#context.now());
    if (terminal === undefined)
      throw noAccessError('an unknown terminal', 'this sign-in has expired', 'run the command again');
    const found = await Promise.race([terminal.entry, delay(waitMs, undefined, { ref: false })]);
    if (found !== undefined) this.#terminals.take(ticket, this.#context.now());
    return found;
  }

  /** Uses the provider's device flow (RFC 8628). A provider may support that flow, but not allow it for this client. */
  async #atProvider(stop: AbortSignal): Promise<{ address: string; code: string; entry: Promise<AdmissionCode> }> {
    try {
      const { account, ...shown } = await this.#provider.startDevice(
        AbortSignal.any([this.#closing.signal, stop, AbortSignal.timeout(signInLifetimeMs)]),
      );
      return { ...shown, entry: account.then(this.#admit) };
    } catch (error) {
      if (!(error instanceof WizardError)) throw error;
      this.#context.log('no device sign-in', { reason: error.details.reason });
      return this.#atPortal();
    }
  }

  /** Emulates the device flow with a portal page that leads to the browser sign-in. */
  #atPortal(): { address: string; code: string; entry: Promise<AdmissionCode> } {
    const code = generateInvitationCode();
    const entry = new Promise<AdmissionCode>((resolve) =>
      this.#handovers.add(resolve, this.#context.now(), normalizeCode(code)),
    );
    return { address: this.#context.files.contact.url + terminalSignInPath, code, entry };
  }
}
