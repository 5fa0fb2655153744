import test from 'ava';
import type { LedgerEntry, RevocationReason } from '../../../pki/index.ts';
import { sharesKitWithPassword } from '../../../wizard/operations/credentials/end.ts';

/** The certificate was issued in 2002, and any revocation was in 2004. */
const rows: readonly (readonly [reason: RevocationReason | undefined, replacedAt: string, isExposed: boolean])[] = [
  [undefined, '2005', true],
  ['key-compromise', '', true],
  ['key-compromise', '2001', true],
  ['key-compromise', '2003', false],
  ['superseded', '2003', true],
  ['superseded', '2005', false],
];

for (const [reason, replacedAt, isExposed] of rows)
  test(`a password of ${replacedAt || 'no known date'}, beside a certificate that is ${reason ?? 'valid'}`, (t) => {
    const entry = { at: '2002', ...(reason && { revocation: { reason, at: '2004' } }) } as LedgerEntry;
    t.is(sharesKitWithPassword(entry, replacedAt), isExposed);
  });
