import type { ExitCode } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import {
  closeConnections,
  describeOpenConnections,
  observeOpenConnections,
  openConnectionWarnings,
} from '../../operations/credentials/connections.js';
import type { EndedCredentials } from '../../operations/credentials/end.js';
import { acceptedCertificates, type Credential, isOpenConnection } from '../../operations/credentials/list.js';
import { reportWhatStillWorks } from '../../operations/credentials/report.js';
import { verifyEndedCredentials } from '../../operations/credentials/verify.js';
import {
  deliverRevocations,
  reportCrlDistribution,
  uploadCertificates,
} from '../../operations/deliver-certificates.js';
import type { Plan } from '../../plan/plan.js';
import { isStillValid } from '../../probes/revocations.js';
import type { Verification } from '../../probes/verification.js';
import { openWorkspace } from '../../workspace.js';
import type { Context, GlobalOptions } from '../command.js';
import { confirm } from '../prompts/ask.js';
import { printSummary, type Summary } from '../result.js';

export const unobservedConnectionsWarning = (): string =>
  `etcd keeps serving connections that are already open; to close them, restart any running members: ${command('restart')}`;

/**
 * Offers to restart the members after access was revoked, because etcd keeps serving open connections. Scripts do not
 * expect a restart, so they only get a warning.
 * @param users - The users whose connections to check; by default all.
 * @returns Whether the members were restarted.
 */
export async function offerToCloseConnections(
  context: Context,
  { yes }: GlobalOptions,
  plan: Plan,
  users?: readonly string[],
): Promise<boolean> {
  const { terminal, dir } = context;
  const workspace = openWorkspace(context, plan);
  const open = await observeOpenConnections(workspace, users);
  if (open === undefined && users !== undefined) terminal.warnOnce(unobservedConnectionsWarning());
  if (open === undefined || open.length === 0) return false;
  const isManaged = (await workspace.runtime.driver.manager(dir)) !== 'user';
  const warn = (): void => {
    for (const warning of openConnectionWarnings(open)) terminal.warnOnce(warning);
  };
  if (terminal.interactive && yes !== true && isManaged) {
    // Upload the revocation list first. Until the hosts have it, they also accept new connections.
    if (open.some(({ kind }) => kind === 'connections'))
      await uploadCertificates(workspace).catch((error: unknown) => {
        warn();
        throw error;
      });
    for (const what of describeOpenConnections(open).values()) terminal.say(what);
    const how = plan.members.length < 3 ? 'which interrupts all clients briefly' : 'one at a time';
    if ((await confirm(`To close them, restart the members now, ${how}?`)) && (await closeConnections(workspace))) {
      terminal.done('restarted the members, which closed all connections');
      return true;
    }
  }
  warn();
  return false;
}

/** What a revocation has achieved. */
export interface RevocationOutcome {
  readonly stillWorks: readonly Credential[];
  readonly verifications: readonly Verification[];
}

/**
 * Finishes a command that has revoked certificates: uploads the revocation list, verifies that the credentials are
 * rejected, and offers to close open connections.
 * @param describe - Prints the command's JSON, if any, and returns its summary.
 */
export async function concludeRevocation(
  context: Context,
  given: GlobalOptions,
  plan: Plan,
  ended: EndedCredentials,
  describe: (outcome: RevocationOutcome) => Promise<Summary>,
): Promise<ExitCode> {
  const workspace = openWorkspace(context, plan);
  await reportCrlDistribution(workspace, ended);
  reportWhatStillWorks(context, ended);
  const uploadFailure = await deliverRevocations(workspace);
  // A restart is useless if the list was not uploaded. Setting `yes` suppresses the offer.
  const asking = uploadFailure === undefined ? given : { ...given, yes: true };
  const verifications = await verifyEndedCredentials(workspace, ended);
  // If a certificate is still accepted, the hint of that failure has the restart as its last step.
  const offers = ended.names.length > 0 && !verifications.some(isStillValid);
  const isClosed = offers && (await offerToCloseConnections(context, asking, plan, ended.names));
  const left = ended.stillWorks.filter((each) => !(isClosed && isOpenConnection(each)));
  const result = await describe({ stillWorks: [...left, ...acceptedCertificates(verifications)], verifications });
  const code = printSummary(context.terminal, { ...result, verifications });
  if (uploadFailure !== undefined) throw uploadFailure;
  return code;
}
