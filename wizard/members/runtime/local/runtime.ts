import { stat } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { listFolder } from '#pki';
import { isAdopted } from '../../../dir/adoption.ts';
import type { DirState } from '../../../dir/dir-state.ts';
import { crlFileName, dataFolder, memberDataFolder, memberFolder } from '../../../dir/layout.ts';
import { readMemberPid, requireLocalPid } from '../../../dir/pid-files.ts';
import { moveToRetired } from '../../../dir/set-aside.ts';
import { isLoopback } from '../../../plan/address.ts';
import type { Member, Plan } from '../../../plan/plan.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { upCommandLine } from '../hints.ts';
import { settingsFile } from '../member-settings.ts';
import { checkPorts } from '../ports.ts';
import type { LocalMembers, MemberLayout, Runtime, RuntimeTexts } from '../runtime.ts';
import { moveIntoDirHint } from './adopted.ts';
import { DataFolder } from './data-folder.ts';
import { startEndDateProcess } from './end-date-process.ts';
import { refuseIgnoredSettings } from './ignored-settings.ts';
import { forgetMember, knownAddress, rememberMembers, wasMember } from './known-members.ts';
import { localDataFolder, localSettings } from './launch.ts';
import { dataState } from './member-data.ts';
import { describeStopReason, diagnoseUnresponsive, readStopReason } from './member-faults.ts';
import { logPath, readLogTail } from './member-log.ts';
import { stopMember } from './member-process.ts';
import { unloadedChangeScopes } from './start-record.ts';

const localTexts = ({ members }: Plan): RuntimeTexts => ({
  start: command('up'),
  startRestored: command('up --detach'),
  restartMember: upCommandLine,
  manualRestart: ({ name }) => ({ text: `restart ${name} with the tool that started it` }),
  reloadHint: 'check their logs in DIR/run, then run the same command again',
  addToStore: () => command('up --detach'),
  deliver: () => undefined,
  whenUploaded: '',
  reachability: members.some(({ host }) => !isLoopback(host))
    ? []
    : ['the members listen on this machine only: the control plane has to run here, too'],
  firstStart: () => ({ intro: 'next, to start it:', lines: [command('up --detach')] }),
  adoption: (dir) => [moveIntoDirHint(dir)],
  installLine: upCommandLine,
});

const membersInDir = ({ members, cluster }: Plan): readonly Member[] =>
  members.filter(({ dataDir }) => (dataDir ?? cluster.dataDir) === undefined);

function layoutOf(plan: Plan): MemberLayout {
  const inDir = membersInDir(plan);
  return {
    machines: ['localhost'],
    hasMemberFiles: true,
    settings: (member, dir) => localSettings(plan, member, dir),
    files: (member, dir) => [settingsFile(plan, member, localSettings(plan, member, dir))],
    clusterFiles: () => [],
    dataFolders: () => (inDir.length === 0 ? [] : [dataFolder, ...inDir.map(({ name }) => memberDataFolder(name))]),
    crlPath: (member) => join(memberFolder(member), crlFileName),
  };
}

function driverOf(plan: Plan): LocalMembers {
  async function stoppedMembers(dir: string): Promise<readonly string[]> {
    const pids = await Promise.all(plan.members.map(({ name }) => readMemberPid(dir, name)));
    return plan.members.filter((_, at) => pids[at] === undefined).map(({ name }) => name);
  }

  async function startedMembers(dirState: DirState): Promise<readonly string[]> {
    const started = await mapConcurrent(plan.members, async ({ name }) =>
      (await wasMember(dirState, name)) ? [name] : [],
    );
    return started.flat();
  }

  return {
    kind: 'local',
    async manager(dirState) {
      // Ignore a damaged state.json here, because logs and restores have to work without it.
      if (!(await isAdopted(dirState).catch(() => false))) return 'local';
      const isUntouched =
        (await stoppedMembers(dirState.dir)).length > 0 && (await startedMembers(dirState)).length === 0;
      return isUntouched ? 'adopted-local' : 'local';
    },
    async runsOtherSettings(dir) {
      const scopes = await mapConcurrent(plan.members, async (member) => {
        const pid = await readMemberPid(dir, member.name);
        return pid === undefined ? [] : unloadedChangeScopes(plan, member, dir, pid);
      });
      return scopes.flat().includes('settings');
    },
    async startEndDateProcess(dirState) {
      if (!(await isAdopted(dirState)) || (await startedMembers(dirState)).length > 0)
        await startEndDateProcess(dirState.dir);
    },
    checkSettings: (dir) => refuseIgnoredSettings(plan, dir),
    readLog: ({ dir }, { name }, lines) => readLogTail(dir, name, lines),
    readInstalledVersions: async ({ dir }) => (await import('./stored-version.ts')).readLocalVersions(plan, dir),
    stoppedMembers,
    startedMembers,
    async forgetMembers(dirState, names) {
      const { dir } = dirState;
      for (const name of names) {
        await forgetMember(dirState, name);
        // Retire the log as well, because `wasMember` also searches it.
        await moveToRetired(dir, relative(dir, logPath(dir, name)), new Date());
      }
    },
    foreignMembers: async (dirState) => ((await isAdopted(dirState)) ? stoppedMembers(dirState.dir) : []),
    diagnose: (dirState, silent) => diagnoseUnresponsive(plan, dirState, silent),
    async prepareMember(session, member) {
      await (await import('./preflight.ts')).requireLocalStart(session, plan, [member], { joining: [member.name] });
      // Skip the check if a member with that name is running, because it may be using the ports itself.
      if ((await requireLocalPid(session.dir, member.name)) === undefined) await checkPorts([member]);
    },
    async stopRemoved({ dir, dirState, now }, name) {
      await stopMember(dir, name);
      const moved = await new DataFolder(
        plan,
        plan.members.find((member) => member.name === name) ?? { name },
        dir,
      ).archive(now());
      await forgetMember(dirState, name);
      return moved;
    },
    data: {
      folder: (member, dir) => localDataFolder(plan, member, dir),
      async hasData(dir) {
        const contents = await Promise.all(
          plan.members.map((member) => listFolder(localDataFolder(plan, member, dir))),
        );
        return contents.flat().some((name) => name !== 'lost+found');
      },
      memberHasData: async (member, dir) => (await dataState(plan, dir, member)) === 'there',
      async requireEmpty(dir) {
        for (const member of plan.members) await refuseData(localDataFolder(plan, member, dir));
      },
      async recordAddresses(dirState) {
        for (const member of plan.members)
          if (await knownAddress(dirState, member.name)) await rememberMembers(dirState, [member]);
      },
    },
    async stopReason(dirState, name) {
      const ended = await readStopReason(dirState, name);
      return { ended, reason: await describeStopReason(dirState.dir, name, ended) };
    },
  };
}

export const localRuntime = (plan: Plan): Runtime<LocalMembers> => ({
  layout: layoutOf(plan),
  driver: driverOf(plan),
  texts: localTexts(plan),
});

/** Refuses to restore into a folder that has data. */
async function refuseData(folder: string): Promise<void> {
  if ((await listFolder(folder)).length === 0) return;
  // A mount point can't be moved, so this hint would not apply. A later step reports it with its own hint.
  if ((await stat(folder)).dev !== (await stat(dirname(folder))).dev) return;
  const hint = 'add --yes to replace the data';
  throw new WizardError('usage', `cannot restore into ${folder}: it is not empty`, { folder, hint });
}
