// With the CA's key, a cluster can be adopted without a client certificate.

import { KeyObject } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClientAuthority, generateKey, keyToPem, pemOf, privateMode } from '#pki';
import type { SuppliedCa } from '../../certificates/ca.js';
import { usageError } from '../../errors/usage.js';
import { rootUserAndRole } from '../../plan/plan.js';

const validity = { days: 1, minutes: 15 };

/** Calls `work` with the files of a short-lived certificate for root, and then deletes them. */
export async function withTemporaryClient<Result>(
  ca: SuppliedCa,
  now: Date,
  work: (files: Readonly<Record<'cert' | 'key', string>>) => Promise<Result>,
): Promise<Result> {
  if (!(ca.key instanceof KeyObject))
    throw usageError('with a CA key on a token, a client certificate is needed too', 'add --cert and --key');
  const key = await generateKey('ecdsa-p256');
  const authority = new ClientAuthority(pemOf(ca.certificates), keyToPem(ca.key));
  const { chainPem } = await authority.issue({ ...validity, commonName: rootUserAndRole, key, now });
  const folder = await mkdtemp(join(tmpdir(), 'quorate-'));
  const files = { cert: join(folder, 'root.crt'), key: join(folder, 'root.key') };
  try {
    await writeFile(files.cert, chainPem, { mode: privateMode });
    await writeFile(files.key, keyToPem(key), { mode: privateMode });
    return await work(files);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
