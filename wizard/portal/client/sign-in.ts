import type { PortalAddress } from '../../operations/portal/contact.ts';
import type { AdmissionCode } from '../enrolment/sign-in/flows.ts';
import { requestPortalJson } from './http.ts';

interface Shown {
  readonly address: string;
  readonly code: string;
}

/**
 * Signs in from a terminal: the user types the code at the address, in any browser.
 * @throws {@link WizardError} `not-invited`, `not-running`
 */
export async function signIn(
  target: PortalAddress,
  show: (shown: Shown) => void,
  signal: AbortSignal,
): Promise<AdmissionCode> {
  const { ticket, ...shown } = await requestPortalJson<Shown & { readonly ticket: string }>(
    target,
    '/sign-in/device',
    {},
    signal,
  );
  show(shown);
  for (;;) {
    // Long polling: the portal responds within seconds, even if the sign-in is not finished.
    const answer = await requestPortalJson<AdmissionCode | { readonly waiting: true }>(
      target,
      '/sign-in/device/wait',
      { ticket },
      signal,
    );
    if ('id' in answer) return answer;
  }
}
