// Decides whether a revocation file from an untrusted source may replace the one in use.

import type { Certificate } from '../x509/certificate.ts';
import { derTags, tryParseDer } from '../x509/der.ts';
import { type RevocationListFields, readRevocationListFields } from '../x509/fields.ts';
import { toPem } from '../x509/pem.ts';
import { isCrlSignedBy } from './revocation.ts';

const crlNumberOid = '2.5.29.20';

/** The CRL number, which increases with each list of an issuer. 0 if the list has none. */
export function crlNumberOf({ extensions }: Pick<RevocationListFields, 'extensions'>): number {
  // A DER INTEGER: tag, length, value.
  const number = extensions?.find(({ oid }) => oid === crlNumberOid)?.value.subarray(2);
  return number === undefined ? 0 : Number.parseInt(number.toString('hex'), 16);
}

const isDer = (file: Buffer): boolean => file[0] === derTags.sequence;

/** Returns the lists of a file in DER. Empty if a PEM file has anything but the blocks as Quorate writes them. */
function splitLists(file: Buffer): readonly Buffer[] {
  if (isDer(file)) return [file];
  const text = file.toString('latin1');
  const bodies = text.split('-----').filter((_, at) => at % 4 === 2);
  const lists = bodies.map((body) => Buffer.from(body, 'base64'));
  return lists.map((der) => toPem('X509 CRL', der)).join('') === text ? lists : [];
}

function follows(offered: Buffer, present: Buffer, authorities: readonly Certificate[]): boolean {
  const [next, last] = [offered, present].map((der) => tryParseDer(() => readRevocationListFields(der)));
  if (next === undefined || last === undefined) return false;
  return (
    crlNumberOf(next) > crlNumberOf(last) &&
    // A lost copy of the CA's folder may have reached a higher number, without the later revocations.
    Number(next.thisUpdate.date) >= Number(last.thisUpdate.date) &&
    // The signature does not cover this field, and etcd can't read a list in which the two differ.
    next.algorithm.whole.equals(next.innerAlgorithm.whole) &&
    authorities.some((each) => isCrlSignedBy(present, each) && isCrlSignedBy(offered, each))
  );
}

/**
 * Whether `offered` has a newer list for each list in `present`, from the same CA, in the same order and encoding. No
 * other trusted CA can therefore replace a list, and no list of a CA rotation can be left out.
 * @param authorities - Certificates among which the signers of `present` are.
 */
export function isNewerCrl(offered: Buffer, present: Buffer, authorities: readonly Certificate[]): boolean {
  const [next, last] = [splitLists(offered), splitLists(present)];
  if (isDer(offered) !== isDer(present) || next.length !== last.length || last.length === 0) return false;
  return last.every((list, at) => follows(next[at] ?? list, list, authorities));
}
