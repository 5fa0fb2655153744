import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { authorityFiles, createAuthority, isNewerCrl, renewRevocationList } from '#pki';
import { derTags, readChildren, readValue } from '../../pki/x509/der.ts';
import { derOid, derSequence } from './der-write.ts';
import { freshFolder, later, now } from './setting.ts';

/** A CA with four lists. The last has the highest number, but is older than the second. */
async function authorityWithLists(t: ExecutionContext) {
  const folder = join(await freshFolder(t), 'pki');
  const authority = await createAuthority({ folder, commonName: 'CA', days: 30, now });
  t.teardown(() => authority.close());
  const sign = async (day: number) => {
    await renewRevocationList({ authority, folder, now: later(day) });
    const read = (name: string): Buffer => readFileSync(join(folder, name));
    return { der: read(authorityFiles.crlDer), pem: read(authorityFiles.crlPem) };
  };
  const [old, present, next, backdated] = [await sign(3), await sign(3), await sign(3), await sign(1)];
  return { certificate: authority.certificate, old, present, next, backdated };
}

test('only a later list of the same CA, in the same form, replaces a revocation list', async (t) => {
  const [own, other] = [await authorityWithLists(t), await authorityWithLists(t)];
  const trusted = [other.certificate, own.certificate];
  const { der, pem } = own.next;
  const [signed, , signature] = readChildren(readValue(der), derTags.sequence, 'the list');
  const rewritten = derSequence(
    signed?.whole ?? der,
    derSequence(derOid('1.2.840.10045.4.3.2')),
    signature?.whole ?? der,
  );
  const altered = Buffer.from(der);
  altered.writeUInt8(der.readUInt8(der.length - 1) ^ 1, der.length - 1);
  t.true(isNewerCrl(der, own.present.der, trusted));
  for (const [what, offered] of Object.entries({
    'the same list': own.present.der,
    'a lower number': own.old.der,
    'an earlier date': own.backdated.der,
    'another trusted CA with the same name': other.next.der,
    'a wrong signature': altered,
    'another algorithm': rewritten,
    'trailing data': Buffer.concat([der, Buffer.of(0)]),
    'another encoding': pem,
    'a part': der.subarray(0, 40),
    nothing: Buffer.of(),
  }))
    t.false(isNewerCrl(offered, own.present.der, trusted), what);
});

test('during a CA rotation, a revocation file is replaced only by one with a later list of each CA', async (t) => {
  const [a, b] = [await authorityWithLists(t), await authorityWithLists(t)];
  const replaces = (...parts: readonly Buffer[]): boolean =>
    isNewerCrl(Buffer.concat(parts), Buffer.concat([a.present.pem, b.present.pem]), [a.certificate, b.certificate]);
  t.true(replaces(a.next.pem, b.next.pem));
  t.false(replaces(a.next.pem));
  t.false(replaces(a.next.pem, a.next.pem));
  t.false(replaces(a.next.pem, b.old.pem));
  t.false(replaces(a.next.pem, b.next.pem, Buffer.from('text')));
});
