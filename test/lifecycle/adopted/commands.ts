// Runs a command, which has to either work or refuse without changing anything.

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { hintOf } from '../instructions.ts';
import { lastLines, leavesConnections } from '../operator.ts';
import type { Output } from '../processes.ts';
import { Violation } from '../violation.ts';
import { differences, readStore } from './store.ts';
import type { World } from './world.ts';

export interface Verification {
  readonly claim: string;
  readonly subject: string;
  readonly serial?: string;
  readonly member?: string;
  readonly outcome: 'confirmed' | 'refuted' | 'unverified';
}

/** What a command that did not refuse has said. */
export interface Report {
  readonly command: string;
  readonly code: number | null;
  /** Its messages, including those of a run that was killed. */
  readonly messages: string;
  readonly verifications: readonly Verification[];
  /** Its result, as JSON. */
  readonly stdout: string;
}

export interface Expectation {
  /** Whether there is a reason to refuse. Without one, the command has to work. */
  readonly refusal: 'no' | 'may' | 'must';
  /** What it may change in the store, as `differences` names it. */
  readonly scope?: RegExp;
  /** Exit codes of success besides 0. */
  readonly codes?: readonly number[];
  readonly environment?: NodeJS.ProcessEnv;
}

/** Far more than the timeouts of any command together. */
const hangMs = 180_000;

export async function withoutHang(command: string, running: Promise<Output>): Promise<Output> {
  const finished = new AbortController();
  const waiting = delay(hangMs, undefined, { signal: finished.signal });
  const output = await Promise.race([running, waiting]).finally(() => finished.abort());
  if (output === undefined) throw new Violation('honesty', `${command} hangs`);
  return output;
}

const readPlan = ({ operator }: World): Promise<string> =>
  readFile(join(operator.dir, 'quorate.yaml'), 'utf8').catch(() => '');

const verificationsIn = ({ stdout }: Output): Verification[] =>
  stdout.trim() === '' ? [] : (JSON.parse(stdout).verifications ?? []);

/** Repeats the command if it is killed. */
async function runToEnd(world: World, args: readonly string[], { environment }: Expectation): Promise<Output> {
  const { operator } = world;
  const options = { killable: true, ...(environment !== undefined && { environment }) };
  const run = (): Promise<Output> =>
    withoutHang(`quorate ${args.join(' ')}`, operator.run([...args, '--json'], options));
  const first = await run();
  operator.killAt = undefined;
  if (first.code !== null) return first;
  operator.kills += 1;
  const second = await run();
  return { ...second, stderr: `${first.stderr}${second.stderr}` };
}

/** A grant to a name with a revoked certificate waits until the members have restarted with the revocation list. */
const awaitsRestart = ({ stderr }: Output): boolean => stderr.includes('They would get the new access too');

async function runAndFollowRestart(world: World, args: readonly string[], expectation: Expectation): Promise<Output> {
  const first = await runToEnd(world, args, expectation);
  if (!awaitsRestart(first) || !(await world.enforcesAllRevocations())) return first;
  await world.operator.run(['restart']);
  await world.cluster.restart();
  const second = await runToEnd(world, args, expectation);
  if (awaitsRestart(second)) throw new Violation('hints', `the restart does not help: ${lastLines(second)}`);
  return second;
}

/** @returns undefined if the command has refused */
export async function runCommand(
  world: World,
  args: readonly string[],
  expectation: Expectation,
): Promise<Report | undefined> {
  const { refusal, scope, codes = [] } = expectation;
  const command = `quorate ${args.join(' ')}`;
  const [storeBefore, planBefore, revokedBefore] = [world.store, await readPlan(world), await world.revokedClients()];
  const output = await runAndFollowRestart(world, args, expectation);
  const { code, stderr } = output;
  world.store = await readStore(world.cluster);
  const changes = differences(storeBefore, world.store);
  const verifications = verificationsIn(output);
  const isRefuted = verifications.some(({ outcome }) => outcome === 'refuted');
  if (isRefuted && code !== 1) throw new Violation('honesty', `${command} refutes a claim, but exits with ${code}`);
  // A usage error has no result.
  const hasWorked =
    code === 0 || isRefuted || leavesConnections(output) || (codes.includes(code ?? 0) && output.stdout !== '');
  if (hasWorked) {
    if (refusal === 'must') throw new Violation('honesty', `${command} has to be refused, but exits with ${code}`);
    const others = changes.filter((change) => scope?.test(change) !== true);
    if (others.length > 0) throw new Violation('scope', `${command} has changed ${others.join(', ')}`);
    return { command, code, messages: stderr, verifications, stdout: output.stdout };
  }
  if ((await readPlan(world)) !== planBefore) changes.push('the plan');
  if ((await world.revokedClients()).length !== revokedBefore.length) changes.push('the CRL');
  if (changes.length > 0)
    throw new Violation('scope', `${command} fails, but has changed ${changes.join(', ')}: ${lastLines(output)}`);
  if (refusal === 'no' && !awaitsRestart(output))
    throw new Violation('hints', `${command} does not succeed: ${lastLines(output)}`);
  if (hintOf(stderr).text === '') throw new Violation('hints', `${command} fails without a hint: ${lastLines(output)}`);
  return undefined;
}
