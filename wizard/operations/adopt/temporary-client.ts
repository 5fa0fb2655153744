// With the CA's key, a cluster can be adopted without a client certificate.

import { KeyObject } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ClientAuthority, generateKey, keyToPem, pemOf, privateMode } from '#pki';
import type { SuppliedCa } from '../../certificates/ca.ts';
import type { Credentials } from '../../members/client/handshake.ts';
import { rootUserAndRole } from '../../plan/plan.ts';
import { usageError } from '../../util/errors/usage.ts';
import { withTemporaryFolder } from '../../util/resources.ts';

const validity = { days: 1, minutes: 15 };

/**
 * Issues a short-lived certificate and key for root, in PEM. The certificate is not recorded in any ledger. It throws
 * `usage` if the CA key is on a hardware token.
 */
export async function issueTemporaryClient(ca: SuppliedCa, now: Date): Promise<Credentials> {
  if (!(ca.key instanceof KeyObject))
    throw usageError('with a CA key on a token, a client certificate is needed too', 'add --cert and --key');
  const authority = new ClientAuthority(pemOf(ca.certificates), keyToPem(ca.key));
  const key = await generateKey(authority.keyType);
  const { chainPem } = await authority.issue({ ...validity, commonName: rootUserAndRole, key, now });
  return { cert: chainPem, key: keyToPem(key) };
}

/** Calls `work` with the paths of a short-lived certificate and key for root, and then deletes both files. */
export async function withTemporaryClient<Result>(
  ca: SuppliedCa,
  now: Date,
  work: (files: Readonly<Record<'cert' | 'key', string>>) => Promise<Result>,
): Promise<Result> {
  const { cert, key } = await issueTemporaryClient(ca, now);
  return withTemporaryFolder(async (folder) => {
    const files = { cert: join(folder, 'root.crt'), key: join(folder, 'root.key') };
    await writeFile(files.cert, cert, { mode: privateMode });
    await writeFile(files.key, key, { mode: privateMode });
    return await work(files);
  });
}
