import { rootUserAndRole } from '../../plan/plan.ts';
import { command } from '../../util/errors/hints.ts';
import { isDenial, type Probe, withNewConnection } from './members.ts';
import { confirmed, refuted } from './verification.ts';

export const clientCertAuthHint = (): string =>
  `restart every member with --client-cert-auth and --trusted-ca-file, then run ${command('bootstrap')} again`;

/**
 * Tests whether root can sign in with its certificate alone. It opens a new connection, because root's usual one would
 * fall back to a password.
 */
export const rootSignInProbe: Probe = {
  statement: { claim: 'root-signs-in', subject: rootUserAndRole },
  async run({ member, tls, call }) {
    try {
      await withNewConnection(member, tls, ({ auth }) => auth.userList(call));
      return confirmed;
    } catch (error) {
      if (!isDenial(error)) throw error;
      if (error.code === 'user-empty') return refuted('etcd ignores the names in certificates', clientCertAuthHint());
      return refuted(`root's certificate is denied (${error.message})`, [{ command: ['doctor'] }]);
    }
  },
};
