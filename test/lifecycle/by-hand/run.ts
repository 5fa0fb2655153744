import type { ExecutionContext } from 'ava';
import type { Result as SequenceResult } from '../run.ts';
import { formatStep } from '../sequence.ts';
import type { Subject } from '../trials.ts';
import { Violation } from '../violation.ts';
import { Hosts, type Result } from './hosts.ts';
import { type OperationName, operationNames, operations } from './operations.ts';
import {
  acceptsLeaver,
  portalResponds,
  requireMatch,
  requirePatchedNode,
  stoppedMembers,
  untilHealthy,
  wrongSettings,
} from './reality.ts';
import { ByHandArbitrary, formatSequence, parseSequence, type Sequence } from './sequence.ts';

const saysMatch = ({ output }: Result): boolean => /matches its plan/.test(output);

/** What differs, and can be seen without SSH. etcd reports only its quota. */
async function visibleDifferences(hosts: Hosts): Promise<readonly string[]> {
  const isReported = (name: string): boolean => hosts.setup.engine === 'included' || name === 'quota-backend-bytes';
  const found = [...hosts.lost].map(({ member }) => member);
  for (const host of hosts.running) if ((await wrongSettings(hosts, host)).some(isReported)) found.push(host.member);
  if (hosts.lost.has(hosts.first)) return found;
  if (hosts.hasPortal && !(await portalResponds(hosts))) found.push('portal');
  if (await acceptsLeaver(hosts)) found.push(hosts.first.member);
  return found;
}

/** @param damaged - the members whose hosts were changed by hand since the last repair */
async function checkComparison(hosts: Hosts, damaged: readonly string[]): Promise<void> {
  const stoppedBefore = await stoppedMembers(hosts);
  const result = await hosts.quorate('plan', '--live');
  const stopped = (await stoppedMembers(hosts)).filter((member) => stoppedBefore.includes(member));
  const { code, output } = result;
  const fail = (what: string): never => {
    throw new Violation('honesty', `plan --live ${what}:\n${output}`);
  };
  const seesHosts = hosts.setup.mode === 'ssh';
  const expected = [...stopped, ...(await visibleDifferences(hosts)), ...(seesHosts ? damaged : [])];
  // Exit code 1 means that it can't be determined.
  const allowed = hosts.lost.size > 0 && seesHosts ? [1] : expected.length > 0 ? [2] : [0, 2];
  if (!allowed.includes(code)) fail(`exits with ${code}, while these differ: ${expected.join(', ')}`);
  for (const name of expected) if (!output.includes(name)) fail(`does not name ${name}`);
  if (code !== 0) return;
  if (saysMatch(result)) return seesHosts ? requireMatch(hosts) : fail('says that hosts match which it can not see');
  if (!/not verified at m1.* at boot: .*SSH/.test(output)) fail("does not say what it can't see");
}

/** Switches hosts on and deletes wrong drop-ins, which only a person can. Quorate repairs the rest. */
async function repair(hosts: Hosts): Promise<void> {
  for (const { server } of hosts.lost) await server.boot();
  hosts.lost.clear();
  for (const host of hosts.all) await hosts.run(host, 'rm -f /etc/systemd/system/*.service.d/mistake-*.conf');
  await untilHealthy(hosts);
  if (hosts.setup.mode === 'files') await hosts.install(hosts.all);
  const applied = await hosts.runOk('apply', '--live', '--yes');
  if (/matches its plan/.test(applied) !== (hosts.setup.mode === 'ssh'))
    throw new Violation('honesty', `apply ends with:\n${applied}`);
  await hosts.runOk('plan', '--live');
  await requireMatch(hosts);
  if (hosts.isPatched) await requirePatchedNode(hosts);
}

async function runSteps(hosts: Hosts, { steps }: Sequence, count: () => void): Promise<void> {
  // By step: the member whose host it has damaged.
  const damaged = new Map<string, string>();
  const perform = async (name: OperationName, args: readonly string[]): Promise<void> => {
    const { onHost, damages, repairs, undoes, run } = operations[name];
    const host = onHost ? hosts.of(args[0]) : hosts.first;
    await run(hosts, host, args[onHost ? 1 : 0] ?? '');
    if (damages === true) damaged.set(formatStep({ name, args }), host.member);
    if (repairs === true) damaged.clear();
    if (undoes !== undefined) damaged.delete(undoes(host.member));
    await checkComparison(hosts, [...damaged.values()]);
  };
  for (const step of [...steps, { name: 'repair', args: [] } as const]) {
    count();
    hosts.transcript.push(`\n# ${formatStep(step)}`);
    if (step.name !== 'repair') await perform(step.name, step.args);
    else await repair(hosts).then(() => damaged.clear());
  }
}

/** Sequences with the same set-up continue on the same hosts, until one fails. They run one at a time. */
export function hostsChangedByHand(t: ExecutionContext): Subject<Sequence> {
  const clusters = new Map<string, Hosts>();
  async function run(sequence: Sequence): Promise<SequenceResult> {
    const key = JSON.stringify(sequence.setup);
    const hosts = clusters.get(key) ?? (await Hosts.start(t, sequence.setup));
    clusters.set(key, hosts);
    hosts.transcript.length = 0;
    let stepsRun = 0;
    try {
      await runSteps(hosts, sequence, () => {
        stepsRun += 1;
      });
      return { stepsRun, kills: 0, excused: [] };
    } catch (error) {
      clusters.delete(key);
      await Promise.all(hosts.all.map(({ server }) => server.stop()));
      const kind = error instanceof Violation ? error.invariant : 'test';
      const failure = { kind, message: String(error), transcript: hosts.transcript.join('\n') } as const;
      return { stepsRun, kills: 0, excused: [], failure };
    }
  }
  return {
    name: 'by-hand',
    operationCount: operationNames.length,
    arbitrary: (seed, options) => new ByHandArbitrary(seed, options),
    parse: parseSequence,
    format: formatSequence,
    run,
    replayCommand: (text) => `LIFECYCLE_REPLAY='${text}' npm test -- test/lifecycle/by-hand/search.long.test.ts`,
  };
}
