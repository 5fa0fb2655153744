// Command lines and scripts for machines with curl and openssl, but without quorate.

import { shellArgument, shellWord, templateFile } from '#templates';
import { linkTo, type Target } from './contact.js';

const curlPin = ({ pin }: Pick<Target, 'pin'>): string =>
  pin === undefined ? '' : `sha256//${Buffer.from(pin, 'base64url').toString('base64')}`;

/** The options with which curl accepts this portal, and no other server. */
export const curlOptions = (target: Pick<Target, 'pin'>): string =>
  target.pin === undefined ? '-sS' : `-sSk --pinnedpubkey ${shellWord(curlPin(target))}`;

/** Does the same as `quorate join`. @param path where it sends the code or token, and the public key */
export function joinScript(target: Target, path: string, credential: 'code' | 'token'): string {
  const variables = `url=${shellWord(target.url + path)} pin=${shellWord(curlPin(target))} credential=${credential}`;
  return templateFile('kit/join.sh').replace('\n', () => `\n${variables}\n`);
}

/** Run in the folder of a kit of the first release, this replaces its script and renews it. */
export const upgradeLine = (target: Target): string =>
  `curl -f ${curlOptions(target)} ${shellArgument(`${target.url}/renew/script`)} -o renew.sh && sh renew.sh --portal ${shellWord(linkTo(target, '/'))}`;
