// Tries a kit in the way that its application uses it.

import { join } from 'node:path';
import { withTimeout } from '#cluster';
import { readText } from '#pki';
import { applicationFiles } from '../../artifacts/application-kit.js';
import { fetchPage } from '../../client/pages.js';
import { kitFiles } from '../../dir/layout.js';
import { readPassword } from '../../dir/passwords.js';
import { type ApplicationUser, isGatewayUser } from '../../plan/applications.js';
import { clientUrl, type User } from '../../plan/plan.js';
import type { Probe, ProbedMember } from '../../probes/members.js';
import { kitProbe } from '../../probes/users.js';
import { confirmed, type Outcome, refuted, unverified } from '../../probes/verification.js';

const timeoutMs = 5_000;

async function signInAtGateway(dir: string, user: ApplicationUser, { member, call }: ProbedMember): Promise<Outcome> {
  const { name } = user;
  const files = applicationFiles(user);
  const read = (path: string): Promise<string> => readText(join(dir, path));
  const tls = { ca: await read(files.ca), cert: await read(files.certificate), key: await read(files.key) };
  const login = JSON.stringify({ name, password: await readPassword(join(dir, kitFiles(name).password)) });
  const url = `${clientUrl(member)}/v3/auth/authenticate`;
  const page = await withTimeout(timeoutMs, call.signal, (late) => fetchPage(url, tls, late, login)).catch(
    (error: Error) => error,
  );
  call.signal.throwIfAborted();
  if (page instanceof Error) return unverified(`the HTTP gateway does not respond: ${page.message}`);
  if (page.status === 200 || page.body.includes('authentication is not enabled')) return confirmed;
  if (page.status >= 500) return unverified(`the HTTP gateway responds with status ${page.status}`);
  if (page.status === 404)
    return refuted(
      `${name} needs the HTTP gateway, which is disabled`,
      'set enable-grpc-gateway to true for the members',
    );
  return refuted(`the HTTP gateway rejects the kit of ${name} with status ${page.status}`, [{ command: ['doctor'] }]);
}

export function applicationProbe(dir: string, user: User): Probe {
  const overGrpc = kitProbe(dir, user.name);
  if (!isGatewayUser(user)) return overGrpc;
  return {
    statement: overGrpc.statement,
    async run(at) {
      const outcome = await overGrpc.run(at);
      return outcome === confirmed ? signInAtGateway(dir, user, at) : outcome;
    },
  };
}
