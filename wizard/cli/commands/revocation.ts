// What the commands that revoke certificates share.

import { type ExitCode, exitCodes } from '../../errors/errors.js';
import { findRestartObstacle } from '../../operations/credentials/close-connections.js';
import type { EndedCredentials } from '../../operations/credentials/end.js';
import { acceptedCertificates, type Credential, isOpenConnection } from '../../operations/credentials/list.js';
import { reportWhatStillWorks } from '../../operations/credentials/report.js';
import { verifyEndedCredentials } from '../../operations/credentials/verify.js';
import { deliverRevocations, reportCrlDistribution } from '../../operations/deliver-certificates.js';
import type { Plan } from '../../plan/plan.js';
import { isRefuted, type Verification } from '../../probes/verification.js';
import { openWorkspace, type Workspace } from '../../workspace.js';
import type { Options } from '../catalogue/options.js';
import type { Context } from '../command.js';
import { printSummary, type Summary } from '../result.js';

type RestartOptions = Pick<Options<'cert revoke'>, 'restart'>;

/** What a revocation has achieved. */
export interface RevocationOutcome {
  readonly stillWorks: readonly Credential[];
  readonly verifications: readonly Verification[];
}

/** Leaves out the connections that the guard closes once the command has printed its result, or else fails. */
export async function stillWorksAtEnd(
  workspace: Workspace,
  { restart }: RestartOptions,
  { stillWorks, verifications, uploadFailure }: RevocationOutcome & { readonly uploadFailure: Error | undefined },
): Promise<readonly Credential[]> {
  const succeeds = uploadFailure === undefined && !verifications.some(isRefuted);
  const closes = succeeds && restart !== false && (await findRestartObstacle(workspace)) === undefined;
  return stillWorks.filter((each) => !(closes && isOpenConnection(each)));
}

/**
 * Finishes a command that has revoked certificates: uploads the revocation list, and verifies that the credentials are
 * rejected.
 * @param describe - Prints the command's JSON, if any, and returns its summary.
 */
export async function concludeRevocation(
  context: Context,
  given: RestartOptions,
  plan: Plan,
  ended: EndedCredentials,
  describe: (outcome: RevocationOutcome) => Promise<Summary>,
): Promise<ExitCode> {
  const workspace = openWorkspace(context, plan);
  await reportCrlDistribution(workspace, ended);
  reportWhatStillWorks(context, ended);
  const uploadFailure = await deliverRevocations(workspace);
  const verifications = await verifyEndedCredentials(workspace, ended);
  const left = await stillWorksAtEnd(workspace, given, { ...ended, verifications, uploadFailure });
  const result = await describe({ stillWorks: [...left, ...acceptedCertificates(verifications)], verifications });
  const code = printSummary(context.terminal, { ...result, verifications });
  if (uploadFailure !== undefined) throw uploadFailure;
  const keepsPassword = ended.passwords.some(({ failure }) => failure !== undefined);
  return code === exitCodes.done && keepsPassword ? exitCodes.pending : code;
}
