// What the commands that revoke certificates share.

import { enforcementSteps } from '../../../access/probes/revocations.ts';
import { isRefuted, membersOf, type Verification } from '../../../access/probes/verification.ts';
import { findRestartObstacle } from '../../../access/restarts/close.ts';
import { isNew, readStage } from '../../../members/runtime/stage.ts';
import { openWorkspace, type Workspace } from '../../../members/workspace.ts';
import type { EndedCredentials } from '../../../operations/credentials/end.ts';
import { acceptedCertificates, type Credential, isOpenConnection } from '../../../operations/credentials/list.ts';
import { reportWhatStillWorks } from '../../../operations/credentials/report.ts';
import { verifyEndedCredentials } from '../../../operations/credentials/verify.ts';
import { deliverRevocations, reportCrlDistribution } from '../../../operations/deliver-certificates.ts';
import type { Plan } from '../../../plan/plan.ts';
import { renderHint } from '../../../util/errors/hints.ts';
import { leaveStep } from '../../../util/errors/work.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import type { CommandResult, Summary } from '../result.ts';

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

/** Where the user copies the revocation list, only a test shows that a member has it. */
async function checkCopiedLists(workspace: Workspace, verifications: readonly Verification[]): Promise<void> {
  const { plan, dirState, report, runtime } = workspace;
  const untested = verifications.filter(
    (each) => each.claim === 'certificate-rejected' && each.outcome === 'unverified',
  );
  if (untested.length === 0 || (await runtime.driver.manager(dirState)) !== 'user' || isNew(await readStage(workspace)))
    return;
  const [member = plan.members[0]?.name ?? ''] = membersOf(untested);
  const steps = renderHint(await enforcementSteps(workspace, member));
  leaveStep(report, `members accept the certificate until they have the new revocation list; ${steps}`);
}

/**
 * Finishes a command that has revoked certificates: uploads the revocation list, and verifies that the credentials are
 * rejected.
 * @param describe - Builds the result. A failed upload is added to it, because the revocation holds all the same.
 */
export async function concludeRevocation(
  context: Context,
  given: RestartOptions,
  plan: Plan,
  ended: EndedCredentials,
  describe: (outcome: RevocationOutcome) => Promise<CommandResult & { readonly summary: Summary }>,
): Promise<CommandResult> {
  const workspace = openWorkspace(context, plan);
  await reportCrlDistribution(workspace, ended);
  reportWhatStillWorks(context, ended);
  const uploadFailure = await deliverRevocations(workspace);
  const verifications = await verifyEndedCredentials(workspace, ended);
  await checkCopiedLists(workspace, verifications);
  const left = await stillWorksAtEnd(workspace, given, { ...ended, verifications, uploadFailure });
  const result = await describe({ stillWorks: [...left, ...acceptedCertificates(verifications)], verifications });
  return { ...result, summary: { verifications, ...result.summary }, failure: uploadFailure };
}
