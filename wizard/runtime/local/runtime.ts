import { mkdir, rename, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { listFolder } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { WizardError } from '../../errors.js';
import type { Plan } from '../../plan/plan.js';
import { usageError } from '../../usage.js';
import { isAdopted } from '../../workspace/adoption.js';
import { crlFileName, dataFolder, memberDataFolder, memberFolder, retiredPath } from '../../workspace/layout.js';
import { moveToRetired } from '../../workspace/set-aside.js';
import { settingsFile } from '../member-settings.js';
import type { Runtime, RuntimeTexts } from '../runtime.js';
import { rejectIfCopyIsRunning } from './copies.js';
import { forgetMember } from './known-members.js';
import { localDataFolder, localSettings } from './launch.js';
import { diagnoseUnresponsive, upCommandLine } from './member-faults.js';
import { stopMember } from './member-process.js';
import { readMemberPid, requireLocalPid } from './pid-files.js';
import { checkPorts } from './ports.js';

const texts: RuntimeTexts = {
  start: 'quorate up',
  afterMove: 'quorate up --detach',
  startRestored: 'quorate up --detach',
  restartMember: upCommandLine,
  reloadHint: 'check their logs in DIR/run, then run the same command again',
  addToStore: (flag) => `quorate up --detach${flag} && quorate bootstrap${flag}`,
  deliver: () => undefined,
  whenUploaded: '',
  reachability: ['the members listen on this machine only: the control plane has to run here, too'],
  adoption: (dir) => [
    `to manage the members with quorate up afterwards: stop them, and move member/ from each data folder to ${join(dir, dataFolder, 'NAME')}`,
  ],
  installLine: (_member, dir) => upCommandLine(dir),
};

/** Members as processes on this machine. */
export function localRuntime(plan: Plan): Runtime {
  const inDir = plan.members.filter((member) => (member.dataDir ?? plan.cluster.dataDir) === undefined);

  async function stoppedMembers(dir: string): Promise<readonly string[]> {
    const pids = await Promise.all(plan.members.map(({ name }) => readMemberPid(dir, name)));
    return plan.members.filter((_, at) => pids[at] === undefined).map(({ name }) => name);
  }

  return {
    restartsBlindly: false,
    servesKubernetes: false,
    sharesAddresses: true,
    machines: ['localhost'],
    startTimeoutMs: 60_000,
    texts,
    hasMemberFiles: true,

    settings: (member, dir) => localSettings(plan, member, dir),
    files: (member, dir) => [settingsFile(plan, member, localSettings(plan, member, dir))],
    dataFolders: () => (inDir.length === 0 ? [] : [dataFolder, ...inDir.map(({ name }) => memberDataFolder(name))]),
    crlPath: (member) => join(memberFolder(member), crlFileName),
    hostLayout() {
      throw usageError(`the members of ${plan.cluster.name} run on this machine`, 'quorate up starts them');
    },
    requireLocal() {},
    requireOwnMembers() {},

    async guard({ dir }, run) {
      await rejectIfCopyIsRunning(plan, dir);
      return run();
    },
    isManaged: async () => true,
    pendingChanges: async () => [],
    confirmChange: async () => true,
    describeCrlCopies: async () => ['members on this machine use the new list'],
    openDriver: async (session, request) => new (await import('./driver.js')).LocalDriver(session, plan, request),
    openControl: async ({ dir }) => (await import('./member-control.js')).localMemberControl(plan, dir),

    stoppedMembers,
    foreignMembers: async (dir) => ((await isAdopted(dir)) ? stoppedMembers(dir) : []),
    diagnose: (dir, silent) => diagnoseUnresponsive(plan, dir, silent),

    async prepareMember({ dir }, member) {
      // A member of that name may still use the ports.
      if ((await requireLocalPid(dir, member.name)) === undefined) await checkPorts([member]);
    },
    async stopRemoved({ dir, now }, name) {
      await stopMember(dir, name);
      const folder = localDataFolder(plan, plan.members.find((member) => member.name === name) ?? { name }, dir);
      const moved = await (folder === join(dir, memberDataFolder(name))
        ? moveToRetired(dir, memberDataFolder(name), now())
        : archiveInPlace(folder, now()));
      await forgetMember(dir, name);
      return moved;
    },
    uninstall: async () => {},

    restoreTarget: (member, dir) => localDataFolder(plan, member, dir),
    async prepareRestore(dir, flag) {
      for (const member of plan.members)
        await refuseData(localDataFolder(plan, member, dir), inDir.includes(member), flag);
    },
  };
}

/** For a data folder outside DIR, which may be a disk of its own. @returns the folder in it that has the data now */
async function archiveInPlace(folder: string, now: Date): Promise<string | undefined> {
  const names = (await listFolder(folder)).filter((name) => name !== 'lost+found' && !name.startsWith('retired-'));
  if (names.length === 0) return undefined;
  const archive = join(folder, basename(retiredPath('retired', now)));
  await mkdir(archive, { mode: 0o700 });
  for (const name of names) await rename(join(folder, name), join(archive, name));
  return archive;
}

/** Refuses to restore into a folder with data. @param isInDir whether it is in DIR/data, which the hint then moves as a whole */
async function refuseData(folder: string, isInDir: boolean, flag: string): Promise<void> {
  if ((await listFolder(folder)).length === 0) return;
  // A mount point can't be moved: its own hint follows.
  if ((await stat(folder)).dev !== (await stat(dirname(folder))).dev) return;
  const moved = isInDir ? dirname(folder) : folder;
  const hint = `stop the members and move their data away: quorate down${flag}; mv ${quoteShellIfNeeded(moved)} ${quoteShellIfNeeded(`${moved}.before`)}`;
  throw new WizardError('files-refused', `cannot restore into ${folder}: it is not empty`, { folder, hint });
}
