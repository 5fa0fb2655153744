// Command lines and scripts for machines with curl and openssl, but without quorate.

import { quoteShell, quoteShellIfNeeded, templateFile } from '#templates';
import type { PortalAddress } from './contact.ts';
import { kitFolderSuffix } from './kit-name.ts';

const curlPin = ({ pin }: Pick<PortalAddress, 'pin'>): string =>
  pin === undefined ? '' : `sha256//${Buffer.from(pin, 'base64url').toString('base64')}`;

/** The options with which curl accepts this portal, and no other server. */
export const curlOptions = (target: Pick<PortalAddress, 'pin'>): string =>
  target.pin === undefined ? '-sS' : `-sSk --pinnedpubkey ${quoteShell(curlPin(target))}`;

/**
 * How many times a user is prompted for the code. The portal allows more attempts, so that the command can be repeated.
 */
export const maxTypedCodes = 3;

/** Defines variables after the first line of a shell script. */
export function withShellVariables(script: string, values: Readonly<Record<string, string>>): string {
  const variables = Object.entries(values).map(([name, value]) => `${name}=${quoteShell(value)}`);
  return script.replace('\n', () => `\n${variables.join(' ')}\n`);
}

/**
 * Returns a shell script that does the same as `quorate join`.
 * @param path - The portal path under which the script sends the code or token, and the public key.
 */
export const joinScript = (
  target: PortalAddress,
  { cluster, curve }: Readonly<Record<'cluster' | 'curve', string>>,
  path: string,
  credential: 'code' | 'token',
): string =>
  withShellVariables(templateFile('kit/join.sh'), {
    portal: target.url,
    url: target.url + path,
    pin: curlPin(target),
    credential,
    tries: String(maxTypedCodes),
    cluster,
    curve,
    suffix: kitFolderSuffix(target.url),
  });

/**
 * Returns the shell command that accepts an invitation on a machine without Quorate. It passes -f to curl, so that an
 * error page is not run as a script.
 *
 * A pipeline has the exit code of its last command, and sh exits with 0 on empty input. curl writes the text of -w also
 * after a failure, so sh then exits with 1. The complete script never reaches that text.
 */
export const joinCommandLine = (portal: PortalAddress, id: string): string =>
  `curl ${curlOptions(portal).replace('-', '-f')} -w '\\nexit 1' ${quoteShellIfNeeded(`${portal.url}/join/${id}/script`)} | sh`;
