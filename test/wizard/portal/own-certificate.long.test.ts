import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { quorate } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { runningPortal } from './portal.ts';

requires('openssl', 'curl').test(
  'a portal with a certificate from a trusted CA needs no pinned fingerprint',
  async (t) => {
    // The company's CA, which Node.js and curl are told to know.
    const portal = await runningPortal(t, {
      prepare: (folder) => {
        const openssl = (...args: readonly string[]) => execFileSync('openssl', args, { cwd: folder, stdio: 'pipe' });
        const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];
        openssl(
          'req',
          '-x509',
          ...key,
          '-subj',
          '/CN=company CA',
          '-days',
          '9',
          '-keyout',
          'ca.key',
          '-out',
          'company.crt',
        );
        const signing = ['-CA', 'company.crt', '-CAkey', 'ca.key', '-addext', 'subjectAltName=DNS:localhost'];
        openssl(
          'req',
          '-x509',
          ...key,
          ...signing,
          '-subj',
          '/CN=localhost',
          '-days',
          '9',
          '-keyout',
          'web.key',
          '-out',
          'web.crt',
        );
        return { certificate: 'web.crt', key: 'web.key' };
      },
    });
    const { link, code, terminal } = await portal.invite('ann');
    t.notRegex(link, /#/);
    t.notRegex(terminal, /pinned| -\w*k/);
    const company = portal.cluster.at('company.crt');
    const joining = (environment: NodeJS.ProcessEnv) =>
      quorate(['join', link, '--code-env', 'CODE', '--out', join(portal.home, 'ann')], '', {
        CODE: code,
        ...environment,
      });
    t.regex((await joining({})).stderr, /does not answer: .*(certificate|signed)/);
    const joined = await joining({ NODE_EXTRA_CA_CERTS: company });
    t.is(joined.code, 0, joined.stderr);
    execFileSync('sh', [join(portal.home, 'ann/renew.sh')], {
      env: { ...process.env, CURL_CA_BUNDLE: company },
      stdio: 'pipe',
    });
    t.regex(readFileSync(join(portal.home, 'ann/portal.url'), 'utf8'), /^https:\/\/localhost:\d+\/\n$/);
  },
);
