import { command } from '../commands.ts';
import type { Certificate } from '../x509/certificate.ts';
import { dayMs } from '../x509/certificate.ts';
import type { Finding } from './finding.ts';

const maxRenewalDays = 30;

/** Whole days until notAfter. Negative once expired. */
export const daysLeft = ({ notAfter }: Pick<Certificate, 'notAfter'>, now: Date): number =>
  Math.floor((notAfter.getTime() - now.getTime()) / dayMs);

/**
 * Returns when a certificate is due for renewal. All commands use this rule: 30 days before it expires, or, if it is
 * valid for less than 90 days, when a third of its lifetime is left.
 */
export function renewalTime({ notBefore, notAfter }: Pick<Certificate, 'notBefore' | 'notAfter'>): Date {
  const life = notAfter.getTime() - notBefore.getTime();
  return new Date(notAfter.getTime() - Math.min(maxRenewalDays * dayMs, life / 3));
}

/**
 * Returns when unattended renewal begins: once a third of the lifetime is left. A failing renewal is then noticed long
 * before the certificate expires.
 */
export const earlyRenewalTime = ({ notBefore, notAfter }: Pick<Certificate, 'notBefore' | 'notAfter'>): Date =>
  new Date(notAfter.getTime() - (notAfter.getTime() - notBefore.getTime()) / 3);

export const renewAuthorityHint = (): string =>
  `extend the CA's certificate with the same key and run ${command('cert ca-install FILE')}, or replace the CA: ${command('cert rotate-ca')}`;

export function dateFindings(leaf: Certificate, path: string, now: Date): Finding[] {
  const left = daysLeft(leaf, now);
  const at = { path, daysLeft: left } as const;
  const hintFor = (advice: string): string =>
    leaf.isAuthority ? renewAuthorityHint() : `${advice}: ${command('cert renew')}`;
  if (now >= leaf.notAfter) {
    const message = `expired at ${leaf.notAfter.toISOString()}`;
    const hint = hintFor('issue it again');
    return [{ ...at, code: 'expired', severity: 'error', message, hint }];
  }
  if (now < leaf.notBefore) {
    const message = `not valid before ${leaf.notBefore.toISOString()}, and the clock says ${now.toISOString()}`;
    return [
      {
        path,
        code: 'not-yet-valid',
        severity: 'error',
        message,
        hint: 'set the clock of this machine: timedatectl set-ntp true',
      },
    ];
  }
  if (now < renewalTime(leaf)) return [];
  const message = `expires in ${left} days`;
  const hint = hintFor('renew it before that');
  return [{ ...at, code: 'expires-soon', severity: 'warning', message, hint }];
}
