// Exchanges the token of an administrator's link for a session.

import { newSecret, PortalRejectionError, post, requireElement, Saved, showError } from './page.ts';

/** With this secret, the tab can repeat a request whose response was lost. */
const savedSecret = new Saved<string>('sessionStorage');
const tab = savedSecret.read() ?? newSecret();
savedSecret.write(tab);

/** The token stays in the address until the portal has responded, so that a reload tries again. */
async function signIn(): Promise<void> {
  try {
    await post(location.pathname, { token: location.hash.slice(1), tab });
    location.replace(requireElement('main').dataset.next ?? '/');
  } catch (error) {
    if (error instanceof PortalRejectionError) history.replaceState(null, '', location.pathname);
    showError(error);
  }
}

// Pasting another link into this tab changes only the fragment, which loads no page.
addEventListener('hashchange', () => void signIn());
void signIn();
