import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import test from 'ava';
import { generateKeyPair, UnsecuredJWT } from 'jose';
import { portalLink } from '../../../wizard/operations/portal/contact.ts';
import { curlOptions } from '../../../wizard/operations/portal/script.ts';
import { matchesPattern } from '../../../wizard/portal/enrolment/token.ts';
import { testEngine } from '../../support/engines.ts';
import { endsBroken } from '../../support/final-checks/index.ts';
import { quorate, runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { shell } from '../../support/shell.ts';
import { portalHere } from './here.ts';
import { fails, fileOf, isRejected, runOk, writes } from './kits.ts';
import { tokenIssuer } from './token-issuer.ts';

const engine = testEngine();

requires('etcdctl', 'curl', 'openssl', ...(engine === 'etcd' ? ['etcd'] : [])).test(
  `${engine}: a job gets a certificate for minutes, with a token that is meant for it`,
  async (t) => {
    endsBroken(t, 'the plan keeps a mistake');
    const { issuer, caFile, claims, sign } = await tokenIssuer(t);
    const here = await portalHere(t, {}, { engine });
    const { cluster, home, events, portal } = here;
    const job = {
      user: 'ci',
      issuer,
      caFile,
      audience: 'demo',
      minutes: 10,
      claims: { repository: 'example/shop', ref: 'refs/tags/*' },
    };
    cluster.writePlan((text) => text.replace('users: [', 'users: [{ name: ci, roles: [writer], key: portal }, '));
    await here.configure({ jobs: [job], graceDays: 30 });
    await runOk(t, cluster, 'access', 'apply');
    const { contact } = portal.files;
    const kit = { name: 'ci', folder: join(home, 'ci') };
    const exchange = (token: string) => {
      process.env[`TOKEN_${engine}`] = token;
      return runHere(['join', portalLink(contact, '/'), '--token-env', `TOKEN_${engine}`, '--out', kit.folder]);
    };
    const token = await sign();
    t.is((await exchange(token)).code, 0);
    t.true(await writes(kit));
    const { validFrom, validTo } = new X509Certificate(fileOf(kit, 'ci.crt'));
    t.true(Date.parse(validTo) - Date.parse(validFrom) <= (10 + 5) * 60_000);
    t.is((await runHere(['user', 'renew', kit.folder])).code, 1);
    t.regex(events.at(-1)?.reason ?? '', /can't be renewed/);

    const refusals: readonly [string, RegExp][] = [
      [token, /another key was used before/],
      [await sign({ aud: 'another' }), /its audience is "another"/],
      [await sign({ repository: 'example/shop2' }), /its claim repository is "example\/shop2"/],
      [await sign({ ref: undefined }), /its claim ref is nothing/],
      [await sign({ iss: `${issuer}/other` }), /no job has the issuer/],
      [await sign({ exp: 1 }), /"exp" claim/],
      [await sign({ exp: undefined }), /"exp" claim/],
      [await sign({}, (await generateKeyPair('RS256')).privateKey), /signature verification failed/],
      [new UnsecuredJWT(claims).setExpirationTime('5m').encode(), /an invalid token/],
      ['no token', /an invalid token/],
    ];
    for (const [each, reason] of refusals) {
      t.is((await exchange(each)).code, 1);
      t.like(events.at(-1), { event: 'refused' });
      t.regex(events.at(-1)?.reason ?? '', reason);
    }
    t.regex((await exchange(token)).stderr, /this token was used already/);
    const byScript = await shell(
      `mkdir ${home}/job && cd ${home}/job && curl ${curlOptions(contact)} ${contact.url}/jobs/script | sh`,
      { QUORATE_TOKEN: await sign() },
    );
    t.true(await writes({ name: 'ci', folder: join(home, 'job/ci') }), byScript.stderr);

    const piped = { name: 'ci', folder: join(home, 'piped') };
    const byDescriptor = await quorate(
      ['join', portalLink(contact, '/'), '--token-fd', '0', '--out', piped.folder],
      await sign(),
    );
    t.true(await writes(piped), byDescriptor.stderr);

    await runOk(t, cluster, 'user', 'remove', 'ci', '--yes');
    t.true(await isRejected(kit));
    t.is((await exchange(await sign())).code, 1);
    cluster.writePlan((text) => text.replace(/"claims":\{.*?\}/, '"claims":{"aud":"demo","sub":"*"}'));
    t.regex(await fails(t, cluster, 'apply'), /must identify the job by at least one claim/);
  },
);

test('a star in a claim stands for any text, and nothing else is special', (t) => {
  for (const pattern of ['a/b.c', '*', 'a/*', '*.c', 'a*b*c', 'a/b.c*'])
    t.true(matchesPattern('a/b.c', pattern), pattern);
  for (const pattern of ['a/b', 'a/b..', 'b*', '*b', 'a/b.c*c', 'a*c*b', ''])
    t.false(matchesPattern('a/b.c', pattern), pattern);
});
