import { mapConcurrent } from '../../concurrent.js';
import { WizardError } from '../../errors.js';
import { etcdProgram } from '../../packaging/etcd.js';
import { ownImage, ownProgram, type Program } from '../../packaging/release.js';
import type { Member, Plan } from '../../plan/plan.js';
import { bringFiles, bringMembers } from '../../rollout/executor.js';
import { deployedMembers, recordDeployed } from '../../runtime/hosts/deployed.js';
import { advanceLineage } from '../../runtime/hosts/lineage.js';
import { refuseLost } from '../../runtime/hosts/lost-data.js';
import { recordOn } from '../../runtime/hosts/record.js';
import { stageRelease } from '../../runtime/hosts/release.js';
import { bringRestoredData, refusePart } from '../../runtime/hosts/restored-data.js';
import { Connections } from '../../runtime/hosts/ssh.js';
import { survey, type Target } from '../../runtime/hosts/survey.js';
import { checkTakeOver } from '../../runtime/hosts/take-over.js';
import { asRoot } from '../../store/client.js';
import { adoptedMembers, recordAdopted } from '../../workspace/adoption.js';
import { withLock } from '../../workspace/lock.js';

interface DeployOptions {
  readonly plan: Plan;
  /** Absolute. Its files match the plan. */
  readonly dir: string;
  readonly members: readonly Member[];
  /** The file of an etcd to bring. */
  readonly etcd: string | undefined;
  /** Whether data that `snapshot restore` made in DIR replaces the members' own. */
  readonly restore: boolean;
  /** Whether members are restarted that have no other reason. */
  readonly restart: boolean;
  /** Whether hosts that trust another CA get the CA of DIR. */
  readonly replaceCa?: boolean;
  /** Stops after `agree`. */
  readonly dryRun: boolean;
  readonly signal: AbortSignal;
  /** Whether ssh may ask at the terminal. */
  readonly mayAsk: boolean;
  readonly say: (text: string) => void;
  readonly progress: (text: string) => void;
  /** Called once all hosts were looked at, and before any is changed. Rejects to stop. */
  readonly agree: (targets: readonly Target[]) => Promise<void>;
}

/**
 * Makes the hosts of members what the plan says, and the members run there. Repeated, it continues where it was interrupted, and does only
 * what differs.
 * @throws WizardError `host-failed`, `host-unfit`, `stale-dir`, `unhealthy`, and what `agree` throws
 */
export function deploy(options: DeployOptions): Promise<readonly Target[]> {
  return options.dryRun ? deployAll(options) : withLock(options.dir, options, () => deployAll(options));
}

async function deployAll(options: DeployOptions): Promise<readonly Target[]> {
  const { plan, dir, progress } = options;
  const connections = await Connections.open();
  try {
    const program = await programFor(options);
    progress(`looking at ${options.members.map(({ name }) => name).join(', ')}`);
    const adopted = (await adoptedMembers(dir)) ?? new Set();
    const targets = await survey({ ...options, connections, program, adopted });
    refusePart(plan, targets);
    const present = targets.filter(({ member, present }) => present !== member).map(({ present }) => present);
    await asRoot({ ...plan, members: [...plan.members, ...present] }, dir, async (client) => {
      const before = await deployedMembers(dir);
      await refuseLost(plan, targets, before, client, options);
      await checkTakeOver(targets, { ...options, client });
      await options.agree(targets);
      if (options.dryRun) return;
      await stageRelease(targets, { ...options, program });
      // DIR first, then the hosts, then their files: after an interruption no host is ahead of DIR.
      const lineage = await advanceLineage(plan, dir);
      await mapConcurrent(targets, (target) => recordOn(target, { plan, dir, lineage }));
      await bringFiles(targets, { ...options, client, program });
      await bringRestoredData(targets, options);
      await bringMembers(targets, { ...options, client, program, isFirst: before.size === 0 });
      if (adopted.size > 0) await recordAdopted(dir, []);
      await recordDeployed(dir, options.members);
    });
    return targets;
  } finally {
    await connections.close();
  }
}

/** etcd is brought only if it is given: hosts may have it from their distribution. The kubelet pulls an image that the plan names. */
export async function programFor({
  plan: { cluster },
  etcd,
  say,
}: Pick<DeployOptions, 'plan' | 'etcd' | 'say'>): Promise<Program | undefined> {
  if (cluster.run === 'static-pod') {
    if (etcd !== undefined) throw new WizardError('usage', 'static pods get etcd from the image that the plan names');
    return cluster.engine === 'included' && cluster.image === undefined ? ownImage() : undefined;
  }
  if (cluster.engine === 'included') return ownProgram();
  if (etcd === undefined) return undefined;
  const program = await etcdProgram(etcd);
  say(`etcd ${program.version}, SHA-256 ${program.sha256}`);
  return program;
}

/** The members that are named, or all. @throws WizardError `usage` */
export function chosenMembers({ members }: Plan, names: readonly string[]): readonly Member[] {
  const unknown = names.find((name) => !members.some((member) => member.name === name));
  if (unknown !== undefined) {
    const hint = `members: ${members.map(({ name }) => name).join(', ')}`;
    throw new WizardError('usage', `the plan has no member ${unknown}`, { name: unknown, hint });
  }
  return names.length === 0 ? members : members.filter(({ name }) => names.includes(name));
}
