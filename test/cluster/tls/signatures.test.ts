// Needs its own process: it counts the calls of a method of X509Certificate.
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { isSignedChain, toCertificateId } from '../../../cluster/tls/certificate-id.ts';
import { SignatureCache } from '../../../cluster/tls/signatures.ts';
import { folderOf, issue, makeAuthority } from './certificates.ts';

const read = ({ cert }: { readonly cert: string }): X509Certificate => new X509Certificate(readFileSync(cert));

function countVerifications(t: ExecutionContext): { calls: number } {
  const counter = { calls: 0 };
  const { verify } = X509Certificate.prototype;
  X509Certificate.prototype.verify = function (key) {
    counter.calls += 1;
    return verify.call(this, key);
  };
  t.teardown(() => {
    X509Certificate.prototype.verify = verify;
  });
  return counter;
}

test.serial('a chain is verified once, and counts only while its CA is trusted', (t) => {
  const folder = folderOf(t);
  const authority = makeAuthority(folder);
  const [ca, namesake] = [read(authority), read(makeAuthority(join(folder, 'namesake')))];
  const chain = [read(issue(folder, authority, { name: 'ann' }))].map(toCertificateId);
  const verified = countVerifications(t);
  for (let connection = 0; connection < 3; connection++) {
    t.true(isSignedChain(chain, [namesake, ca]));
    t.false(isSignedChain(chain, [namesake]));
    t.false(isSignedChain(chain, []));
  }
  t.is(verified.calls, 2);
});

test.serial('a certificate with a changed signature is not taken for the known one', (t) => {
  const folder = folderOf(t);
  const authority = makeAuthority(folder);
  const { raw } = read(issue(folder, authority, { name: 'ann' }));
  const changed = Buffer.from(raw);
  changed.writeUInt8(raw.readUInt8(raw.length - 1) ^ 1, raw.length - 1);
  const cache = new SignatureCache();
  t.true(cache.isSignedBy(raw, read(authority).raw));
  t.false(cache.isSignedBy(changed, read(authority).raw));
});

test.serial('a full cache forgets its oldest result', (t) => {
  const folder = folderOf(t);
  const authority = makeAuthority(folder);
  const certificateOf = (name: string): Buffer => read(issue(folder, authority, { name })).raw;
  const [ann, bob, eve] = [certificateOf('ann'), certificateOf('bob'), certificateOf('eve')];
  const cache = new SignatureCache(2);
  const verified = countVerifications(t);
  const calls = [ann, bob, ann, eve, bob, ann].map((certificate) => {
    t.true(cache.isSignedBy(certificate, read(authority).raw));
    return verified.calls;
  });
  t.deepEqual(calls, [1, 2, 2, 3, 3, 4]);
});
