import { formatHexId } from '#cluster';
import { withConsent } from '../../../../dir/session.ts';
import { hostUpkeepSettings } from '../../../../members/runtime/host-upkeep.ts';
import { runtimeFor } from '../../../../members/runtime/runtimes.ts';
import { openWorkspace } from '../../../../members/workspace.ts';
import { reconcileUsersAndReport } from '../../../../operations/credentials/reconcile-report.ts';
import { etcdVersionForNewHost } from '../../../../operations/deploy/installer-steps.ts';
import type { Addition, MembershipOptions } from '../../../../operations/members/add.ts';
import { addMember, deployMembershipChange, type JoinOutcome } from '../../../../operations/members/add.ts';
import { removeMember } from '../../../../operations/members/remove.ts';
import { mayRollBack } from '../../../../operations/recovery/recover.ts';
import { replaceMember } from '../../../../operations/recovery/replace-member.ts';
import { findTimerObstacles } from '../../../../operations/timer/renewal.ts';
import { applicationOf } from '../../../../plan/applications.ts';
import { clientUrl, hasHostUpkeep, isFilesOnly, kitUsersOf, type Member, type Plan } from '../../../../plan/plan.ts';
import { memberNameRule } from '../../../../plan/rules.ts';
import { checkEach } from '../../../../util/errors/check-each.ts';
import { exitCodes, WizardError } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { formatNames } from '../../../../util/format.ts';
import { type Options, parseReleaseOptions } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { confirmChange } from '../../prompts/ask.ts';
import { canDeployOverSsh } from '../../prompts/offers.ts';
import { type CommandResult, printSummary } from '../../result.ts';
import { requireConfirmation } from '../confirm.ts';
import { suggestStart } from '../installation-steps.ts';
import { kitRenewalHints, sendKitsHint } from '../kit-notes.ts';
import { readPlan, readWorkspace } from '../plan-file.ts';
import { printRecovery, sayRestoredState } from '../recovery-review.ts';
import { withClient } from '../store-connection.ts';
import { refuseUnusedRelease } from '../unused-release.ts';
import {
  chooseAddress,
  type NamedAddress,
  parseMemberArguments,
  parseMemberList,
  readNewMember,
  readReplacement,
  refuseUsedAddress,
  withClusterAddresses,
} from './address.ts';

/** `quorate member list` */
export async function listMembersCommand(context: Context, given: Options<'member list'>): Promise<CommandResult> {
  const { terminal, signal } = context;
  const members = await withClient(context, given, (client) => client.memberList({ signal }));
  const rows = members.map(({ id, name, learner, clientUrls, peerUrls }) => [
    name || '(never started)',
    learner ? 'learner' : 'voter',
    formatHexId(id),
    clientUrls.join(', ') || '-',
    peerUrls.join(', '),
  ]);
  return {
    json: () => ({ members: members.map((member) => ({ ...member, id: formatHexId(member.id) })) }),
    text: () => void terminal.table([['MEMBER', 'ROLE', 'ID', 'CLIENT URLS', 'PEER URLS'], ...rows], ['ID']),
  };
}

/** Chooses and checks the address of each new member, before any is added. */
async function readNewMembers(
  context: Context,
  plan: Plan,
  listed: readonly NamedAddress[],
): Promise<readonly Member[]> {
  const added: Member[] = [];
  await checkEach(listed, async ({ name, address }) => {
    checkName(name);
    const grown = { ...plan, members: [...plan.members, ...added] };
    const wanted =
      address === undefined ? await chooseAddress(grown, name) : await readNewMember(context, grown, name, address);
    const member = { addresses: [], ...withClusterAddresses(plan, wanted) };
    refuseUsedAddress(member, added);
    added.push(member);
  });
  return added;
}

/** `quorate member add`. It stops at a learner that the user has to start, because a cluster takes only one. */
export async function addMemberCommand(context: Context, given: Options<'member add'>): Promise<CommandResult> {
  const { terminal } = context;
  const before = await readPlan(context);
  refuseUnusedRelease(before, given);
  const listed = parseMemberList(before, given.names);
  const members = await readNewMembers(context, before, listed);
  const states: { readonly name: string; readonly state: Addition['outcome'] }[] = [];
  let hasNewEndpoints = false;
  let result: CommandResult = {};
  for (const [at, member] of members.entries()) {
    const { name } = member;
    // Report each member before the next one joins, which takes time and may fail.
    if (result.summary !== undefined) printSummary(terminal, result.summary);
    terminal.holdMessages();
    const { outcome, wasVoter } = await addMember(await readWorkspace(context), member, membershipOptions(given));
    states.push({ name, state: outcome });
    if (outcome === 'planned') continue;
    // A learner rejects clients, so they are updated by the run that promotes it.
    hasNewEndpoints ||= outcome === 'voter' && !wasVoter;
    const isLast = outcome !== 'voter' || at === members.length - 1;
    if (isLast && hasNewEndpoints) await printNewEndpoints(context, before);
    const repeat = listed.length > 1 ? given.names : [name, String(listed[at]?.address ?? member.host)];
    const adding = { name, outcome, repeat: command('member add', ...repeat) };
    result = wasVoter ? { summary: { headline: `${name} is a voter already` } } : await describeAdding(context, adding);
    if (isLast) break;
  }
  if (states.every(({ state }) => state === 'planned'))
    result = await describePlannedChange(context, `added ${formatNames(members.map(({ name }) => name))} to the plan`);
  return { ...result, json: () => (members.length === 1 ? { ...states[0] } : { members: states }) };
}

/** Describes a change of a new cluster's members, and suggests how to start them. */
async function describePlannedChange(context: Context, headline: string): Promise<CommandResult> {
  await suggestStart(context.terminal, await readWorkspace(context));
  return { summary: { headline: `${headline}, and updated the files` } };
}

const membershipOptions = (given: Omit<Options<'member add'>, 'names'>): MembershipOptions => ({
  release: parseReleaseOptions(given),
});

/** Client kits list the endpoints. A client with an old list loses access once all members on it are gone. */
export async function printNewEndpoints({ terminal, dir, dirState }: Context, plan: Plan): Promise<void> {
  terminal.say('the endpoints have changed; a client keeps working while one of its old endpoints is a member');
  if (isFilesOnly(plan) && plan.portal?.member !== undefined)
    terminal.say(
      `the portal on ${plan.portal.member} needs them before users renew: ${runtimeFor(plan).texts.deliver(dir)}`,
    );
  (await kitRenewalHints(plan, dirState, 'the new endpoints')).forEach(terminal.say);
  const ofPatroni = applicationOf(plan) === 'patroni' ? ['update etcd3.hosts in every patroni.yml'] : [];
  const tasks = [...sendKitsHint(kitUsersOf(plan)), ...ofPatroni];
  if (tasks.length > 0) terminal.next(tasks.join('; '));
}

/** A new host may accept the administrator's login, but not the timer's. */
export async function warnOfTimerObstacles(context: Context, plan: Plan, names: readonly string[]): Promise<void> {
  if (!canDeployOverSsh(plan)) return;
  for (const { what, hint } of await findTimerObstacles(plan, names, context)) {
    context.terminal.warn(`certificates will not be renewed automatically: ${what}`);
    if (hint !== undefined) context.terminal.hint(hint);
  }
}

interface Adding {
  readonly name: string;
  readonly outcome: JoinOutcome;
  /** The command that promotes a learner once it runs. */
  readonly repeat: string;
  readonly isReplaced?: boolean;
}

/** Describes a new member. For a learner, it suggests how to start and promote it, and the exit code is 2. */
async function describeAdding(
  context: Context,
  { name, outcome, repeat, isReplaced = false }: Adding,
): Promise<CommandResult> {
  const { terminal } = context;
  const plan = await readPlan(context);
  await warnOfTimerObstacles(context, plan, [name]);
  const member = plan.members.find((each) => each.name === name);
  if (outcome === 'voter') {
    const headline = `${name} has joined the cluster as a voter${member === undefined ? '' : `, at ${clientUrl(member)}`}`;
    return { summary: { headline } };
  }
  if (plan.cluster.engine === 'etcd')
    terminal.say(
      'promote it without waiting until it is healthy: on an idle cluster, etcd may need the promotion for that',
    );
  if (isReplaced) terminal.say('if clients know its address, promote it at once: a learner rejects their writes');
  const line = member && (await suggestInstallLine(context, plan, member, isReplaced));
  terminal.next('promote it to a voter', repeat);
  return {
    ...(line !== undefined && { text: () => terminal.resultForScripts(line) }),
    summary: { headline: `${name} was added as a learner, and has to be started`, isDone: false },
    exitCode: exitCodes.pending,
  };
}

/** Suggests the command that installs and starts a member, and returns it. */
async function suggestInstallLine(context: Context, plan: Plan, member: Member, isReplaced: boolean): Promise<string> {
  const { terminal, dir } = context;
  const etcd = await etcdVersionForNewHost(openWorkspace(context, plan));
  const line = runtimeFor(plan).texts.installLine(member, dir, isReplaced, etcd);
  terminal.next(`start ${member.name} on its host`, ...line.split('\n'));
  return line;
}

/** `quorate member remove` */
export async function removeMemberCommand(context: Context, given: Options<'member remove'>): Promise<CommandResult> {
  const { terminal } = context;
  const name = given.name;
  await requireConfirmation(
    context,
    given,
    `Remove ${name} from the cluster and revoke its certificates? This can't be undone.`,
  );
  const plan = await readPlan(context);
  checkName(name);
  const options = membershipOptions(given);
  terminal.holdMessages();
  const removal = await removeMember(openWorkspace(context, plan), name);
  const { revoked, data, wasLive } = removal;
  if (revoked.length > 0) terminal.detail(`revoked ${revoked.join(', ')}`);
  const json = () => ({ name, wasLive, revoked, data });
  if (removal.wasOnlyPlanned)
    return { ...(await describePlannedChange(context, `removed ${name} from the plan`)), json };
  if (data !== undefined) terminal.say(`moved its data to ${data}; you can delete it`);
  if (hasHostUpkeep(plan) && wasLive)
    terminal.say(
      `the backups in ${hostUpkeepSettings(plan).backups.folder} stay on its host, and are no longer listed`,
    );
  await printNewEndpoints(context, plan);
  return {
    json,
    summary: { headline: wasLive ? `removed ${name} from the cluster` : `${name} is no longer in the cluster` },
    async afterwards() {
      // The confirmation covers the revocation, which has no effect until the other hosts have it.
      await deployMembershipChange(openWorkspace(withConsent(context), removal.plan), options);
    },
  };
}

/**
 * Refuses invalid names, because the name is part of the paths that are moved.
 * @throws {@link WizardError} `usage`
 */
function checkName(name: string): void {
  const finding = memberNameRule(name);
  if (finding !== undefined) throw usageError(finding.what);
}

/** `quorate member replace` */
export async function replaceMemberCommand(context: Context, typed: Options<'member replace'>): Promise<CommandResult> {
  const given = { ...typed, ...parseMemberArguments(typed) };
  const name = given.name;
  const plan = await readPlan(context);
  refuseUnusedRelease(plan, given);
  const member = await readReplacement(context, plan, name, given.address);
  refuseUsedAddress(member, plan.members);
  const question = `Replace ${name} by an empty member? Its data is moved aside, and its certificates are revoked.`;
  checkName(name);
  let isRolledBack = false;
  context.terminal.holdMessages();
  const added = await replaceMember(openWorkspace(context, plan), member, {
    ...membershipOptions(given),
    agree: () => requireConfirmation(context, given, question),
    async review(recovery) {
      if (!mayRollBack(recovery)) return;
      printRecovery(context.terminal, recovery, given.yes === true);
      await agreeToNewCluster(context, given);
      isRolledBack = true;
    },
    onRestored: (result) => sayRestoredState(context.terminal, result),
  });
  if (isRolledBack) await reconcileUsersAndReport(await readWorkspace(context));
  const repeat = command('member replace', name, given.address ?? member.host);
  const result = await describeAdding(context, { name, outcome: added, repeat, isReplaced: true });
  if (!plan.members.map(clientUrl).includes(clientUrl(member))) await printNewEndpoints(context, plan);
  return { ...result, json: () => ({ name, state: added }) };
}

/** @throws {@link WizardError} `usage` without a terminal to confirm on, `cancelled` */
async function agreeToNewCluster({ terminal }: Context, given: Options<'member replace'>): Promise<void> {
  if (given.forceNewCluster === true) return;
  const words = [given.name, given.address].filter((word) => word !== undefined);
  if (!terminal.interactive)
    throw usageError(
      'a new cluster would lack writes that only the lost members had: confirm with --force-new-cluster',
      `${command('member replace', ...words, '--yes', '--force-new-cluster')}; or ${command('snapshot restore')}, if a backup has newer data`,
    );
  if (!(await confirmChange('Take these steps? Writes that only the lost members had are lost.')))
    throw new WizardError('cancelled', 'cancelled: nothing was changed');
}
