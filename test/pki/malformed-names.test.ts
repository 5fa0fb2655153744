import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { readCertificates } from '#pki';
import { temporaryFolder } from '../support/folders.ts';
import { requires } from '../support/required-tools.ts';

requires('openssl').test('a certificate with malformed alternative names is unreadable on every Node.js', async (t) => {
  const folder = temporaryFolder(t);
  // A sequence with an integer, where names belong.
  const request =
    'req -x509 -newkey ed25519 -nodes -keyout a.key -out a.crt -subj /CN=a -addext 2.5.29.17=DER:3003020101';
  execFileSync('openssl', request.split(' '), { cwd: folder, stdio: 'ignore' });
  await t.throwsAsync(readCertificates(join(folder, 'a.crt')), {
    code: 'certificate-unreadable',
    message: /subject alternative names .* are malformed/,
  });
});
