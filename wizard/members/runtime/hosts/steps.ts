// Performs the steps of a rollout on hosts.

import assert from 'node:assert';
import { basename, join } from 'node:path';
import { restoredFolder } from '../../../dir/layout.ts';
import { httpsUrl } from '../../../plan/address.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { privateEntries, streamCompressedTar } from '../../packaging/tar.ts';
import type { ChangeScope, HostStep } from '../driver.ts';
import { type HostLayout, unitFolder } from '../host-layout.ts';
import { prepareFirstStarts } from './first-start.ts';
import { type HostContext, packFiles } from './host.ts';
import type { DeployTarget } from './inspection.ts';
import { installPackages } from './libraries.ts';

interface Task {
  readonly step: HostStep;
  readonly target: DeployTarget;
}

/**
 * Performs steps of one kind concurrently.
 * @throws {@link WizardError} `host-failed` if a step fails, or `host-unfit` if a release does not run on a host.
 */
export async function performSteps(context: HostContext, tasks: readonly Task[]): Promise<void> {
  if (tasks[0]?.step.kind === 'stage-release') return stageReleases(tasks.map(({ target }) => target));
  await prepareFirstStarts(
    context,
    tasks.flatMap(({ step, target }) => (step.kind === 'start' || step.kind === 'restart' ? target : [])),
  );
  await mapConcurrent(tasks, (task) => perform(context, task));
}

/**
 * Inspects the host again, and fails if an installed file still has a defect. systemctl reports success even for a unit
 * that it skipped because of a condition.
 */
async function requireNoDefects({ host, member }: DeployTarget, paths: readonly string[]): Promise<void> {
  if (paths.length === 0) return;
  const { defects } = await host.inspect();
  const path = paths.find((each) => defects.has(each));
  if (path === undefined) return;
  const name = basename(path);
  const look = path.startsWith(unitFolder) ? `systemctl status ${name}` : 'systemctl --failed';
  throw new WizardError('host-failed', `${member.name}: ${name} was installed, but ${defects.get(path)}`, {
    hint: `on its host: ${look}; then run the same command again`,
  });
}

async function upload(
  layout: HostLayout,
  target: DeployTarget,
  paths: readonly string[],
  restartFor: readonly ChangeScope[] = [],
): Promise<void> {
  const { host, files, toolsRelease } = target;
  if (paths.includes(layout.portalUnit) && !files.has(layout.portalUnit)) await host.run('remove_portal');
  if (paths.includes(layout.upkeepTimer) && !files.has(layout.upkeepTimer)) await host.run('remove_upkeep');
  if (paths.includes(layout.toolsLink))
    await (toolsRelease?.archive === undefined
      ? host.run('remove_tools')
      : host.send('upload_tools', await toolsRelease.archive(), [toolsRelease.id]));
  const chosen = new Map([...files].filter(([path]) => paths.includes(path)));
  if (chosen.size > 0) await host.send('upload_files', await packFiles(chosen), restartFor);
  const needsCheck = (path: string): boolean => path.endsWith('.timer') || target.facts.defects.has(path);
  await requireNoDefects(target, [...chosen.keys()].filter(needsCheck));
}

/**
 * Replaces an adopted member's service with Quorate's. The portal and upkeep start last, so that their failure can't
 * leave the member half taken over.
 */
async function takeOver(layout: HostLayout, target: DeployTarget): Promise<void> {
  const { host, files, state } = target;
  const changed = state.changes.map(({ path }) => path);
  if (changed.includes(layout.toolsLink)) await upload(layout, target, [layout.toolsLink]);
  const services = [layout.portalUnit, layout.upkeepTimer, layout.accessTimer];
  await host.send('take_over', await packFiles(new Map([...files].filter(([path]) => !services.includes(path)))));
  await upload(
    layout,
    target,
    services.filter((path) => files.has(path) || changed.includes(path)),
  );
}

async function perform(context: HostContext, { step, target }: Task): Promise<unknown> {
  const { dir, layout } = context;
  const { host, member, facts } = target;
  switch (step.kind) {
    case 'install-packages':
      return installPackages(context, target, step.packages);
    case 'upload':
      return upload(layout, target, step.paths, step.restartFor);
    case 'switch-release':
      return host.run('switch_release', [step.to.id, step.canRollBack ? 'upgrade' : 'first']);
    case 'upload-data': {
      const entries = await privateEntries(join(dir, restoredFolder, member.name));
      // If a file can't be read, the archive ends early, and tar fails on the host.
      return host.run('receive_data', [], streamCompressedTar(entries));
    }
    case 'stop':
      return host.run('stop');
    case 'replace-data':
      return host.run('use_data');
    case 'archive-data':
      return host.run('retire_member');
    case 'force-new-cluster':
      if (step.patch !== undefined) {
        const { path, sha256, offset, bytes } = step.patch;
        await host.run('patch_log', [path, sha256, String(offset), Buffer.from(bytes).toString('base64')]);
      }
      // Linux gives all of 127.0.0.0/8 to the loopback interface. The usual port is the one that the host allows.
      return host.run('start_alone', [httpsUrl('127.81.82.83', host.member.clientPort)]);
    case 'set-new-cluster':
      return host.run('set_new_cluster');
    // A start becomes a restart if the unit is running, since Debian's own etcd may run under the same name.
    case 'start':
      if (step.initialCluster !== undefined) await host.run('set_initial_cluster', [step.initialCluster]);
      return host.run(facts.runs ? 'restart' : 'start');
    case 'restart':
      return host.run('restart');
    case 'take-over':
      return takeOver(layout, target);
    case 'stage-release':
      return assert.fail('releases are staged together');
  }
}

/** Uploads releases, and runs each once on its host. No member uses it yet. */
async function stageReleases(targets: readonly DeployTarget[]): Promise<void> {
  const failures = await mapConcurrent(targets, async ({ host, facts, release }) => {
    if (release?.archive === undefined) return [];
    if (!facts.storedReleases.includes(release.id))
      await host.send('upload_release', await release.archive(), [release.id]);
    try {
      await host.run('test_release', [release.id]);
      return [];
    } catch (error) {
      // 255 is a failure of ssh itself.
      if (!(error instanceof WizardError) || error.details.code === 255) throw error;
      return [`  ${error.message}`];
    }
  });
  if (failures.flat().length === 0) return;
  const what = `release ${targets[0]?.release?.version} does not run on these hosts; no member was changed:\n${failures.flat().join('\n')}`;
  const hint = `install the missing libraries there, or deploy a build that runs on their system; then run ${command('deploy')} again`;
  throw new WizardError('host-unfit', what, { hint });
}
