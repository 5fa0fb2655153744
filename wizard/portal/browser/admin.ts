// The script of the administration pages. It exchanges the token of a link for a session, and copies commands.

import { newSecret, PortalRejectionError, post, Saved, showError } from './page.ts';

function openLink(next: string): void {
  // With this secret, the tab can repeat a request whose response was lost.
  const savedSecret = new Saved<string>('sessionStorage');
  const tab = savedSecret.read() ?? newSecret();
  savedSecret.write(tab);

  // The token stays in the address until the portal has responded, so that a reload tries again.
  const signIn = async (): Promise<void> => {
    try {
      await post(location.pathname, { token: location.hash.slice(1), tab });
      location.replace(next);
    } catch (error) {
      if (error instanceof PortalRejectionError) history.replaceState(null, '', location.pathname);
      showError(error);
    }
  };

  // Pasting another link into this tab changes only the fragment, which loads no page.
  addEventListener('hashchange', () => void signIn());
  void signIn();
}

/** Copies no line break, so that pasting does not run the command. If the browser refuses, it selects the command. */
async function copyCommand(button: HTMLElement, code: Element): Promise<void> {
  for (const other of document.querySelectorAll('[data-copy]')) other.textContent = 'Copy';
  try {
    await navigator.clipboard.writeText(code.textContent ?? '');
    button.textContent = 'Copied';
  } catch {
    getSelection()?.selectAllChildren(code);
  }
}

const next = document.querySelector('main')?.dataset.next;
if (next !== undefined) openLink(next);

for (const button of document.querySelectorAll<HTMLElement>('[data-copy]')) {
  const code = button.previousElementSibling;
  button.hidden = code === null;
  if (code !== null) button.addEventListener('click', () => void copyCommand(button, code));
}
