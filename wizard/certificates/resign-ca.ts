// Shell lines that sign a root certificate again. Its key and subject stay, so the certificates below it remain valid.

import { quoteShellIfNeeded } from '#templates';

export interface RootCaPaths {
  readonly certificate: string;
  /** Undefined if it is not on this machine. */
  readonly key: string | undefined;
}

const extensionDays = 3650;

function signAgainLine({ certificate, key = 'CA-KEY' }: RootCaPaths, options: string, out: string): string {
  const [from, signer, to] = [certificate, key, out].map(quoteShellIfNeeded);
  return `openssl x509 -in ${from} -signkey ${signer} ${options} -out ${to}`;
}

export const extendCaLine = (ca: RootCaPaths, out: string): string => signAgainLine(ca, `-days ${extensionDays}`, out);

export const addKeyUsageLine = (ca: RootCaPaths, out: string): string =>
  `echo keyUsage=critical,keyCertSign,cRLSign | ${signAgainLine(ca, '-preserve_dates -extfile /dev/stdin', out)}`;
