import {
  closeConnections,
  describeOpenConnections,
  observeOpenConnections,
  openConnectionWarnings,
} from '../../operations/credentials/connections.js';
import type { EndedCredentials } from '../../operations/credentials/end.js';
import { type Credential, isOpenConnection } from '../../operations/credentials/list.js';
import { reportWhatStillWorks } from '../../operations/credentials/report.js';
import { uploadCertificates } from '../../operations/deliveries/certificates.js';
import type { Plan } from '../../plan/plan.js';
import { openWorkspace } from '../../workspace/workspace.js';
import { confirm } from '../questions/ask.js';
import type { Context, GlobalOptions } from './command.js';

export const unobservedConnectionsWarning =
  'etcd keeps serving connections that are already open; to close them, restart any running members one at a time';

/**
 * Ends a command that has taken access away. At a terminal it offers the restart that closes etcd's connections. Scripts do
 * not expect one, and get a warning.
 * @param users by default all
 * @returns whether the members were restarted
 */
export async function offerToCloseConnections(
  context: Context,
  { yes }: GlobalOptions,
  plan: Plan,
  users?: readonly string[],
): Promise<boolean> {
  const { terminal, dir } = context;
  const open = await observeOpenConnections(context, plan, users);
  if (open === undefined && users !== undefined) terminal.warnOnce(unobservedConnectionsWarning);
  if (open === undefined || open.length === 0) return false;
  const warn = async (): Promise<void> => {
    for (const warning of await openConnectionWarnings(plan, dir, open)) terminal.warnOnce(warning);
  };
  const workspace = openWorkspace(context, plan);
  if (terminal.interactive && yes !== true && (await workspace.runtime.driver.isManaged(dir))) {
    // Until the hosts have the revocation list, they also accept new connections.
    if (open.some(({ kind }) => kind === 'connections'))
      await uploadCertificates(context, plan).catch(async (error: unknown) => {
        await warn();
        throw error;
      });
    for (const what of describeOpenConnections(open).values()) terminal.say(what);
    const how = plan.members.length < 3 ? 'which interrupts all clients briefly' : 'one at a time';
    if ((await confirm(`To close them, restart the members now, ${how}?`)) && (await closeConnections(workspace))) {
      terminal.done('restarted the members, which closed all connections');
      return true;
    }
  }
  await warn();
  return false;
}

/** Reports what still works after a revocation. @returns that list, once the connections may have been closed */
export async function concludeRevocation(
  context: Context,
  given: GlobalOptions,
  plan: Plan,
  ended: EndedCredentials,
): Promise<readonly Credential[]> {
  const { names, stillWorks } = ended;
  reportWhatStillWorks(context, ended);
  const isClosed = names.length > 0 && (await offerToCloseConnections(context, given, plan, names));
  return stillWorks.filter((each) => !(isClosed && isOpenConnection(each)));
}
