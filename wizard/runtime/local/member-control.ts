import { cp } from 'node:fs/promises';
import { basename } from 'node:path';
import type { Member, Plan } from '../../plan/plan.js';
import type { MemberControl } from '../member-control.js';
import { buildLaunchCommand, localDataFolder } from './launch.js';
import { diagnoseMembers, lostDataCommand } from './member-faults.js';
import { readLogTail } from './member-log.js';
import { startMember, stopMember } from './member-process.js';

export function localMemberControl(plan: Plan, dir: string): MemberControl {
  async function start(member: Member, more: Readonly<Record<string, string>> = {}): Promise<void> {
    await stopMember(dir, member.name);
    const command = await buildLaunchCommand(plan, member, dir);
    await startMember(dir, member.name, { ...command, environment: { ...command.environment, ...more } });
  }
  return {
    restoresInPlace: true,
    async inspect(member) {
      const [fault] = await diagnoseMembers(plan, dir, [member]);
      return fault?.next === lostDataCommand(plan, member.name, dir)
        ? { state: 'lost', why: fault.why }
        : { state: 'present' };
    },
    log: ({ name }, lines) => readLogTail(dir, name, lines),
    stop: async ({ name }) => void (await stopMember(dir, name)),
    restart: (member) => start(member),
    copyData: (member, folder) =>
      cp(localDataFolder(plan, member, dir), folder, {
        recursive: true,
        filter: (path) => !/^(retired-.*|lost\+found)$/.test(basename(path)),
      }),
    startAlone: (member) => start(member, { ETCD_FORCE_NEW_CLUSTER: 'true' }),
  };
}
