// Makes an application's first requests, with the prefix and the credentials in its settings file.

import { basename, join } from 'node:path';
import { hasCode, withTimeout } from '#cluster';
import { readText } from '#pki';
import {
  isDenial,
  type Probe,
  type ProbedMember,
  probeTimeoutMs,
  withNewConnection,
} from '../../access/probes/members.ts';
import { kitProbe, readRolesAt } from '../../access/probes/users.ts';
import { confirmed, type Outcome, refuted, unverified } from '../../access/probes/verification.ts';
import { applicationFiles } from '../../artifacts/application-kit.ts';
import { keyLayouts, usablePart } from '../../artifacts/application-prefix.ts';
import { type ApplicationSettings, parseApplicationSettings } from '../../artifacts/application-settings.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { kitFolder } from '../../dir/layout.ts';
import { requestHealth } from '../../members/client/handshake.ts';
import { fetchPage, type TlsCredentials } from '../../members/client/pages.ts';
import { type EffectivePermissions, readRolePermissions } from '../../members/client/permissions.ts';
import { type ApplicationUser, applications, hasApplication } from '../../plan/applications.ts';
import { prefixEnd } from '../../plan/permissions.ts';
import { clientUrl, type User } from '../../plan/plan.ts';
import { command } from '../../util/errors/hints.ts';

interface Attempt extends Pick<ApplicationSettings, 'username' | 'password'> {
  readonly user: ApplicationUser;
  readonly tls: Required<TlsCredentials>;
  /** The prefix of the keys that the application requests. */
  readonly prefix: string;
  /** The user's permissions at this member. */
  readonly held: EffectivePermissions;
}

const wrongSettings = ({ name, application }: ApplicationUser, what: string): Outcome =>
  refuted(`${applications[application].file} of ${name} ${what}`, [
    { text: 'to update the settings and permissions from the plan', command: ['apply'] },
  ]);

/**
 * Checks that the user's permissions cover the prefix. It does not try a write, which could disturb a running
 * application.
 */
function checkPermission({ user, held, prefix }: Attempt): Outcome {
  const layout = keyLayouts[user.application];
  if (layout === undefined || usablePart(layout, prefix, held) !== undefined) return confirmed;
  return wrongSettings(user, `needs ${layout.access} access to ${prefix}`);
}

function tryOverGrpc(attempt: Attempt, { member, call }: ProbedMember): Promise<Outcome> {
  const { user, tls, username, password, prefix } = attempt;
  const key = Buffer.from(prefix);
  return withNewConnection(member, tls, async (client) => {
    try {
      if (username !== undefined) {
        await client.auth.authenticate(username, password, call);
        client.useLogin({ user: username, password, outranksCertificate: true });
      }
      await client.range({ key, end: prefixEnd(key), limit: 1, keysOnly: true, serializable: true }, call);
    } catch (error) {
      if (isDenial(error)) return wrongSettings(user, `fails to read ${prefix} (${error.message})`);
      if (!hasCode(error, 'auth-not-enabled')) throw error;
    }
    return checkPermission(attempt);
  });
}

/** A response from the HTTP gateway. If there was none, `status` is absent and `body` has the reason. */
interface GatewayResponse {
  readonly status?: number;
  readonly body: string;
}

/**
 * Posts a request to the HTTP gateway. Like Patroni, it sends no `Accept` header, because that header affects etcd's
 * authentication.
 */
async function post(
  at: ProbedMember,
  tls: TlsCredentials,
  path: string,
  request: object,
  token?: string,
): Promise<GatewayResponse> {
  const url = `${clientUrl(at.member)}/v3/${path}`;
  const headers = { 'content-type': 'application/json', ...(token !== undefined && { authorization: token }) };
  const body = JSON.stringify(request);
  const { signal } = at.call;
  return withTimeout(probeTimeoutMs, signal, (late) => fetchPage(url, tls, late, body, headers)).catch(
    (error: Error) => {
      signal.throwIfAborted();
      return { body: error.message };
    },
  );
}

function gatewayFailure(user: ApplicationUser, action: string, { status, body }: GatewayResponse): Outcome {
  if (status === undefined) return unverified(`the request to the HTTP gateway failed: ${body}`);
  if (status >= 500) return unverified(`the HTTP gateway responds with status ${status}`);
  if (status !== 404) return wrongSettings(user, `fails to ${action} (HTTP status ${status})`);
  return refuted(
    `${user.name} needs the HTTP gateway, which is disabled`,
    'set enable-grpc-gateway to true for the members',
  );
}

async function servesOnlyGrpc({ member, call }: ProbedMember, { cert, key }: Attempt['tls']): Promise<boolean> {
  const endpoint = { host: member.host, port: member.clientPort };
  return (await requestHealth({ endpoint, credentials: { cert, key }, signal: call.signal })).isGrpcOnly === true;
}

/** etcd does not advertise its HTTP port, so neither Quorate nor Patroni can discover it. */
function httpOnOtherPort({ application }: ApplicationUser): Outcome {
  const edit = `in the application's copy of ${applications[application].file}, use the port of --listen-client-http-urls`;
  const proxies = application === 'patroni' ? ', and add "use_proxies: true"' : '';
  return unverified(`the kit names a port that serves only gRPC: ${edit}${proxies}`);
}

const olderPatroni = 'Patroni before 3.3.9, 4.0.8 and 4.1.1';

/**
 * Checks a response to a login that has succeeded, or has found auth disabled. Older Patroni recognizes the latter only
 * in the field `error`, which etcd 3.6 and late releases of 3.5 lack, and otherwise waits forever.
 */
export function checkLoginOfOlderPatroni({ status, body }: GatewayResponse): Outcome {
  if (status === 200 || /"error"\s*:/.test(body)) return confirmed;
  return unverified(`${olderPatroni} can use this kit only once auth is enabled, with ${command('bootstrap')}`);
}

async function tryAtGateway(attempt: Attempt, at: ProbedMember): Promise<Outcome> {
  const { user, tls, username, password } = attempt;
  const login = await post(at, tls, 'auth/authenticate', { name: username, password });
  if (login.status === undefined && (await servesOnlyGrpc(at, tls))) return httpOnOtherPort(user);
  if (login.status !== 200 && !login.body.includes('authentication is not enabled'))
    return gatewayFailure(user, 'sign in', login);
  const [, token] = /"token":\s*"([^"]+)"/.exec(login.body) ?? [];
  if (user.application === 'patroni') {
    const outcome = await tryAsPatroni(attempt, at, token);
    return outcome === confirmed ? checkLoginOfOlderPatroni(login) : outcome;
  }
  // The keys of other clients are unknown, but every user may read their own roles.
  const roles = await post(at, tls, 'auth/user/get', { name: user.name }, token);
  return roles.status === 200 ? confirmed : gatewayFailure(user, 'read its roles', roles);
}

async function tryAsPatroni(attempt: Attempt, at: ProbedMember, token: string | undefined): Promise<Outcome> {
  const { user, tls, prefix, held } = attempt;
  if (held.write.length === 0) return unverified('it signs in, but Patroni also has to write');

  const key = Buffer.from(prefix);
  const range = { key: key.toString('base64'), range_end: Buffer.from(prefixEnd(key)).toString('base64') };
  const read = await post(at, tls, 'kv/range', { ...range, limit: 1, keys_only: true, serializable: true }, token);
  if (read.status !== 200) return gatewayFailure(user, `read ${prefix}`, read);
  const permission = checkPermission(attempt);
  if (permission !== confirmed) return permission;

  const members = await post(at, tls, 'cluster/member/list', {});
  if (members.status === 200) return confirmed;
  if (!members.body.includes('user name is empty')) return gatewayFailure(user, 'list the members', members);
  return unverified(`only signed-in clients get the member list, so ${olderPatroni} needs "use_proxies: true"`);
}

/**
 * Returns the prefix that the application requests. Its scope or zone is set in its own configuration, so this assumes
 * the part that the user may read.
 */
function requestedPrefix(user: ApplicationUser, { prefix }: ApplicationSettings, held: EffectivePermissions): string {
  const layout = keyLayouts[user.application];
  if (layout === undefined) return '';
  const whole = layout.requestedPrefix(prefix ?? layout.defaultPrefix);
  return usablePart(layout, whole, held) ?? whole;
}

async function trySettings(dir: string, user: ApplicationUser, at: ProbedMember): Promise<Outcome> {
  const read = (path: string): Promise<string> => readText(join(dir, kitFolder(user.name), basename(path)));
  const settings = parseApplicationSettings(user.application, await read(applicationFiles(user).settings));
  if (settings === undefined) return wrongSettings(user, 'is malformed');
  const { username, password } = settings;
  const tls = { ca: await read(settings.ca), cert: await read(settings.cert), key: await read(settings.key) };
  const roles = (await readRolesAt(at, user.name)) ?? [];
  const held = await readRolePermissions(at.root, roles, at.call.signal);
  const attempt = { user, tls, username, password, held, prefix: requestedPrefix(user, settings, held) };
  return applications[user.application].usesGateway ? tryAtGateway(attempt, at) : tryOverGrpc(attempt, at);
}

export function applicationProbe(dirState: DirState, user: User): Probe {
  const kit = kitProbe(dirState, user.name);
  if (!hasApplication(user)) return kit;
  return {
    statement: kit.statement,
    async run(at) {
      const outcome = await kit.run(at);
      return outcome === confirmed ? trySettings(dirState.dir, user, at) : outcome;
    },
  };
}
