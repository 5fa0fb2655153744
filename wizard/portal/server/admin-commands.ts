// The commands that end access, for an administrator to copy. The portal can't run them, because they need DIR.

import type { Device } from '../../access/records/devices.ts';
import { rootUserAndRole } from '../../plan/plan.ts';
import { command } from '../../util/errors/hints.ts';
import { html, type Markup } from '../pages/page.ts';
import type { Person } from './people.ts';

/**
 * etcdctl accepts any name. One that begins with a hyphen must not become an option, and one with control characters
 * gets no command, because a browser or a terminal would change it.
 */
function copyable(purpose: string, words: string, ...values: readonly string[]): Markup | '' {
  if (values.some((value) => /[\p{C}\u2028\u2029]/u.test(value))) return '';
  const line = command(words, ...(values.some((value) => value.startsWith('-')) ? ['--'] : []), ...values);
  return html`<div class="command"><small>${purpose}</small><code>${line}</code><button type="button" class="plain small" aria-label="Copy ${line}" data-copy hidden>Copy</button></div>`;
}

export const deviceCommand = ({ id, state }: Device): Markup | '' =>
  state === 'revoked'
    ? ''
    : html`<details class="commands"><summary>Revoke</summary>${copyable('If this device is lost or stolen', 'device revoke', id)}</details>`;

export function userCommands({ name, owner, grants }: Person): Markup | '' {
  if (name === rootUserAndRole) return '';
  const lines = [
    owner === 'store' ? '' : copyable("To revoke and replace all of the user's kits", 'user reset', name),
    ...grants.map(({ role, source }) =>
      source === 'sign-in' ? '' : copyable(`To revoke the role ${role}`, 'user revoke', name, role),
    ),
    copyable('To remove the user', 'user remove', name),
  ].filter((line) => line !== '');
  return lines.length === 0 ? '' : html`<details class="commands"><summary>End access</summary>${lines}</details>`;
}
