import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { mapConcurrent } from '../../concurrent.js';
import { WizardError } from '../../errors.js';
import type { Program } from '../../packaging/release.js';
import { hostOfUrl, httpsPortOf } from '../../plan/address.js';
import type { Member, Plan } from '../../plan/plan.js';
import { type HostTasks, hostTasks } from '../../rollout/planner.js';
import { replacingMark, restoredData } from '../../workspace/layout.js';
import { clientUrl, memberSettings, peerUrl } from '../member-settings.js';
import { refuseConflicts } from './conflicts.js';
import { type Facts, parseFacts } from './facts.js';
import { HostRunner } from './host-runner.js';
import { doubtsAbout, hostFindings } from './preflight.js';
import type { Connections } from './ssh.js';
import { treeDigests } from './tree.js';

// Looks at all hosts at once, before anything is changed on one of them.

/** A member's host, what it is like, and what is to be done there. */
export interface Target {
  readonly member: Member;
  readonly runner: HostRunner;
  readonly facts: Facts;
  readonly tasks: HostTasks;
  /** Whether it still runs as it was set up by other means. */
  readonly isAdopted: boolean;
  /** Its present address; the plan's unless it has to be restarted at another one. */
  readonly present: Member;
}

interface SurveyOptions {
  readonly plan: Plan;
  /** Absolute. */
  readonly dir: string;
  readonly members: readonly Member[];
  readonly connections: Connections;
  /** The one to bring; undefined if hosts have their own. */
  readonly program: Program | undefined;
  /** Whether ssh may ask at the terminal: for passwords, passphrases and unknown host keys. */
  readonly mayAsk: boolean;
  readonly restart: boolean;
  readonly restore: boolean;
  /** Whether hosts that trust another CA are accepted. */
  readonly replaceCa?: boolean;
  /** Names of members that were set up by other means. */
  readonly adopted: ReadonlySet<string>;
  readonly signal: AbortSignal;
  readonly say: (text: string) => void;
}

/** @throws WizardError `host-failed` if a host can't be reached, `host-unfit` if a member can't run on one, `stale-dir` */
export async function survey(options: SurveyOptions): Promise<readonly Target[]> {
  const { plan, dir, members, connections, signal, say } = options;
  const runners = members.map((member) => ({
    member,
    runner: new HostRunner(connections.to(plan, member, dir), plan, member, signal),
  }));
  await connectAll(
    runners.map(({ runner }) => runner),
    options,
  );
  const targets = await mapConcurrent(runners, async ({ member, runner }): Promise<Target> => {
    const facts = await look(runner);
    const tasks = hostTasks(await wantedOn(member, options), facts);
    // One that was taken over just before an interruption has the plan's settings.
    const isOwn = facts.foreign === undefined && facts.settings.get('ETCD_NAME') === member.name;
    const isAdopted = options.adopted.has(member.name) && !isOwn;
    return { member, runner, facts, tasks, isAdopted, present: presentOf(member, facts) };
  });
  refuseUnfit(plan, targets, options.program);
  const found = targets.map(({ member, facts }) => ({ member, installation: facts.installation }));
  await refuseConflicts(found, options);
  for (const { member, facts, isAdopted } of targets)
    for (const doubt of doubtsAbout(facts, isAdopted)) say(`warning: ${member.name}: ${doubt}`);
  return targets;
}

/** @throws WizardError `host-failed` naming all that can't be reached */
export async function connectAll(
  runners: readonly HostRunner[],
  { mayAsk, signal }: Pick<SurveyOptions, 'mayAsk' | 'signal'>,
): Promise<void> {
  const failed: { readonly runner: HostRunner; readonly error: WizardError }[] = [];
  await mapConcurrent(runners, async (runner) => {
    await runner.host.connect(signal).catch((error: unknown) => {
      if (!(error instanceof WizardError)) throw error;
      failed.push({ runner, error });
    });
  });
  if (failed.length === 0) return;
  if (!mayAsk || failed.some(({ error }) => error.details.mayAsk !== true))
    throw together(failed.map(({ error }) => error));
  // ssh can ask for one host at a time only.
  for (const { runner, error } of failed) await runner.host.connectAsking(signal, error);
}

/** One error for several hosts, with the hint for the first. */
function together(errors: readonly WizardError[]): WizardError {
  const [first] = errors;
  if (first !== undefined && errors.length === 1) return first;
  const lines = errors.map(({ message }) => `  ${message}`);
  const what = `${errors.length} hosts can't be used; nothing was changed:\n${lines.join('\n')}`;
  return new WizardError('host-failed', what, { hint: first?.hint });
}

export async function look(runner: HostRunner): Promise<Facts> {
  const from = Date.now();
  const text = await runner.run('look');
  return parseFacts(text, { from, to: Date.now() });
}

function presentOf(member: Member, { runs, runsAt, foreign }: Facts): Member {
  if (
    !runs ||
    foreign !== undefined ||
    runsAt === undefined ||
    (runsAt.client === clientUrl(member) && runsAt.peer === peerUrl(member))
  )
    return member;
  const [client, peer] = [new URL(runsAt.client), new URL(runsAt.peer)];
  return { ...member, host: hostOfUrl(client), clientPort: httpsPortOf(client), peerPort: httpsPortOf(peer) };
}

async function wantedOn(member: Member, { plan, dir, program, restart, restore }: SurveyOptions) {
  return {
    engine: plan.cluster.engine,
    isPod: plan.cluster.run === 'static-pod',
    files: await treeDigests(dir, member.name),
    settings: new Map(Object.entries(memberSettings(plan, member, dir))),
    program: program?.file,
    restart,
    data:
      (restore || existsSync(join(dir, replacingMark))) &&
      existsSync(join(dir, restoredData(plan.cluster.run, member.name))),
  };
}

function refuseUnfit(plan: Plan, targets: readonly Target[], program: Program | undefined): void {
  const found = targets.flatMap(({ member, facts, isAdopted }) =>
    hostFindings(plan, member, facts, program, isAdopted).map(({ what, hint }) => ({
      line: `  ${member.name}: ${what}`,
      hint,
    })),
  );
  if (found.length === 0) return;
  const hint = found.find((each) => each.hint !== undefined)?.hint;
  const what = `members can't run on these hosts; nothing was changed:\n${found.map(({ line }) => line).join('\n')}`;
  throw new WizardError('host-unfit', what, { hint });
}
