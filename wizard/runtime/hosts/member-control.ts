import { WizardError } from '../../errors.js';
import { unpackStream } from '../../packaging/tar.js';
import type { Member } from '../../plan/plan.js';
import { fatalLinePattern, lostDataPattern } from '../log-patterns.js';
import type { DataFacts, MemberControl } from '../member-control.js';
import { detectConflicts } from './conflicts.js';
import { asHostError, connectAll, connectAllOrThrow, Host, type HostContext } from './host.js';

/** Enough for one start of etcd, with a stack trace. */
const exitLines = 80;

/** Has to run within `withSshPool`. */
export function hostMemberControl(context: HostContext): MemberControl {
  const { signal, layout } = context;
  async function hostOf(member: Member): Promise<Host> {
    const host = new Host(context, member);
    await connectAllOrThrow([host], signal);
    return host;
  }
  const act = (action: 'stop' | 'restart' | 'start_alone') => async (member: Member) => {
    await (await hostOf(member)).run(action);
  };

  async function inspect(member: Member): Promise<DataFacts> {
    const host = new Host(context, member);
    const facts = (await connectAll([host], signal, false)).get(host) ?? (await host.inspect().catch(asHostError));
    if (facts instanceof WizardError)
      return { state: 'unreachable', why: facts.message.replace(`${member.name}: `, ''), hint: facts.hint };
    const [judged] = await detectConflicts([{ member, installation: facts.installation }], context);
    // Never touch a host that now belongs to another cluster.
    if (judged?.conflict !== undefined) return { state: 'unreachable', why: judged.conflict.what };
    if (facts.data.length === 0) return { state: 'lost', why: `${layout.dataFolder(member)} is empty` };
    // A member that is restarted without its data creates files before it exits.
    const log = facts.crashes > 0 || facts.hasFailed ? await host.run('log', [String(exitLines)]) : '';
    const isLost = log
      .split('\n')
      .some(
        (line) => (fatalLinePattern.test(line) && lostDataPattern.test(line)) || /^hint: .*member replace/.test(line),
      );
    return isLost
      ? { state: 'lost', why: 'it keeps exiting, because its data is missing or damaged' }
      : { state: 'present' };
  }

  return {
    restoresInPlace: false,
    inspect,
    log: async (member, lines) => (await hostOf(member)).run('log', [String(lines)]),
    stop: act('stop'),
    restart: act('restart'),
    copyData: async (member, folder) =>
      (await hostOf(member)).download('send_data', (chunks) => unpackStream(chunks, folder)),
    // The kubelet would keep the setting for later restarts, each of which would remove the other members again.
    ...(layout.script === 'systemd' && { startAlone: act('start_alone') }),
  };
}
