// Tests the next CA before any member or client gets its files.

import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { SecureContextOptions } from 'node:tls';
import { connect, createServer } from 'node:tls';
import { withTimeout } from '#cluster';
import { authorityFiles, privateMode } from '#pki';
import { formatMemberCas } from '../../artifacts/member-trust.ts';
import { readChains } from '../../dir/authority-history.ts';
import { nextPkiFolder } from '../../dir/layout.ts';
import { trustedCaFolders } from '../../dir/rotation-stage.ts';
import { memberTrustOf } from '../../dir/trusted-cas.ts';
import type { Workspace } from '../../members/workspace.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { withTemporaryFolder } from '../../util/resources.ts';
import { manualPath } from '../../version.ts';
import { issueProbeCertificate } from './probe.ts';

const handshakeTimeoutMs = 30_000;

/**
 * Runs a TLS handshake in which both sides use `options` and verify each other's chain.
 * @param path - The path for the Unix socket.
 */
async function connectToSelf(options: SecureContextOptions, path: string, signal: AbortSignal): Promise<void> {
  const server = createServer({ ...options, requestCert: true }, (socket) => socket.on('error', () => {}).end('ok'));
  await once(server.listen(path), 'listening', { signal });
  const client = connect({ ...options, path, checkServerIdentity: () => undefined });
  try {
    await once(client, 'data', { signal });
  } finally {
    client.destroy();
    server.close();
  }
}

/**
 * Tests the CA in pki-next: loads one of its certificates and its revocation list as a member would, and connects with
 * them.
 */
export async function requireLoadableCa(workspace: Workspace): Promise<void> {
  const { plan, dir, now, signal } = workspace;
  const { defaultTlsProtocol, readTlsPair } = await import('#cluster/server');
  const probe = await issueProbeCertificate(workspace, nextPkiFolder, now(), plan.members[0]?.host);
  // The test runs in Node.js, so it needs the file of the included store.
  const trust = { ...memberTrustOf(plan), engine: 'included' } as const;
  return withTemporaryFolder(async (folder) => {
    const write = async (name: string, content: string): Promise<string> => {
      await writeFile(join(folder, name), content, { mode: privateMode });
      return join(folder, name);
    };
    try {
      const files = {
        cert: await write('server.crt', probe.cert),
        key: await write('server.key', probe.key),
        ca: await write('ca.crt', formatMemberCas(await readChains(dir, await trustedCaFolders(dir)), trust)),
        crl: join(dir, nextPkiFolder, authorityFiles.crlDer),
      };
      const { options } = readTlsPair(files, defaultTlsProtocol);
      await withTimeout(handshakeTimeoutMs, signal, (late) => connectToSelf(options, join(folder, 'tls'), late));
    } catch (cause) {
      signal.throwIfAborted();
      const { code, message } = cause as NodeJS.ErrnoException;
      // The CA's dates have been checked already, by the caller's clock.
      if (code === 'CERT_NOT_YET_VALID' || code === 'CERT_HAS_EXPIRED') return;
      const what = `members could not use the new CA, so the rotation was not started: ${message}`;
      const hint = `${manualPath('how-to/company-ca')} lists what its certificate needs`;
      throw new WizardError('rotation', what, { cause, hint });
    }
  });
}
