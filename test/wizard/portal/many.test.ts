import { generateKeyPairSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import test from 'ava';
import { mapConcurrent } from '../../../wizard/concurrent.js';
import { call, enter } from '../../../wizard/portal/client/join.js';
import { hashCode, newId } from '../../../wizard/portal/codes.js';
import { partsOfLink } from '../../../wizard/portal/contact.js';
import { rootClient } from '../run/cluster.js';
import { recordsOf, runningPortal } from './portal.js';

const people = 100;
const atOnce = 5;
const code = 'ABCD-EFGH';

test('100 people join within a minute, from a portal that takes less than 90 MB', async (t) => {
  t.timeout(180_000);
  const portal = await runningPortal(t);
  const client = rootClient(t, portal.cluster);
  const records = await recordsOf(t, portal.cluster);
  const { link } = await portal.invite('first');
  const target = partsOfLink(link);
  if (target === undefined) return t.fail(link);
  const ends = new Date(Date.now() + 3_600_000).toISOString();
  const invited = await Promise.all(
    Array.from({ length: people }, async (_, at) => {
      const [name, id] = [`user${at}`, newId()];
      await client.auth.userAdd(name, undefined);
      await client.auth.userGrantRole(name, 'writer');
      const times = { at: new Date().toISOString(), ends };
      const state = { approve: false, tries: 0, state: 'open' } as const;
      await records.invite(id, { name, by: 'a test', code: hashCode(code), ...times, ...state });
      return { name, id };
    }),
  );
  const begin = performance.now();
  await mapConcurrent(
    invited,
    async ({ name, id }) => {
      const offer = await enter(target, id, code);
      t.is(offer.name, name);
      const { publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
      const key = publicKey.export({ type: 'spki', format: 'pem' });
      const body = { ticket: offer.ticket, key };
      const { status, body: answer } = await call(target, { path: `/join/${id}/certificate`, body });
      t.is(status, 200, answer);
    },
    atOnce,
  );
  const seconds = (performance.now() - begin) / 1000;
  const [, memory] = /^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${portal.pid()}/status`, 'utf8')) ?? [];
  t.log(`${seconds.toFixed(1)} s, ${memory} kB`);
  t.true(seconds < 60, `${seconds} s`);
  t.true(Number(memory) < 90 * 1024, `${memory} kB`);
});
