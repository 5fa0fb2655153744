// Command lines and scripts for machines with curl and openssl, but without quorate.

import { quoteShell, quoteShellIfNeeded, templateFile } from '#templates';
import { type PortalAddress, portalLink } from './contact.js';
import { kitFolderSuffix } from './kit-name.js';

const curlPin = ({ pin }: Pick<PortalAddress, 'pin'>): string =>
  pin === undefined ? '' : `sha256//${Buffer.from(pin, 'base64url').toString('base64')}`;

/** The options with which curl accepts this portal, and no other server. */
export const curlOptions = (target: Pick<PortalAddress, 'pin'>): string =>
  target.pin === undefined ? '-sS' : `-sSk --pinnedpubkey ${quoteShell(curlPin(target))}`;

/** Does the same as `quorate join`. @param path where it sends the code or token, and the public key */
export function joinScript(
  target: PortalAddress,
  { cluster, curve }: Readonly<Record<'cluster' | 'curve', string>>,
  path: string,
  credential: 'code' | 'token',
): string {
  const values = {
    url: target.url + path,
    pin: curlPin(target),
    credential,
    cluster,
    curve,
    suffix: kitFolderSuffix(target.url),
  };
  const variables = Object.entries(values)
    .map(([name, value]) => `${name}=${quoteShell(value)}`)
    .join(' ');
  return templateFile('kit/join.sh').replace('\n', () => `\n${variables}\n`);
}

/** Run in the folder of a kit of the first release, this replaces its script and renews it. */
export const scriptUpgradeCommand = (target: PortalAddress): string =>
  `curl -f ${curlOptions(target)} ${quoteShellIfNeeded(`${target.url}/renew/script`)} -o renew.sh && sh renew.sh --portal ${quoteShell(portalLink(target, '/'))}`;

/** Accepts an invitation on a machine without Quorate. */
export const joinCommandLine = (portal: PortalAddress, id: string): string =>
  `curl ${curlOptions(portal)} ${portal.url}/join/${id}/script | sh`;
