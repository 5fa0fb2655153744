// Shell lines that sign a root certificate again. Its key and subject stay, so the certificates below it remain valid.

import { dayMs } from '#pki';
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

/** Keeps the expiry to within a day. The openssl of macOS is LibreSSL, which lacks -preserve_dates. */
export function addKeyUsageLine(ca: RootCaPaths, out: string, notAfter: Date): string {
  const days = Math.max(1, Math.ceil((notAfter.getTime() - Date.now()) / dayMs));
  return `echo keyUsage=critical,keyCertSign,cRLSign | ${signAgainLine(ca, `-days ${days} -extfile /dev/stdin`, out)}`;
}
