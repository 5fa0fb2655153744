// What `quorate invite` prints for one user.

import type { UserAccess } from '../../../../access/resulting.ts';
import { currentTransport } from '../../../../members/client/transport.ts';
import type { PortalEndpoint } from '../../../../operations/portal/contact.ts';
import { hostOfUrl, httpsPortOf, isLoopback } from '../../../../plan/address.ts';
import { printSummary } from '../../result.ts';
import type { Terminal } from '../../terminal.ts';
import { accessFact } from '../resulting-access.ts';
import { formatGrantExpiry } from '../until.ts';

interface Invitation {
  readonly name: string;
  readonly roles: readonly string[];
  /** When the last of the roles expires. */
  readonly until: string | undefined;
  readonly link: string;
  readonly code: string;
  readonly ends: string;
  /** The shell command that joins the cluster on a machine without Quorate. */
  readonly terminal: string;
}

/** Splits a colon-separated SHA-256 fingerprint into two lines. */
const fingerprintLine = /.{1,48}/g;

/**
 * Prints an invitation's link and code, with instructions for sending them.
 * @param access - The user's resulting access, or undefined if the store could not be read.
 */
export function printInvitation(
  terminal: Terminal,
  invitation: Invitation,
  access: UserAccess | undefined,
  portal: PortalEndpoint,
): void {
  const { name, link, code, ends, until } = invitation;
  const roles = invitation.roles.join(', ') || '(none)';
  printSummary(terminal, {
    headline: `invited ${name} as ${roles}${until === undefined ? '' : `, ${formatGrantExpiry(until)}`}`,
    facts: access === undefined ? [] : [accessFact(access.roles)],
  });
  // Scripts read the link, the code and the commands from these lines.
  if (!terminal.isBrief) {
    terminal.result(link);
    terminal.say(`code: ${code}`);
    terminal.say(`send ${name} the link, and share the code over a separate channel, such as by phone`);
    terminal.say(`valid once, until ${ends}`);
    terminal.say(`in a terminal: quorate join '${link}'`);
    terminal.sayCommands(`without quorate: ${invitation.terminal}`);
    return;
  }
  terminal.heading(`Send this to ${name}`);
  terminal.say(`  Paste this line into a terminal. It verifies the portal, and works once, until ${ends}.`);
  terminal.snippet([invitation.terminal]);
  terminal.say('  Or open this link in a browser, or run quorate join with it.');
  terminal.snippet([link]);
  if (portal.pin !== undefined) {
    terminal.say("  A browser warns about the page's certificate. Its fingerprint must be");
    for (const line of portal.fingerprint.match(fingerprintLine) ?? []) terminal.say(`  ${line}`);
  }
  terminal.say(terminal.paint('dim', `--- end of the message to ${name} ---`));
  terminal.heading('Share the code separately, such as by phone');
  terminal.snippet([code]);
}

/** Warns if the portal was reachable only through an SSH tunnel, because the invited user may be unable to reach it. */
export async function explainReach(terminal: Terminal, { url }: PortalEndpoint, isRunning: boolean): Promise<void> {
  const host = hostOfUrl(new URL(url));
  const port = httpsPortOf(new URL(url));
  if (!isLoopback(host) && isRunning && (await currentTransport().socketFor(host, port)) !== undefined)
    terminal.warn(
      `this machine reached the portal through SSH. The link works only from a network that reaches port ${port} of ${host}`,
    );
}
