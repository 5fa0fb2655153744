// `quorate init` with the wizard's questions, or with answers from the command line.

import { releaseWords } from '../../members/packaging/release.ts';
import { checkPorts, probePort, withFreePorts } from '../../members/runtime/ports.ts';
import { isFilesOnly, type Plan } from '../../plan/plan.ts';
import { type ExitCode, exitCodes, WizardError } from '../../util/errors/errors.ts';
import { parseReleaseOptions } from '../cli/catalogue/options.ts';
import type { Context } from '../cli/command.ts';
import { runsLocally } from '../cli/prompts/offers.ts';
import { interviewForSetup } from './conversation.ts';
import { announceFolder, nothingWritten, previewFolder, refuseUnusableInputs, writeFolder } from './create.ts';
import { requireSamePlan } from './existing-plan.ts';
import type { InitOptions } from './given-answers.ts';
import { installOnServers, startOnThisMachine } from './install.ts';
import { checkPortalPort } from './local-checks.ts';
import { installMissingEtcd } from './local-etcd.ts';
import { importChosenCa } from './own-ca.ts';
import type { Setup } from './setup.ts';
import { concludeWrittenFiles, prepareInstallers } from './written-files.ts';

/** Asks for everything, including the passphrase of the CA key, before anything is written. */
async function decide(context: Context, given: InitOptions, asks: boolean): Promise<Setup | ExitCode> {
  const { passphrases, signal } = context;
  try {
    const setup = await interviewForSetup(context, given, asks);
    if (typeof setup === 'number' || given.dryRun === true) return setup;
    if (!setup.encryptsCa) passphrases.stopAskingForNew();
    await passphrases.forNew();
    return setup;
  } catch (error) {
    throw signal.aborted || (error instanceof WizardError && error.code === 'cancelled') ? nothingWritten() : error;
  }
}

/**
 * Checks the ports again, because another process may have taken one since the interview. Members move to free ports
 * unless the user chose theirs.
 */
async function settlePorts({ terminal }: Context, { plan, hasChosenPorts }: Setup): Promise<Plan> {
  await checkPortalPort(plan);
  if (!hasChosenPorts) return withFreePorts(plan, probePort, terminal.say);
  await checkPorts(plan.members);
  return plan;
}

export async function setUpNewCluster(context: Context, given: InitOptions, asks: boolean): Promise<ExitCode> {
  const setup = await decide(context, given, asks);
  if (typeof setup === 'number') return setup;
  const { passwords, release, installers, architecture, starts } = setup;
  const chosen = runsLocally(setup.plan) ? await settlePorts(context, setup) : setup.plan;
  await refuseUnusableInputs(context, chosen);
  if (given.dryRun === true) return previewFolder(context, chosen);
  await installMissingEtcd(context, chosen, release);
  if (setup.ca !== undefined) await importChosenCa(context, setup.ca);
  const plan = await writeFolder(context, chosen, { isNew: true, passwords });
  if (starts) announceFolder(context, true);
  if (!starts) await concludeWrittenFiles(context, plan, { isNew: true, release, installers, architecture });
  else if (runsLocally(plan))
    await startOnThisMachine(context, plan, {
      portal: setup.startsPortal ? plan.portal : undefined,
      firstAdded: setup.firstAdded,
    });
  else return installOnServers(context, plan, ['--yes', ...releaseWords(release)], asks, setup.firstAdded);
  return exitCodes.done;
}

/** Continues an interrupted setup when `init` is run again with the same arguments. */
export async function resumeSetup(context: Context, given: InitOptions, plan: Plan, asks: boolean): Promise<ExitCode> {
  await requireSamePlan(context, given, plan);
  if (given.dryRun === true) return previewFolder(context, plan);
  context.passphrases.stopAskingForNew();
  const prepared = await prepareInstallers(context, given, plan);
  await writeFolder(context, plan, { isNew: false });
  if (isFilesOnly(plan) || plan.cluster.run === 'statefulset') {
    await concludeWrittenFiles(context, plan, { isNew: false, ...prepared });
    return exitCodes.done;
  }
  announceFolder(context, false);
  if (runsLocally(plan))
    await startOnThisMachine(context, plan, { portal: given.listen === undefined ? undefined : plan.portal });
  else
    return installOnServers(
      context,
      plan,
      [...(asks ? [] : ['--yes']), ...releaseWords(parseReleaseOptions(given))],
      asks,
    );
  return exitCodes.done;
}
