import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import test from 'ava';
import { classicalKeyTypes } from '#pki';
import { parsePlan } from '../../../wizard/plan/parse.ts';
import { cipherSuites } from '../../../wizard/plan/values.ts';
import type { WizardError } from '../../../wizard/util/errors/errors.ts';
import { plannedCluster } from '../../support/local-cluster.ts';
import { requires } from '../../support/required-tools.ts';

const ecdsa = 'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256';
const rsa = 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256';

const findingsOf = (suites: readonly string[], keyType: string, ofMember?: string): readonly string[] => {
  const members = [{ name: 'm1', host: '127.0.0.1', ...(ofMember === undefined ? {} : { keyType: ofMember }) }];
  const plan = { version: 1, cluster: { name: 'demo', cipherSuites: suites }, members, pki: { keyType } };
  try {
    parsePlan(plan, 'plan');
    return [];
  } catch (error) {
    return (error as WizardError).findings.map(({ path, what }) => `${path.join('.')}: ${what}`);
  }
};

for (const keyType of classicalKeyTypes) {
  test(`a key of type ${keyType} requires a compatible cipher suite`, (t) => {
    const [own, other] = keyType.startsWith('rsa') ? [rsa, ecdsa] : [ecdsa, rsa];
    const what = `none of the cipher suites works with a key of type ${keyType}`;
    t.deepEqual(findingsOf([own], keyType), []);
    t.deepEqual(findingsOf([rsa, ecdsa], keyType), []);
    t.deepEqual(findingsOf([other], keyType), [`pki.keyType: ${what}`]);
    t.deepEqual(findingsOf([other], 'rsa-2048', keyType), [`members.0.keyType: ${what}`]);
  });
}

test('a list of cipher suites is rejected if it is empty, has an unknown suite, or lacks the one that HTTP/2 requires', (t) => {
  const [, larger = ''] = cipherSuites;
  t.regex(findingsOf([larger], 'ed25519').join(), /^cluster\.cipherSuites: none of the suites uses AES_128_GCM_SHA256/);
  t.regex(findingsOf(['TLS_RSA_WITH_RC4_128_SHA'], 'rsa-2048').join(), /^cluster\.cipherSuites\.0: can't be/);
  t.regex(findingsOf([], 'rsa-2048').join(), /^cluster\.cipherSuites: must have at least one/);
});

for (const engine of ['included', 'etcd'] as const) {
  requires('etcd', 'openssl').test(
    `members of ${engine} speak TLS 1.2 with the suites of the plan, and with no others`,
    async (t) => {
      const cluster = await plannedCluster(t, { engine });
      const suites = cipherSuites.filter((suite) => suite.includes('ECDSA') && !suite.includes('256_GCM'));
      cluster.writePlan((text) =>
        text.replace(`engine: ${engine}`, `engine: ${engine}, cipherSuites: [${suites.join()}]`),
      );
      const up = await cluster.run(['up', '-d']);
      const made = up.code === 0 ? up : await cluster.run(['apply']).then(() => cluster.run(['up', '-d']));
      t.is(made.code, 0, made.stderr);
      const agreed = (cipher: string): string => {
        const files = ['-CAfile', 'ca.crt', '-cert', 'app.crt', '-key', 'app.key'];
        const flags = [
          's_client',
          '-connect',
          `127.0.0.1:${cluster.members[0]?.clientPort}`,
          '-tls1_2',
          '-cipher',
          cipher,
        ];
        const options = { cwd: cluster.at(join('users', 'app')), input: '', encoding: 'utf8' } as const;
        try {
          return execFileSync('openssl', [...flags, ...files], { ...options, stdio: ['pipe', 'pipe', 'ignore'] });
        } catch (error) {
          return String((error as { stdout?: string }).stdout);
        }
      };
      t.regex(agreed('ECDHE-ECDSA-AES128-GCM-SHA256'), /Cipher is ECDHE-ECDSA-AES128-GCM-SHA256/);
      t.regex(agreed('ECDHE-ECDSA-CHACHA20-POLY1305'), /Cipher is ECDHE-ECDSA-CHACHA20-POLY1305/);
      t.regex(agreed('ECDHE-ECDSA-AES256-GCM-SHA384'), /Cipher is \(NONE\)/);
    },
  );
}
