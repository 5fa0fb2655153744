import { EtcdClient } from '#cluster';
import { type ClientFilePaths, type ClientFiles, parseCertificate, readClientFiles } from '#pki';
import { otherEndpoints } from '../../../doctor/members.ts';
import { connectAsRoot } from '../../../members/client/client.ts';
import { rootUserAndRole } from '../../../plan/plan.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { resolveOptionalPath } from '../catalogue/options.ts';
import type { ConnectionOptions, Context } from '../command.ts';
import { passwordVariable, readSecretFromEnv } from '../given-secrets.ts';
import { findHostInstallation, hostConnectionOptions } from './on-host.ts';
import { findPlan, nearbyPlanHint, requirePlanFile } from './plan-file.ts';

// Connections to any etcd v3 endpoint, with or without a plan.

export interface Connection {
  readonly client: EtcdClient;
  /** The user that the store identifies us as; undefined while auth is disabled. */
  readonly operator: string | undefined;
  readonly authIsOn: boolean;
}

/**
 * Runs `work` against the cluster given by the options, or else against DIR's cluster as root.
 * @throws {@link ClusterError} if the cluster can't be reached, or rejects the login.
 */
export async function withStore<Result>(
  context: Context,
  given: ConnectionOptions,
  work: (store: Connection) => Promise<Result>,
): Promise<Result> {
  const { client, user } = await (parseEndpointsOption(given).length === 0
    ? ownStore(context)
    : openStore(context, given));
  const working = async (): Promise<Result> => {
    const { enabled } = await client.auth.status({ signal: context.signal });
    return work({ client, operator: enabled ? user : undefined, authIsOn: enabled });
  };
  return working().finally(() => client.close());
}

/** Returns the connection options. On a member's host without DIR, it adds the options that connect to that member. */
export async function resolveConnectionOptions(context: Context, given: ConnectionOptions): Promise<ConnectionOptions> {
  const installation = await findHostInstallation(context, given);
  return installation === undefined ? given : { ...given, ...hostConnectionOptions(installation) };
}

/**
 * Asks the cluster for the endpoints of its other members. If it lists none, a member's host falls back to the
 * endpoints that its installation suggests.
 */
export async function discoverOtherEndpoints(context: Context, given: ConnectionOptions): Promise<readonly string[]> {
  const { client } = await openStore(context, await resolveConnectionOptions(context, given));
  const listed = await otherEndpoints(client, context.signal).finally(() => client.close());
  return listed.length > 0 ? listed : ((await findHostInstallation(context, given))?.likelyEndpoints ?? []);
}

/** Like `withStore`, but connects to all members, and skips the initial auth request, which would need a quorum. */
export async function withClient<Result>(
  context: Context,
  given: ConnectionOptions,
  work: (client: EtcdClient) => Promise<Result>,
): Promise<Result> {
  const options = await resolveConnectionOptions(context, given);
  const named = parseEndpointsOption(options);
  if (named.length === 0) await requirePlanFile(context);
  const { client } = await (named.length === 0
    ? ownStore(context)
    : openStore(context, { ...options, endpoints: [...named, ...(await discoverOtherEndpoints(context, given))] }));
  return work(client).finally(() => client.close());
}

async function ownStore(context: Context): Promise<Pick<StoreHandle, 'client' | 'user'>> {
  const { dir, dirState } = context;
  const plan = await findPlan(context);
  if (plan !== undefined) return { client: await connectAsRoot(plan, dirState), user: rootUserAndRole };
  const hint =
    (await nearbyPlanHint(context)) ??
    'run it where quorate init was run, or specify a folder with --dir or a cluster with --endpoints';
  throw new WizardError('plan-missing', `there is no plan in ${dir}`, { hint });
}

export interface StoreHandle {
  readonly client: EtcdClient;
  /** The user name from `--user`, or from the client certificate. */
  readonly user: string | undefined;
  /** The PEM contents of the files given by the options. */
  readonly tls: ClientFiles;
  readonly paths: ClientFilePaths;
}

/**
 * Connects to the store that the options name, and signs in if `--user` is given.
 * @throws {@link ClusterError} if signing in fails.
 */
export async function openStore(
  context: Pick<Context, 'environment' | 'signal'>,
  given: ConnectionOptions,
): Promise<StoreHandle> {
  const [ca, certificate, key] = [given.cacert, given.cert, given.key].map(resolveOptionalPath);
  if ((certificate === undefined) !== (key === undefined)) throw usageError('--cert and --key must be given together');
  const paths = { ca, certificate, key };
  const tls = await readClientFiles(paths);
  const client = EtcdClient.connect({ endpoints: parseEndpointsOption(given), ...(ca || key ? { tls } : {}) });
  try {
    return { client, user: (await signIn(client, context, given)) ?? commonName(tls.cert), tls, paths };
  } catch (error) {
    client.close();
    throw error;
  }
}

/** The endpoints from `--endpoints`, for a cluster other than DIR's. */
export const parseEndpointsOption = ({ endpoints }: ConnectionOptions): string[] =>
  (endpoints ?? [])
    .flatMap((text) => text.split(','))
    .map((text) => text.trim())
    .filter((text) => text !== '');

/** Completes endpoints that are given as `HOST` or `HOST:PORT` with the scheme and port that `openStore` would use. */
export function withEndpointUrls(given: ConnectionOptions): ConnectionOptions {
  if (given.endpoints === undefined) return given;
  const scheme = given.cacert || given.key ? 'https' : 'http';
  const toUrl = (text: string): string => `${scheme}://${text}${/:\d+\/?$/.test(text) ? '' : ':2379'}`;
  return {
    ...given,
    endpoints: parseEndpointsOption(given).map((text) => (text.includes('://') ? text : toUrl(text))),
  };
}

/**
 * Signs in as `--user` if auth is enabled, with the password from QUORATE_PASSWORD.
 * @returns The user name, or undefined without `--user`.
 */
export async function signIn(
  client: EtcdClient,
  { environment, signal }: Pick<Context, 'environment' | 'signal'>,
  { user }: ConnectionOptions,
): Promise<string | undefined> {
  if (typeof user !== 'string') return undefined;
  const password = readSecretFromEnv(environment, passwordVariable);
  if (password === undefined) {
    // etcdctl also takes NAME:PASSWORD, which must not be printed.
    const [name] = user.split(':');
    const note = name === user ? '' : '; --user takes only the name';
    const hint = `read -rs ${passwordVariable} && export ${passwordVariable}, then repeat the command`;
    throw usageError(`${passwordVariable} is not set: it holds the password of ${name}${note}`, hint);
  }
  if ((await client.auth.status({ signal })).enabled)
    client.useToken(await client.auth.authenticate(user, password, { signal }));
  return user;
}

function commonName(pem: string | undefined): string | undefined {
  return pem === undefined ? undefined : parseCertificate(pem, '--cert').commonName || undefined;
}
