// Runs the checks that the wizard's questions depend on, and shows their progress.

import { silentReporter } from '../../dir/session.ts';
import type { InstallerRelease, ReleaseOptions } from '../../members/packaging/release.ts';
import { checkNewCluster } from '../../members/runtime/new-cluster.ts';
import { unusableHostsError } from '../../members/runtime/ssh/connect.ts';
import { currentSshPool } from '../../members/runtime/ssh/ssh-pool.ts';
import { type ServerFacts, surveyServers } from '../../members/runtime/ssh/survey.ts';
import { openWorkspace } from '../../members/workspace.ts';
import { hasHostUpkeep, type Plan } from '../../plan/plan.ts';
import { publicAddress } from '../../plan/server-addresses.ts';
import { parseServerList } from '../../plan/server-list.ts';
import { WizardError } from '../../util/errors/errors.ts';
import type { Context } from '../cli/command.ts';
import { ignoreTypeAhead } from '../cli/prompts/ask.ts';
import type { SetupChecks } from '../cli/prompts/machine-facts.ts';
import { runsLocally } from '../cli/prompts/offers.ts';
import { checkLocalMembers } from './local-checks.ts';
import { checkLocalEtcd } from './local-etcd.ts';
import { checkOwnCa } from './own-ca.ts';

async function survey(context: Context, servers: string): Promise<readonly ServerFacts[] | WizardError> {
  const { terminal } = context;
  const list = parseServerList(servers);
  terminal.say(terminal.paint('dim', `logging in to ${list.servers.map(({ host }) => host).join(', ')}…`));
  const results = await surveyServers(list, context);
  ignoreTypeAhead();
  const facts = results.flatMap((result) => (result instanceof WizardError ? [] : [result]));
  const width = Math.max(...facts.map(({ destination }) => destination.length));
  for (const server of facts) {
    const { destination, description, address, sshHost } = server;
    const where =
      address === sshHost ? '' : `; ${publicAddress(server) === undefined ? '' : 'private '}address ${address}`;
    terminal.say(`  ${terminal.paint('green', 'ok')}  ${destination.padEnd(width)}  ${description}${where}`);
  }
  const failures = results.filter((result) => result instanceof WizardError);
  return failures.length === 0 ? facts : unusableHostsError(failures);
}

async function findNodeObstacle(architecture: string | undefined): Promise<string | undefined> {
  const { checkOwnNode } = await import('../../members/packaging/own-platform.ts');
  const { ownArchitecture } = await import('../../members/packaging/platform.ts');
  return checkOwnNode(architecture ?? ownArchitecture());
}

/** Omits `--etcd VERSION` if the plan has recorded it. The plan then selects the download, or the pods' image. */
export const withoutPlannedEtcd = ({ cluster }: Plan, release: InstallerRelease): InstallerRelease =>
  release.etcd?.replace(/^v/, '') === cluster.etcdVersion ? { ...release, etcd: undefined } : release;

/**
 * Fetches what the installers will contain. Its messages are left to the step that writes them.
 * @returns The processor of those programs, if there are any.
 */
export async function fetchInstallerRelease(
  context: Context,
  plan: Plan,
  release: InstallerRelease,
): Promise<string | undefined> {
  const { fetchInstallerReleases } = await import('../../operations/deploy/deploy.ts');
  const report = { ...silentReporter, progress: context.terminal.progress };
  const workspace = { ...openWorkspace(context, plan), report };
  const fetched = await fetchInstallerReleases(workspace, withoutPlannedEtcd(plan, release));
  return (fetched.release ?? fetched.toolsRelease)?.architecture;
}

async function preflight(context: Context, plan: Plan, release: ReleaseOptions): Promise<undefined> {
  const { terminal } = context;
  if (runsLocally(plan)) {
    await checkLocalEtcd(context, plan, release);
    await checkNewCluster({ ...context, plan });
    await checkLocalMembers(plan, context.dir);
    return;
  }
  terminal.progress('running the preflight checks');
  ignoreTypeAhead();
  await (await import('../../operations/deploy/hosts.ts')).checkNewHosts(openWorkspace(context, plan), release);
}

function asFailure(error: unknown): WizardError {
  if (error instanceof WizardError && error.code !== 'cancelled') return error;
  throw error;
}

export function createSetupChecks(context: Context): SetupChecks {
  const results = new Map<string, unknown>();
  async function once<Result>(inputs: readonly unknown[], check: () => Promise<Result>): Promise<Result> {
    const key = JSON.stringify(inputs);
    if (!results.has(key)) {
      // An SSH connection may have timed out while the user was answering a question.
      currentSshPool()?.reset();
      results.set(key, await check().finally(() => context.terminal.endProgress()));
    }
    return results.get(key) as Result;
  }
  let hasPassed = false;
  /**
   * Runs the preflight checks, and returns their error if they fail. They run again whenever a later answer, such as
   * the cluster's name, changes the plan, so a success is printed only the first time and after a failure.
   */
  async function showPreflight(plan: Plan, release: ReleaseOptions): Promise<WizardError | undefined> {
    const { terminal } = context;
    const failure = await preflight(context, plan, release).catch(asFailure);
    const passes = failure === undefined && !runsLocally(plan);
    if (passes && !hasPassed)
      terminal.say(`  ${terminal.paint('green', 'ok')}  preflight: programs, clock, disk space, ports and network`);
    hasPassed = passes;
    return failure;
  }
  const architectures = new Map<string, string | undefined>();
  async function checkRelease(plan: Plan, release: InstallerRelease): Promise<undefined> {
    architectures.set(JSON.stringify(release), await fetchInstallerRelease(context, plan, release));
  }
  return {
    architectureOf: (release) => architectures.get(JSON.stringify(release)),
    survey: (servers) => once(['survey', servers], () => survey(context, servers)),
    preflight: (plan, release) =>
      once(['preflight', plan.cluster, plan.members, hasHostUpkeep(plan), plan.portal?.member, release], () =>
        showPreflight(plan, release),
      ),
    ownCa: (files, plan) =>
      once(['ca', files, plan.cluster, plan.members, plan.access], () =>
        checkOwnCa(context, files, plan).catch(asFailure),
      ),
    installerRelease: (plan, release) =>
      once(['installers', plan.cluster, plan.pki, hasHostUpkeep(plan), plan.portal?.member, release], () =>
        checkRelease(plan, release).catch(asFailure).finally(ignoreTypeAhead),
      ),
    findNodeObstacle: (architecture) => once(['node', architecture], () => findNodeObstacle(architecture)),
    forgetFailures() {
      for (const [key, result] of results) if (result instanceof WizardError) results.delete(key);
    },
  };
}
