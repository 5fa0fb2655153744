import assert from 'node:assert';
import { setTimeout as delay } from 'node:timers/promises';
import type { EtcdClient } from '#cluster';
import { mapConcurrent } from '../concurrent.js';
import { WizardError } from '../errors.js';
import { promoted } from '../operations/members/add.js';
import type { Program } from '../packaging/release.js';
import type { Member, Plan } from '../plan/plan.js';
import { isNew } from '../runtime/hosts/lost-data.js';
import { runsForeignEtcd } from '../runtime/hosts/preflight.js';
import { isUpgrade, rollBack, switchRelease, unlessCrashing } from '../runtime/hosts/release.js';
import type { Target } from '../runtime/hosts/survey.js';
import { takeOver } from '../runtime/hosts/take-over.js';
import { placeTree } from '../runtime/hosts/tree.js';
import { updatePeerUrls } from '../runtime/local/addresses.js';
import { clientUrl } from '../runtime/member-settings.js';
import { checkHealth, waitUntilHealthy } from '../store/health.js';
import { checkQuorumWithout, findLeader, liveMember } from '../store/membership.js';

interface RollOutOptions {
  readonly plan: Plan;
  /** Absolute. */
  readonly dir: string;
  readonly client: EtcdClient;
  readonly program: Program | undefined;
  readonly replaceCa?: boolean;
  readonly signal: AbortSignal;
  readonly say: (text: string) => void;
  readonly progress: (text: string) => void;
}

/** The kubelet takes longer: it unpacks the image, or even pulls it. */
const healthyWithinMs = ({ cluster }: Plan): number => (cluster.run === 'static-pod' ? 180_000 : 60_000);

const settledWithinMs = 30_000;
const lookMs = 250;

/** Copies what is missing to all hosts at once. A running member goes on as it is. */
export async function bringFiles(targets: readonly Target[], options: RollOutOptions): Promise<void> {
  const { dir, program, progress } = options;
  await mapConcurrent(targets, async (target) => {
    const { member, runner, tasks, isAdopted } = target;
    // The first release on a host replaces none, and a portal needs it as soon as its unit is there.
    if (!isUpgrade(target) && !isAdopted) await switchRelease(target, program);
    // What is there counts until its turn comes.
    if (tasks.files.length > 0 && !isAdopted) {
      progress(`${member.name}: copying files`);
      await placeTree(runner, dir, member.name, tasks.member === 'restart');
    }
  });
}

/**
 * Starts members, and restarts those with changes that they don't notice while they run: one after the other, the leader last, each once
 * all are healthy. Where no majority serves, nobody is disturbed by starting all at once.
 * @param options.isFirst whether `quorate deploy` never started a member of this cluster
 * @throws WizardError `unhealthy`, `host-failed`
 */
export async function bringMembers(
  targets: readonly Target[],
  options: RollOutOptions & { readonly isFirst: boolean },
): Promise<void> {
  const { plan, client, signal } = options;
  const serving = await settledServing(targets, options);
  const added = serving.length > 0 ? await addedTo(client, plan.members, signal) : [];
  // Learners do not count: a single voter is a majority while a second member joins it.
  const hasMajority = isMajority(serving, { members: plan.members.filter((member) => !added.includes(member)) });
  const moved = hasMajority ? targets.filter((target) => target.present !== target.member) : [];
  const isMoved = (member: Member): boolean => moved.some((target) => target.member === member);
  // Those that are restarted at a changed address follow one by one.
  if (hasMajority)
    await updatePeerUrls(
      client,
      plan.members.filter((member) => !isMoved(member)),
      options,
    );
  const atOnce = targets.filter(
    ({ member, tasks, isAdopted, facts }) =>
      // The last: its take-over was interrupted.
      added.includes(member) ||
      tasks.data ||
      (isAdopted && facts.foreign?.version === undefined) ||
      tasks.member === 'start' ||
      (!hasMajority && tasks.member === 'restart'),
  );
  // They joined a cluster that is gone.
  const isEmpty = options.isFirst && !hasMajority && targets.every(({ facts }) => facts.data.length === 0);
  const founders = atOnce.filter(({ member }) => isEmpty && member.joins === true);
  await mapConcurrent(founders, ({ runner }) => runner.run('found'));
  const running = plan.members.filter(
    (member) => serving.includes(member) || targets.some((each) => each.member === member),
  );
  const healthy: Healthy = (until) =>
    waitUntilHealthy(
      client,
      running.filter((member) => !isMoved(member)),
      { ...options, signal: until, timeoutMs: healthyWithinMs(plan) },
    );
  const turn: Turn = (starting, start) => takeTurn(starting, start, healthy, { ...options, targets });
  await turn(atOnce, () => startTogether(atOnce, added, options));
  for (const { member } of atOnce) if (member.joins === true) await promoted(client, member, true, options);
  while (moved.length > 0) {
    const next = await withoutLeadership(client, moved, signal);
    await updatePeerUrls(client, [next.member], options);
    moved.splice(moved.indexOf(next), 1);
    await restartInTurn([next], turn, options);
  }
  const left = targets.filter(
    (target) => target.tasks.member === 'restart' && target.present === target.member && !atOnce.includes(target),
  );
  await restartInTurn(
    left.filter(({ isAdopted }) => isAdopted),
    turn,
    options,
  );
  // Until all are taken over, members accept the certificates that the others had. The next restart ends that.
  const own = targets.filter((target) => target.isAdopted || left.includes(target));
  await restartInTurn(
    own.map((target) =>
      target.isAdopted ? { ...target, isAdopted: false, tasks: { ...target.tasks, program: false } } : target,
    ),
    turn,
    options,
  );
  await reportRestarts(
    targets.filter(
      (target) => target.tasks.member === 'keep' && target.present === target.member && !atOnce.includes(target),
    ),
    options,
  );
}

/** Resolves once all running members are healthy. */
type Healthy = (signal: AbortSignal) => Promise<void>;
type Turn = (starting: readonly Target[], start: () => Promise<unknown>) => Promise<void>;

/** Switches members to the new release, starts them, and waits for the cluster. Those that fail get their previous release back. */
async function takeTurn(
  starting: readonly Target[],
  start: () => Promise<unknown>,
  healthy: Healthy,
  options: RollOutOptions & { readonly targets: readonly Target[] },
): Promise<void> {
  const { client, program, signal, targets } = options;
  const upgrades = starting.filter(isUpgrade);
  try {
    const switching = starting.filter((target) => isUpgrade(target) || target.isAdopted);
    await mapConcurrent(switching, (target) => switchRelease(target, program));
    await start();
    await unlessCrashing(upgrades, signal, healthy);
  } catch (error) {
    signal.throwIfAborted();
    await sayLogs(targets, options);
    const serving = await servingOf(
      client,
      upgrades.map(({ member }) => member),
      signal,
    );
    const failed = upgrades.filter(({ member }) => !serving.includes(member));
    if (!(error instanceof WizardError)) throw error;
    if (failed.length === 0) throw await withRemedy(error, options);
    throw await rollBack(failed, error, () => healthy(signal));
  }
  await mapConcurrent(starting, ({ runner }) => runner.run('confirm'));
}

/** While a majority serves, a member that does not start can be replaced. */
async function withRemedy(error: WizardError, { plan, client, signal }: RollOutOptions): Promise<WizardError> {
  const serving = await servingOf(client, plan.members, signal);
  const broken = plan.members.find((member) => !serving.includes(member));
  if (broken === undefined || !isMajority(serving, plan)) return error;
  const hint = `if the log above says that its data is lost, damaged or of another cluster: quorate member replace ${broken.name}`;
  return new WizardError(error.code, error.message, { ...error.details, cause: error, hint });
}

/** systemd and the kubelet restart a member that crashes, after which it looks healthy. */
async function reportRestarts(kept: readonly Target[], { say }: RollOutOptions): Promise<void> {
  await mapConcurrent(kept, async ({ member, runner, facts }) => {
    // The deployment that started it was interrupted.
    if (!facts.wasStarted) await runner.run('confirm');
    const now = /^invocation (.*)$/m.exec(await runner.run('process'))?.[1] ?? '';
    if (now === facts.invocation) return;
    const log = await runner.run('log');
    say(`warning: ${member.name} restarted unexpectedly during the deployment; its log ends with:\n${log}`.trimEnd());
  });
}

const startTogether = (targets: readonly Target[], added: readonly Member[], { dir, progress }: RollOutOptions) =>
  mapConcurrent(targets, async (target) => {
    const { member, runner, facts, isAdopted } = target;
    progress(`starting ${member.name}`);
    if (isAdopted) return takeOver(target, dir);
    // It replaces a member of that host: with the other one's data it would not be let in.
    if (added.includes(member) && facts.data.length > 0) await runner.run('retire');
    await runner.run(facts.runs ? 'restart' : 'start');
  });

async function restartInTurn(
  targets: readonly Target[],
  turn: Turn,
  { client, dir, signal, progress }: RollOutOptions,
): Promise<void> {
  const left = [...targets];
  while (left.length > 0) {
    const next = await withoutLeadership(client, left, signal);
    progress(`restarting ${next.member.name}`);
    const members = await client.memberList({ signal });
    const live = liveMember(members, next.member);
    if (live !== undefined && members.length > 1) await checkQuorumWithout(client, members, live, signal);
    await turn([next], () => (next.isAdopted ? takeOver(next, dir) : next.runner.run('restart')));
    left.splice(left.indexOf(next), 1);
  }
}

/** The last lines of members that don't serve, which say why. */
async function sayLogs(targets: readonly Target[], { client, signal, say }: RollOutOptions): Promise<void> {
  const members = targets.map(({ member }) => member);
  const serving = await servingOf(client, members, signal);
  for (const { member, runner } of targets.filter((target) => !serving.includes(target.member))) {
    const log = await runner.run('log').then(
      (text) => `ends with:\n${text}`,
      (error: Error) => `can't be read: ${error.message.replace(`${member.name}: `, '')}`,
    );
    say(`the log of ${member.name} ${log}`.trimEnd());
  }
}

const isMajority = (members: readonly Member[], plan: Pick<Plan, 'members'>): boolean =>
  members.length > plan.members.length / 2;

/**
 * The members that serve. If a majority runs and does not serve, an election is going on, or the hosts are busy: those members must not be
 * taken for stopped ones.
 */
async function settledServing(
  targets: readonly Target[],
  { plan, client, signal, progress, replaceCa }: RollOutOptions,
): Promise<readonly Member[]> {
  // etcd reads its CA only at startup: until then it rejects this client, however long it waits.
  const rejectsClient = ({ tasks }: Target): boolean =>
    replaceCa === true && plan.cluster.engine === 'etcd' && tasks.files.includes('/etc/quorate/ca.crt');
  const stopped = targets.filter(
    ({ facts, tasks, isAdopted }) => tasks.data || !facts.runs || (!isAdopted && runsForeignEtcd(facts)),
  );
  const silent = [...stopped, ...targets.filter(rejectsClient)];
  const running = plan.members.filter((member) => !silent.some((target) => target.member === member));
  const deadline = performance.now() + settledWithinMs;
  for (;;) {
    const present = plan.members.map((member) => targets.find((target) => target.member === member)?.present ?? member);
    const answering = await servingOf(client, present, signal);
    const serving = plan.members.filter((_, at) => answering.some((each) => each === present[at]));
    if (isMajority(serving, plan) || !isMajority(running, plan) || performance.now() > deadline) return serving;
    progress('waiting for a majority of the members');
    await delay(lookMs, undefined, { signal });
  }
}

async function servingOf(
  client: EtcdClient,
  members: readonly Member[],
  signal: AbortSignal,
): Promise<readonly Member[]> {
  const obstacles = await Promise.all(members.map((member) => checkHealth(client, member, signal).catch(String)));
  return members.filter((_, at) => obstacles[at] === undefined);
}

/** Members that were added and never ran. Founders are none of them: they may have voted before the others know their names. */
async function addedTo(
  client: EtcdClient,
  members: readonly Member[],
  signal: AbortSignal,
): Promise<readonly Member[]> {
  const live = await client.memberList({ signal });
  return members.filter((member) => isNew(live, member));
}

/** The next one to restart: the leader if it is the last. */
async function withoutLeadership(client: EtcdClient, left: readonly Target[], signal: AbortSignal): Promise<Target> {
  const leader = await findLeader(client, signal);
  const next = left.find(({ present }) => clientUrl(present) !== leader) ?? left[0];
  assert(next);
  return next;
}
