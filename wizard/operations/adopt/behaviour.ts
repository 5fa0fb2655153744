// Finds out how an adopted cluster authenticates clients, and which later commands that limits.

import { type EtcdClient, hasCode } from '#cluster';
import { isDenial, membersWithoutClientCertificates, probeMembers } from '../../access/probes/members.ts';
import { rootSignInProbe } from '../../access/probes/root-sign-in.ts';
import { isRefuted } from '../../access/probes/verification.ts';
import { adoptedLogin } from '../../dir/admin-login.ts';
import type { Workspace } from '../../members/workspace.ts';
import { command } from '../../util/errors/hints.ts';

/**
 * What a client certificate achieves. `ignored` means that etcd does not treat its common name as a user name. `user`
 * means that it signs in, but without the role root.
 */
export type CertificateLogin = 'root' | 'user' | 'ignored' | 'auth-off';

/**
 * Tests whether the client's certificate signs it in, and whether it has root's permissions.
 * @param client - A client without an auth token, so that only its certificate identifies it.
 */
export async function tryCertificateLogin({ auth }: EtcdClient, signal: AbortSignal): Promise<CertificateLogin> {
  if (!(await auth.status({ signal })).enabled) return 'auth-off';
  try {
    await auth.userList({ signal });
    return 'root';
  } catch (error) {
    if (!isDenial(error)) throw error;
    return hasCode(error, 'user-empty') ? 'ignored' : 'user';
  }
}

/**
 * Whether an adopted cluster ignores the user names in certificates. This is tested on every call, because the members
 * may have been restarted with --client-cert-auth since the adoption.
 */
export async function ignoresCertificateNames(workspace: Workspace): Promise<boolean> {
  if ((await adoptedLogin.read(workspace.dirState)) === undefined) return false;
  const signIns = await probeMembers(workspace, [rootSignInProbe]);
  return signIns.some(isRefuted) || signIns.every(({ outcome }) => outcome === 'unverified');
}

/** Describes what Quorate can't do on this cluster, and how to lift each limit. */
export async function describeLimits(workspace: Workspace, login: CertificateLogin): Promise<readonly string[]> {
  const flags = 'restart the members with --client-cert-auth and --trusted-ca-file';
  const limits: string[] = [];
  if (login === 'ignored')
    limits.push(`certificates do not sign in here, so new users get passwords; to invite users, ${flags}`);
  if (login === 'auth-off' && (await membersWithoutClientCertificates(workspace)).length > 0)
    limits.push(`clients need no certificate here; before ${command('bootstrap')} can enable auth, ${flags}`);
  limits.push(
    `${command('cert revoke')} has no effect until the members read Quorate's revocation list (--client-crl-file); with auth enabled, ${command('user remove')} does not need it`,
  );
  return limits;
}
