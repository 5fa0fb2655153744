import { join } from 'node:path';
import { ChannelPool, type ClientTls, ClusterError, connectionFailuresOf, EtcdClient } from '#cluster';
import { type ClientFiles, readClientFiles } from '#pki';
import { type AdminFiles, adminFiles, usesAdoptedFiles } from '../../dir/admin-files.ts';
import { readAdminLogin } from '../../dir/admin-login.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { kitFiles } from '../../dir/layout.ts';
import { ownerHint } from '../../dir/ownership.ts';
import { readPassword } from '../../dir/passwords.ts';
import { apiServerUser } from '../../plan/applications.ts';
import type { Member } from '../../plan/plan.ts';
import { clientUrl, type Plan, rootUserAndRole } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { commandChannels, currentTransport } from './transport.ts';

function readTls(dir: string, files: AdminFiles): Promise<ClientFiles> {
  const inDir = (path: string | undefined): string | undefined => path && join(dir, path);
  return readClientFiles({ ca: inDir(files.ca), certificate: inDir(files.certificate), key: inDir(files.key) });
}

/**
 * What root connects with.
 * @throws {@link PkiError}
 */
export const readAdminTls = async (dir: string): Promise<ClientFiles> => readTls(dir, await adminFiles(dir));

async function loginOf(user: string, dirState: DirState) {
  const { dir } = dirState;
  if (user === rootUserAndRole) {
    const login = await readAdminLogin(dirState);
    return login && { ...login, outranksCertificate: await usesAdoptedFiles(dir) };
  }
  const password = await readPassword(join(dir, kitFiles(user).password));
  return password === undefined ? undefined : { user, password, outranksCertificate: false };
}

export interface ConnectionChoice {
  /** Opens new connections instead of reusing the command's, to test whether the members admit a client now. */
  readonly isNew?: boolean;
}

/** A user's client kit in DIR, for several clients. */
export interface LoadedKit {
  readonly tls: ClientFiles;
  connect(members: readonly Member[], choice?: ConnectionChoice): Promise<EtcdClient>;
}

/**
 * The kit's password is used if its certificate does not sign in.
 * @throws {@link PkiError}
 */
export async function loadKit(user: string, dirState: DirState): Promise<LoadedKit> {
  const { dir } = dirState;
  const tls = user === rootUserAndRole ? await readAdminTls(dir) : await readTls(dir, kitFiles(user));
  const login = await loginOf(user, dirState);
  return {
    tls,
    async connect(members, choice) {
      const client = await connectToMembers(members, tls, choice);
      client.useLogin(login);
      return client;
    },
  };
}

/**
 * Connects to the plan's cluster with a user's client kit in DIR.
 * @throws {@link PkiError}
 */
export const connectAs = async (user: string, plan: Plan, dirState: DirState): Promise<EtcdClient> =>
  (await loadKit(user, dirState)).connect(plan.members);

/** Creates a client that uses the running command's transport: its tunnels, and its open connections. */
export async function connectToMembers(
  members: readonly Member[],
  tls: ClientTls,
  { isNew = false }: ConnectionChoice = {},
): Promise<EtcdClient> {
  const { socketFor, debug } = currentTransport();
  const sockets = new Map<string, string>();
  await mapConcurrent(members, async (member) => {
    const socket = await socketFor(member.host, member.clientPort);
    if (socket !== undefined) sockets.set(clientUrl(member), socket);
  });
  const endpoints = [...new Set(members.map(clientUrl))];
  const pool = isNew ? undefined : commandChannels(() => new ChannelPool());
  return EtcdClient.connectIn(pool, {
    endpoints,
    tls,
    sockets,
    ...(debug && { onCall: (endpoint, method) => debug(`${endpoint}${method}`) }),
  });
}

/**
 * Connects to the plan's cluster with root's certificate.
 * @throws {@link WizardError} `files-refused` when root's client kit is missing or incomplete
 */
export async function connectAsRoot(plan: Plan, dirState: DirState): Promise<EtcdClient> {
  return connectAs(rootUserAndRole, plan, dirState).catch(async (cause: Error) => {
    const hint =
      (await ownerHint(dirState.dir)) ?? `${command('apply')} creates missing files; move unreadable ones away first`;
    throw new WizardError('files-refused', `root's client kit can't be used: ${cause.message}`, { cause, hint });
  });
}

/**
 * Runs `work` with a root client for the plan's cluster.
 * @throws The errors of `connectAsRoot`, and what `work` throws
 */
export async function withRootClient<Result>(
  plan: Plan,
  dirState: DirState,
  work: (client: EtcdClient) => Promise<Result>,
): Promise<Result> {
  const client = await connectAsRoot(plan, dirState);
  return work(client).finally(() => client.close());
}

/** The advice before auth is enabled. */
export const missingApiServerUserHint = `add user ${apiServerUser} with the role root (the common name of the API server's certificate; with k3s it is etcd-client): Kubernetes stops working otherwise`;

/** Whether an API server of Kubernetes keeps its objects in this store. */
export async function servesKubernetes(client: EtcdClient, signal: AbortSignal): Promise<boolean> {
  const range = { key: Buffer.from('/registry/'), end: Buffer.from('/registry0'), limit: 1, keysOnly: true };
  const { kvs } = await client.range({ ...range, serializable: true }, { signal });
  return kvs.length > 0;
}

/**
 * Whether the store can't serve this client for now, so that a command may continue with DIR alone. The members may be
 * running nonetheless: `hasServerResponded` decides how to describe them.
 */
export const isUnavailable = (error: unknown): error is ClusterError =>
  error instanceof ClusterError &&
  ['connection-failed', 'timeout', 'no-leader', 'cancelled'].includes(error.code) &&
  !connectionFailuresOf(error).includes('client-rejected');
