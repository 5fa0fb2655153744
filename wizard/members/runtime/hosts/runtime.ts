// The runtime code shared by all run modes with hosts. Code that needs SSH is loaded on demand.

import { hostname } from 'node:os';
import { join } from 'node:path';
import { quoteShellIfNeeded } from '#templates';
import { adoptedMembers } from '../../../dir/adoption.ts';
import { crlFileName, membersFolder, memberTree } from '../../../dir/layout.ts';
import { hasHostUpkeep, type Plan } from '../../../plan/plan.ts';
import { command } from '../../../util/errors/hints.ts';
import type { HostLayout } from '../host-layout.ts';
import { installerHint, installerLine } from '../installer-hints.ts';
import type { Runtime, RuntimeTexts, SshMembers } from '../runtime.ts';
import {
  deployedInstanceSuffix,
  deployedMembers,
  deployedReleases,
  forgetDeployedMembers,
  isDeployed,
  pendingHostChanges,
} from './deployed.ts';
import { readPrograms } from './programs.ts';

const textsOf = (layout: HostLayout): RuntimeTexts => ({
  start: command('deploy'),
  startRestored: command('deploy --restore'),
  restartMember: () => `on its host: ${layout.restartLine}`,
  manualRestart: layout.manualRestart,
  reloadHint: `${command('deploy')}, or run the installers of ${command('deploy --script FOLDER')}, one host at a time; then run the same command again`,
  addToStore: (reason) => `start the cluster, then run ${command('bootstrap')} (${reason})`,
  deliver: (dir, unmanaged) =>
    unmanaged === undefined ? command('deploy') : `${command('deploy')}; without SSH: ${installerHint(dir)}`,
  whenUploaded: ' once they are on their hosts',
  reachability: [],
  firstStart(dir, deployOptions) {
    const hasUnits = layout.script === 'systemd';
    const intro = `each host's certificates and ${hasUnits ? 'units' : 'manifest'} are in ${join(dir, membersFolder)}/NAME/\nto copy them yourself, set cluster.filesOnly: true in the plan, and run ${command('apply')}\nnext, to install them:`;
    const forKubernetes = hasUnits ? [] : [`${command('kubeadm')} >kubeadm.yaml    # if it is for Kubernetes`];
    return {
      intro,
      lines: [...forKubernetes, [command('deploy'), ...deployOptions.map(quoteShellIfNeeded)].join(' ')],
    };
  },
  adoption: () => [
    `to take over the members, set your SSH login as cluster.ssh.user in the plan, then: ${command('deploy')}`,
  ],
  installLine: installerLine,
});

const driverOf = (plan: Plan, layout: HostLayout): SshMembers => ({
  kind: 'ssh',
  manager: async (dirState) => ((await isDeployed(dirState)) ? 'ssh' : 'user'),
  pendingChanges: (dirState) => pendingHostChanges({ plan, dir: dirState.dir, dirState, layout }),
  openSharedHosts: async (session) => (await import('./shared-dir.ts')).sharedHosts({ ...session, plan, layout }),
  async storeCopyAhead({ dir, dirState, signal }) {
    if (await isDeployed(dirState))
      await (await import('./stored-copies.ts')).tryStoreCopyOnHosts({ dir, dirState, signal, plan, layout });
  },
  async openHostDisks(session) {
    if (!(await isDeployed(session.dirState))) return undefined;
    return (await import('./disks.ts')).hostDisks({ ...session, plan, layout });
  },
  readLog: async (session, member, lines) =>
    (await import('./member-data.ts')).readHostLog({ ...session, plan, layout }, member, lines),
  async findLostData(session, members) {
    if (members.length === 0 || !(await isDeployed(session.dirState))) return [];
    return (await import('./member-data.ts')).findLostData({ ...session, plan, layout }, members);
  },
  async findEtcdPackages(session, members) {
    if (members.length === 0 || !(await isDeployed(session.dirState))) return [];
    return (await import('./member-data.ts')).findEtcdPackages({ ...session, plan, layout }, members);
  },
  async readInstalledVersions(session, members) {
    // The kubelet restarts a pod whenever its image changes.
    if (layout.script !== 'systemd' || members.length === 0 || !(await isDeployed(session.dirState))) return new Map();
    return (await import('./member-data.ts')).readInstalledVersions({ ...session, plan, layout }, members);
  },
  async startedMembers(dirState) {
    const deployed = await deployedMembers(dirState);
    return plan.members.map(({ name }) => name).filter((name) => deployed.has(name));
  },
  forgetMembers: forgetDeployedMembers,
  foreignMembers: async (dirState) => [...((await adoptedMembers(dirState)) ?? [])],
  async prepareMember(session, member, release) {
    if (!(await isDeployed(session.dirState))) return;
    await (await import('./new-host.ts')).prepareNewHost({ ...session, plan, layout }, member, release);
  },
  async uninstall(session, member) {
    if (!(await isDeployed(session.dirState))) return;
    await (await import('./remove.ts')).clearHost({ ...session, plan, layout }, member);
  },
  deployedInstance: async (dirState) => (await deployedInstanceSuffix(dirState))?.slice(1),
  releases: deployedReleases,
  programs: readPrograms,
});

/** Members on hosts that Quorate logs in to. */
export const sshRuntime = (plan: Plan, layout: HostLayout): Runtime<SshMembers> => ({
  layout: {
    machines: [...plan.members.map(({ host }) => host), ...(hasHostUpkeep(plan) ? [] : [hostname()])],
    hasMemberFiles: true,
    settings: layout.settings,
    files: layout.files,
    clusterFiles: () => [],
    dataFolders: () => [],
    crlPath: (member) => join(memberTree(member), layout.crlFolder, crlFileName),
  },
  driver: driverOf(plan, layout),
  texts: textsOf(layout),
});
