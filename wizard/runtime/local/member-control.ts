import { cp } from 'node:fs/promises';
import { basename } from 'node:path';
import type { Member, Plan } from '../../plan/plan.js';
import type { MemberControl } from '../member-control.js';
import { launchOf, localDataFolder } from './launch.js';
import { faultsOf, replaceLine } from './member-faults.js';
import { lastLines } from './member-log.js';
import { startMember, stopMember } from './member-process.js';

export function localControl(plan: Plan, dir: string): MemberControl {
  async function start(member: Member, more: Readonly<Record<string, string>> = {}): Promise<void> {
    await stopMember(dir, member.name);
    const command = await launchOf(plan, member, dir);
    await startMember(dir, member.name, { ...command, environment: { ...command.environment, ...more } });
  }
  return {
    restoresInPlace: true,
    async inspect(member) {
      const [fault] = await faultsOf(plan, dir, [member]);
      return fault?.next === replaceLine(member.name, dir) ? { state: 'lost', why: fault.why } : { state: 'present' };
    },
    log: ({ name }, lines) => lastLines(dir, name, lines),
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
