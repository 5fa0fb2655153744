// `quorate init` with the wizard's questions, or with answers from the command line.

import { type Options, parseReleaseOptions, releaseWords } from '../cli/catalogue/options.js';
import type { Context } from '../cli/command.js';
import { runsLocally } from '../cli/prompts/offers.js';
import { installEtcdTools } from '../engine/etcd-tools.js';
import { type ExitCode, exitCodes, WizardError } from '../errors/errors.js';
import { applicationOf } from '../plan/applications.js';
import { isFilesOnly, type Plan } from '../plan/plan.js';
import { parseServerList } from '../plan/server-list.js';
import { probePort, withFreePorts } from '../runtime/ports.js';
import { isOwnHost } from '../runtime/ssh/this-machine.js';
import { waitOptions } from '../workspace/session.js';
import { missingLocalEtcd } from './checks.js';
import { interviewForSetup, type Setup } from './conversation.js';
import { nothingWritten, planDiffers, previewFolder, writeFolder } from './create.js';
import { answersFromOptions } from './given-answers.js';
import { installOnServers, printInstallInstructions, startOnThisMachine } from './install.js';
import { importChosenCa } from './own-ca.js';

/** Asks for everything, including the passphrase of the CA key, before anything is written. */
async function decide(context: Context, given: Options<'init'>, asks: boolean): Promise<Setup | ExitCode> {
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

export async function setUpNewCluster(context: Context, given: Options<'init'>, asks: boolean): Promise<ExitCode> {
  const setup = await decide(context, given, asks);
  if (typeof setup === 'number') return setup;
  const { passwords, release, starts } = setup;
  // Another process may have taken a port meanwhile.
  const chosen = runsLocally(setup.plan)
    ? await withFreePorts(setup.plan, probePort, context.terminal.say)
    : setup.plan;
  if (given.dryRun === true) return previewFolder(context, chosen);
  const etcd = await missingLocalEtcd(chosen, release);
  if (etcd !== undefined)
    context.terminal.done(`installed etcd in ${await installEtcdTools(etcd, waitOptions(context))}`);
  if (setup.ca !== undefined) await importChosenCa(context, setup.ca);
  const plan = await writeFolder(context, chosen, { isNew: true, asks, passwords });
  if (!starts) printInstallInstructions(context, plan, release);
  else if (runsLocally(plan)) await startOnThisMachine(context, plan);
  else return installOnServers(context, plan, ['--yes', ...releaseWords(release)], asks);
  return exitCodes.done;
}

function matchesOptions(plan: Plan, given: Options<'init'>): boolean {
  const { servers, ...answers } = answersFromOptions(given);
  const planned = {
    run: isFilesOnly(plan) ? 'files' : plan.cluster.run,
    format: plan.cluster.run,
    count: String(plan.members.length),
    cluster: plan.cluster.name,
    engine: plan.cluster.engine,
    purpose: applicationOf(plan) ?? 'app',
  };
  if (Object.entries(planned).some(([id, value]) => (answers[id] ?? value) !== value)) return false;
  if (servers === undefined) return runsLocally(plan);
  const typed = parseServerList(String(servers)).servers;
  return (
    typed.length === plan.members.length &&
    typed.every(({ destination, name }) =>
      plan.members
        .filter((member) => name === undefined || member.name === name)
        .some(({ host, ssh = host, local }) => ssh === destination || (local && isOwnHost(destination))),
    )
  );
}

/** The same command again continues an interrupted set-up. */
export async function resumeSetup(
  context: Context,
  given: Options<'init'>,
  plan: Plan,
  asks: boolean,
): Promise<ExitCode> {
  if (!matchesOptions(plan, given)) throw planDiffers(context.dir, 'these arguments');
  if (given.dryRun === true) return previewFolder(context, plan);
  context.passphrases.stopAskingForNew();
  await writeFolder(context, plan, { isNew: false, asks });
  if (isFilesOnly(plan)) printInstallInstructions(context, plan);
  else if (runsLocally(plan)) await startOnThisMachine(context, plan);
  else
    return installOnServers(
      context,
      plan,
      [...(asks ? [] : ['--yes']), ...releaseWords(parseReleaseOptions(given))],
      asks,
    );
  return exitCodes.done;
}
