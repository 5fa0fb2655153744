import { ClusterError, type EtcdClient } from '#cluster';
import { needsCaImport } from '../../../../artifacts/missing-ca.ts';
import { connectAs } from '../../../../members/client/client.ts';
import { type Plan, rootUserAndRole, usersOf } from '../../../../plan/plan.ts';
import { WizardError } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import type { Options } from '../../catalogue/options.ts';
import type { ConnectionOptions, Context } from '../../command.ts';
import { passwordVariable } from '../../given-secrets.ts';
import { refuseUnusedCredentials } from '../../unused-credentials.ts';
import { exampleUser } from '../next-lines.ts';
import { noteUnusedPlan } from '../other-kit.ts';
import { readPlan } from '../plan-file.ts';
import { openStore, parseEndpointsOption } from '../store-connection.ts';

type KvOptions = ConnectionOptions & Pick<Options<'kv get'>, 'as'>;

interface Connection {
  readonly client: EtcdClient;
  /** The plan user whose client certificate is presented. */
  readonly user?: string;
}

/** Runs `work` against the store given by the options, else by etcdctl's environment variables, else by DIR. */
export async function withKvClient<Result>(
  context: Context,
  given: KvOptions,
  work: (client: EtcdClient) => Promise<Result>,
): Promise<Result> {
  const { client, user } = await connect(context, given);
  try {
    return await work(client);
  } catch (error) {
    if (user === undefined || !(error instanceof ClusterError) || error.code !== 'permission-denied') throw error;
    const hint = `this was tried as ${user}: --as NAME connects as another user, such as root; ${command('access matrix')} shows who may do what`;
    throw new ClusterError(error.code, error.message, error.details, { cause: error, hint });
  } finally {
    client.close();
  }
}

async function connect(context: Context, given: KvOptions): Promise<Connection> {
  const { as, endpoints } = given;
  if (typeof as === 'string' && endpoints !== undefined) {
    const hint = '--as is for a user of the plan in DIR; --cert and --key, or --user, are for other clusters';
    throw usageError('--as and --endpoints exclude each other', hint);
  }
  const isOfDir = as !== undefined || context.hasDirOption;
  const { settings, environment } = isOfDir ? { settings: given, ...context } : withVariables(context, given);
  if (parseEndpointsOption(settings).length === 0) {
    refuseUnusedCredentials(given);
    return connectToPlan(context, await readPlan(context), as);
  }
  if (endpoints === undefined) await noteUnusedPlan(context);
  const { client } = await openStore({ ...context, environment }, settings);
  return { client };
}

/** Fills in missing options from etcdctl's environment variables, which `. DIR/users/NAME/NAME.env` sets. */
function withVariables(
  { environment }: Context,
  given: KvOptions,
): { settings: KvOptions; environment: Context['environment'] } {
  const variable = (name: string): string | undefined => environment[`ETCDCTL_${name}`] || undefined;
  const endpoints = variable('ENDPOINTS');
  const [, user, password = variable('PASSWORD')] = /^([^:]*)(?::(.*))?$/s.exec(variable('USER') ?? '') ?? [];
  const settings = {
    endpoints: endpoints === undefined ? undefined : [endpoints],
    cacert: variable('CACERT'),
    cert: variable('CERT'),
    key: variable('KEY'),
    user: user || undefined,
    ...given,
  };
  return { settings, environment: { [passwordVariable]: password, ...environment } };
}

async function connectToPlan(context: Context, plan: Plan, as: string | undefined): Promise<Connection> {
  const user = as ?? ((await needsCaImport(plan, context.dirState)) ? rootUserAndRole : exampleUser(plan).name);
  const names = usersOf(plan).map(({ name }) => name);
  if (!names.includes(user)) {
    const hint = `its users are ${names.join(', ')}`;
    throw new WizardError('no-such-user', `the plan has no user ${JSON.stringify(user)}`, { hint });
  }
  const client = await connectAs(user, plan, context.dirState).catch((cause: Error) => {
    const hint = `${command('apply')} creates missing certificates; --as NAME connects as another user`;
    const what = `the client kit of ${user} cannot be used: ${cause.message}`;
    throw new WizardError('files-refused', what, { cause, hint });
  });
  return { client, user };
}
