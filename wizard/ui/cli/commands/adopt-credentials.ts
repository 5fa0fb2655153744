// Tests the CA, certificate and password that `quorate adopt` is given, and saves them in DIR.

import { KeyObject } from 'node:crypto';
import { join } from 'node:path';
import { type ClientTls, EtcdClient } from '#cluster';
import {
  authorityPublicKey,
  ensureFolder,
  issuersOf,
  isTokenUri,
  keyMatchesCertificate,
  PkiError,
  parseCertificate,
  privateMode,
  publicMode,
  validateAuthorityChain,
  writeNewFile,
} from '#pki';
import { tryRead } from '../../../access/probes/members.ts';
import { adoptedFiles } from '../../../dir/admin-files.ts';
import { adoptedLogin } from '../../../dir/admin-login.ts';
import { kitFiles, stateFile } from '../../../dir/layout.ts';
import { withLock } from '../../../dir/lock.ts';
import { connectToMembers, readAdminTls } from '../../../members/client/client.ts';
import { reopenWorkspace } from '../../../members/workspace.ts';
import { type CertificateLogin, tryCertificateLogin } from '../../../operations/adopt/behaviour.ts';
import { issueTemporaryClient } from '../../../operations/adopt/temporary-client.ts';
import { keepPasswordInKit } from '../../../operations/users/change-password.ts';
import { type Plan, rootUserAndRole } from '../../../plan/plan.ts';
import { command } from '../../../util/errors/hints.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { quoteValue } from '../../../util/format.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import { passwordVariable, readSecretFromEnv } from '../given-secrets.ts';
import { type OpenedCa, readSuppliedCa } from './cert/supplied-ca.ts';
import { type StoreHandle, signIn } from './store-connection.ts';

/**
 * Reads and validates the CA, and asks for its passphrase, before anything is written. Returns undefined without
 * `--ca-key`.
 */
export async function readCa(context: Context, { cacert, caKey }: Options<'adopt'>): Promise<OpenedCa | undefined> {
  if (caKey === undefined) return undefined;
  if (cacert === undefined) throw usageError('--ca-key needs --cacert', "add --cacert with the CA's certificate");
  const ca = await readSuppliedCa(context, cacert, { key: caKey });
  const key = authorityPublicKey(ca.key);
  // The file may hold separate CAs for servers and for clients, so select the CA that matches the key.
  const own = ca.certificates.find((each) => keyMatchesCertificate(key, each)) ?? ca.certificates[0];
  const certificates = [own, ...ca.certificates.filter((each) => each !== own)] as const;
  if (own.isAuthority && issuersOf(own, certificates) === undefined) {
    const hint = `append the certificates of ${quoteValue(own.issuer)} and the CAs above it to a copy of the file, and use that; or omit --ca-key`;
    throw new PkiError(
      'authority-refused',
      `${cacert} lacks the root above ${own.commonName}, which Quorate needs to issue certificates`,
      { hint },
    );
  }
  const { issuers } = validateAuthorityChain({ certificates, key, now: context.now() });
  return {
    ...ca,
    certificates: [own, ...issuers],
    passphrase: isTokenUri(caKey) ? undefined : (ca.passphrase ?? (await context.passphrases.forNew())),
  };
}

/** Runs `work` on another connection to the cluster, without a password. */
function withCertificate<Result>(
  { client }: StoreHandle,
  tls: ClientTls,
  work: (client: EtcdClient) => Promise<Result>,
) {
  const other = EtcdClient.connect({ endpoints: client.endpoints, tls });
  return work(other).finally(() => other.close());
}

export const tryCertificate = ({ signal }: Context, store: StoreHandle): Promise<CertificateLogin> =>
  withCertificate(store, store.tls, (client) => tryCertificateLogin(client, signal));

/**
 * Checks that the cluster accepts a client certificate from this CA, because `--cert` may come from another CA.
 * @throws {@link ClusterError} if the cluster rejects the connection.
 */
export async function requireAcceptedCa({ signal, now }: Context, store: StoreHandle, ca: OpenedCa): Promise<void> {
  if (!(ca.key instanceof KeyObject)) return;
  const tls = { ...store.tls, ...(await issueTemporaryClient(ca, now())) };
  await withCertificate(store, tls, (client) => tryRead(client, { signal }));
}

/** Saves the CA certificate and client credentials given to `adopt`, so that DIR is usable without the CA key. */
export async function keepCredentials(
  dir: string,
  { ca, cert, key }: Partial<Record<'ca' | 'cert' | 'key', string | undefined>>,
) {
  if (ca === undefined) return;
  const write = async (path: string, content: string, mode: number): Promise<void> => {
    await ensureFolder(join(dir, path, '..'));
    await writeNewFile(join(dir, path), content, mode);
  };
  await write(adoptedFiles.ca, ca, publicMode);
  if (cert === undefined || key === undefined) return;
  // Only root's own certificate and key may be saved as root's client kit.
  const isRoot = parseCertificate(cert, '--cert').commonName === rootUserAndRole;
  const files = isRoot ? kitFiles(rootUserAndRole) : adoptedFiles;
  if (isRoot) await write(files.ca, ca, publicMode);
  await write(files.key, key, privateMode);
  await write(files.certificate, cert, publicMode);
}

export async function keepLogin(
  { dir, dirState, environment, terminal }: Context,
  { user }: Options<'adopt'>,
): Promise<void> {
  const password = readSecretFromEnv(environment, passwordVariable);
  if (user === undefined || password === undefined) return;
  await adoptedLogin.write(dirState, { user, password });
  terminal.say(
    `later commands sign in as ${user}, with the password that is now in ${terminal.path(join(dir, stateFile))}`,
  );
}

/**
 * Copies the password given to `adopt` into its user's client kit. etcdctl needs it if the cluster does not
 * authenticate users by certificate.
 */
export async function updateAdminKit(context: Context): Promise<void> {
  const { dir, dirState, signal, terminal } = context;
  const login = await adoptedLogin.read(dirState);
  if (login === undefined) return;
  const workspace = await reopenWorkspace(context);
  await withLock(dir, { signal }, () => keepPasswordInKit(workspace, login.user, login.password));
  if (login.user !== rootUserAndRole)
    terminal.say(
      `note: to give root's kit its password, set ${passwordVariable}, and run: ${command('adopt --user root')}`,
    );
}

/** Tests and saves a new login for an adopted cluster, after its password was changed or auth was enabled manually. */
export async function replaceLogin(context: Context, given: Options<'adopt'>, plan: Plan): Promise<void> {
  const { dir, signal } = context;
  const client = await connectToMembers(plan.members, await readAdminTls(dir));
  try {
    await signIn(client, context, given);
    await client.auth.userList({ signal });
  } finally {
    client.close();
  }
  await keepLogin(context, given);
  await updateAdminKit(context);
}
