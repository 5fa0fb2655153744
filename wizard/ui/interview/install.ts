// The wizard's last steps: starts the cluster, schedules renewal if it needs any, and says how to go on.

import { basename, dirname } from 'node:path';
import { quoteShellIfNeeded } from '#templates';
import { allowsPortal } from '../../certificates/plan-edits.ts';
import { withRootClient } from '../../members/client/client.ts';
import { hostLayoutFor } from '../../members/runtime/runtimes.ts';
import { openWorkspace } from '../../members/workspace.ts';
import { isBackgroundPortalAlive } from '../../operations/portal/background.ts';
import { startPortal } from '../../operations/portal/start.ts';
import { firstExpiryDay, scheduleRenewal } from '../../operations/timer/renewal.ts';
import { lingerCommand, timerStopsAtLogout, timerUnitName } from '../../operations/timer/timer.ts';
import { hasHostUpkeep, type Plan, type PortalSettings, serviceName } from '../../plan/plan.ts';
import { isLongLived } from '../../plan/validity.ts';
import { asCancelled, type ExitCode, exitCodes, WizardError } from '../../util/errors/errors.ts';
import type { Finding } from '../../util/errors/finding.ts';
import { command } from '../../util/errors/hints.ts';
import type { Context } from '../cli/command.ts';
import { suggestUpkeep } from '../cli/commands/next-lines.ts';
import { confirm } from '../cli/prompts/ask.ts';
import { printSummary } from '../cli/result.ts';
import { endpointFacts, printConnectionSettings } from './connection-settings.ts';
import { kitFacts } from './kit-facts.ts';
import { attempt } from './run-task.ts';

async function suggestNextUser({ terminal, dir }: Context): Promise<void> {
  if (await allowsPortal(dir)) terminal.next('invite a colleague', command('invite NAME'));
  else terminal.next('add a user', command('user add NAME --role ROLE'));
}

interface StartOptions {
  /** The settings of the portal, if it should start together with the members. */
  readonly portal?: PortalSettings | undefined;
  /** Prints how to connect; by default, for the plan's application. */
  readonly printConnection?: typeof printConnectionSettings;
  /** The user to connect as. */
  readonly firstAdded?: string | undefined;
}

export async function startOnThisMachine(
  context: Context,
  plan: Plan,
  { portal, printConnection = printConnectionSettings, firstAdded }: StartOptions = {},
): Promise<void> {
  const { startLocalCluster } = await import('../../operations/apply/up.ts');
  const workspace = openWorkspace(context, plan);
  const { started, summary, isHealthy } = await startLocalCluster(workspace);
  if (portal !== undefined && !(await isBackgroundPortalAlive(context.dir))) await startPortal(workspace, portal);
  printSummary(context.terminal, { headline: summary, isDone: isHealthy, facts: await kitFacts(context, plan) });
  await printConnection(context, plan, { firstAdded, followsResult: true });
  await suggestNextUser(context);
  await suggestUpkeep(context, plan, started);
  context.terminal.next('stop it', command('down'));
}

/**
 * Installs the renewal timer, or explains what prevents that. Renewal is reported as automatic only after the timer has
 * run.
 */
export async function setUpRenewal(context: Context, plan: Plan): Promise<void> {
  const { terminal, dirState, signal } = context;
  terminal.progress('setting up automatic renewal');
  const obstacles = await scheduleRenewal(plan, context).catch((error: unknown): readonly Finding[] => {
    if (signal.aborted || !(error instanceof Error)) throw error;
    return [{ what: error.message, hint: 'fix that error' }];
  });
  if (obstacles.length > 0) {
    const day = await firstExpiryDay(plan, dirState);
    terminal.warn(`certificates are not renewed automatically: ${obstacles.map(({ what }) => what).join('; ')}`);
    terminal.say(`The first expires on ${day}. To renew them by hand, in the month before: ${command('upkeep')}`);
    terminal.next(
      `for automatic renewal, ${obstacles.map(({ hint }) => hint).join('; ')}; then run`,
      command('upkeep --install'),
    );
  } else if (timerStopsAtLogout()) {
    terminal.warn(
      `${timerUnitName(plan)} renews certificates only while you are logged in to this machine; they expire on ${await firstExpiryDay(plan, dirState)}`,
    );
    terminal.next('to keep the timer running', lingerCommand());
  } else terminal.done(`renewal is automatic while this machine is on: ${timerUnitName(plan)}`);
}

/** Finishes the first deployment: schedules renewal if necessary, and prints how to connect and what to do next. */
export async function concludeInstallation(context: Context, plan: Plan, firstAdded?: string): Promise<void> {
  const { terminal, dir, dirState } = context;
  const { cluster } = plan;
  const as = hostLayoutFor(plan).script === 'systemd' ? ` as ${serviceName(cluster)}.service` : '';
  // Auth may be disabled, because adopting a cluster does not enable it.
  const { enabled } = await withRootClient(plan, dirState, (client) => client.auth.status({ signal: context.signal }));
  printSummary(terminal, {
    headline: `${cluster.name} is running${as}, with mutual TLS${enabled ? ' and access control' : ''}`,
    facts: [...endpointFacts(plan), ...(await kitFacts(context, plan))],
  });
  if (!isLongLived(plan)) await setUpRenewal(context, plan);
  else if (!hasHostUpkeep(plan)) terminal.next('for daily backups', command('upkeep --install'));
  await printConnectionSettings(context, plan, { firstAdded, followsResult: true });
  if (plan.admins === undefined) {
    const [archive, parent, folder] = [`${cluster.name}-folder.tar.gz`, dirname(dir), basename(dir)].map(
      quoteShellIfNeeded,
    );
    terminal.next(
      'keep a copy of the folder in a safe place, since it has the only CA key',
      `(umask 077; tar -czf ~/${archive} -C ${parent} ${folder})`,
    );
  }
  await suggestNextUser(context);
}

/**
 * Runs `quorate deploy`, and then concludes the installation.
 * @param options - The options to pass to `quorate deploy`.
 * @param asks - Whether to offer another attempt after a failure.
 * @param firstAdded - The user to connect as.
 */
export async function installOnServers(
  context: Context,
  plan: Plan,
  options: readonly string[],
  asks: boolean,
  firstAdded?: string,
): Promise<ExitCode> {
  context.terminal.releaseMessages();
  const deploy = (): Promise<ExitCode> => context.run(['deploy', ...options]);
  // The plan does not record which release was chosen, so the hint repeats those options.
  const release = options.filter((word) => word !== '--yes').map(quoteShellIfNeeded);
  const first = release.length === 0 ? '' : `${command('deploy', ...release)} && `;
  const hint = `your answers are saved; to continue: ${first}${command('init')}`;
  if (!asks) await deploy();
  try {
    while (asks && (await attempt(context, deploy)) === undefined)
      if (!(await confirm('Try again?')))
        throw new WizardError('unhealthy', `${plan.cluster.name} is not installed completely`, { hint });
    await concludeInstallation(context, plan, firstAdded);
  } catch (error) {
    const cause = asCancelled(error);
    if (!(cause instanceof WizardError) || cause.code !== 'cancelled') throw error;
    throw new WizardError('cancelled', 'cancelled before the installation was complete', { hint, cause });
  }
  return exitCodes.done;
}
