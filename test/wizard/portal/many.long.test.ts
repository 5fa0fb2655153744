import { generateKeyPairSync } from 'node:crypto';
import test from 'ava';
import { parseInvitationLink } from '../../../wizard/operations/portal/contact.ts';
import { sendPortalRequest } from '../../../wizard/portal/client/http.ts';
import { submitInvitationCode } from '../../../wizard/portal/client/join.ts';
import { hashCode, newId } from '../../../wizard/portal/codes.ts';
import { mapConcurrent } from '../../../wizard/util/concurrent.ts';
import { rootClient } from '../../support/local-cluster.ts';
import { recordsOf, runningPortal } from './portal.ts';

const people = 100;
const atOnce = 5;
const code = 'ABCD-EFGH';
// Hashing blocks the event loop: one hash per invitation would use up the deadlines of the requests in flight.
const codeHash = hashCode(code);

test('100 people join, several at a time', async (t) => {
  const portal = await runningPortal(t);
  const client = rootClient(t, portal.cluster);
  const records = await recordsOf(t, portal.cluster);
  const { link } = await portal.invite('first');
  const target = parseInvitationLink(link);
  if (target === undefined) return t.fail(link);
  const ends = new Date(Date.now() + 3_600_000).toISOString();
  const invited = await Promise.all(
    Array.from({ length: people }, async (_, at) => {
      const [name, id] = [`user${at}`, newId()];
      await client.auth.userAdd(name, undefined);
      await client.auth.userGrantRole(name, 'writer');
      const times = { at: new Date().toISOString(), ends };
      const state = { approve: false, tries: 0, state: 'open' } as const;
      await records.invite(id, { name, by: 'a test', code: codeHash, ...times, ...state });
      return { name, id };
    }),
  );
  await mapConcurrent(
    invited,
    async ({ name, id }) => {
      const offer = await submitInvitationCode(target, id, code);
      t.is(offer.name, name);
      const { publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
      const key = publicKey.export({ type: 'spki', format: 'pem' });
      const body = { ticket: offer.ticket, key };
      const { status, body: answer } = await sendPortalRequest(target, { path: `/join/${id}/certificate`, body });
      t.is(status, 200, answer);
    },
    atOnce,
  );
  t.is((await records.certificates()).length, people);
});
