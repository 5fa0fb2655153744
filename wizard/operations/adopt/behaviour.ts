// Finds out how an adopted cluster treats clients, and what follows from that for later commands.

import { type EtcdClient, hasCode } from '#cluster';
import { rootSignInProbe } from '../../access/enable-auth.js';
import { adoptedLogin } from '../../dir/admin-login.js';
import { command } from '../../errors/hints.js';
import { isDenial, membersWithoutClientCertificates, type ProbeTarget, probeMembers } from '../../probes/members.js';
import { isRefuted } from '../../probes/verification.js';

/** `ignored`: etcd does not take its common name for a user. `user`: it signs in, but not as root. */
export type CertificateLogin = 'root' | 'user' | 'ignored' | 'auth-off';

/** What the client's certificate gives it. @param client without a token */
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

/** Tried each time, because the members may have been restarted with --client-cert-auth since the adoption. */
export async function ignoresCertificateNames(target: ProbeTarget): Promise<boolean> {
  if ((await adoptedLogin.read(target.dir)) === undefined) return false;
  const signIns = await probeMembers(target, [rootSignInProbe]);
  return signIns.some(isRefuted) || signIns.every(({ outcome }) => outcome === 'unverified');
}

/** What Quorate can't do on this cluster, each with the way to make it possible. */
export async function describeLimits(target: ProbeTarget, login: CertificateLogin): Promise<readonly string[]> {
  const flags = 'restart the members with --client-cert-auth and --trusted-ca-file';
  const limits: string[] = [];
  if (login === 'ignored')
    limits.push(`certificates do not sign in here, so new users get passwords; to invite users, ${flags}`);
  if (login === 'auth-off' && (await membersWithoutClientCertificates(target)).length > 0)
    limits.push(`clients need no certificate here; before ${command('bootstrap')} can enable auth, ${flags}`);
  limits.push(
    `${command('cert revoke')} has no effect until the members read Quorate's revocation list (--client-crl-file); with auth enabled, ${command('user remove')} does not need it`,
  );
  return limits;
}
