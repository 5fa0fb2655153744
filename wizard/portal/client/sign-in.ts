import type { Target } from '../contact.js';
import type { Entry } from '../enrolment/sign-in/flows.js';
import { ask } from './http.js';

interface Shown {
  readonly address: string;
  readonly code: string;
}

/**
 * Signs in from a terminal: the user types the code at the address, in any browser.
 * @throws WizardError `not-invited`, `not-running`
 */
export async function signIn(target: Target, show: (shown: Shown) => void, signal: AbortSignal): Promise<Entry> {
  const { ticket, ...shown } = await ask<Shown & { readonly ticket: string }>(target, '/sign-in/device', {}, signal);
  show(shown);
  for (;;) {
    // Answers within seconds, in any case.
    const answer = await ask<Entry | { readonly waiting: true }>(target, '/sign-in/device/wait', { ticket }, signal);
    if ('id' in answer) return answer;
  }
}
