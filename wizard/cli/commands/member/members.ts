import { formatHexId } from '#cluster';
import { type ExitCode, exitCodes, WizardError } from '../../../errors.js';
import type { MembershipOptions } from '../../../operations/members/add.js';
import { addMember, deployMembershipChange, type JoinOutcome } from '../../../operations/members/add.js';
import { describeMemberRemoval, removeMember } from '../../../operations/members/remove.js';
import { replaceMember } from '../../../operations/members/replace.js';
import type { Survivor } from '../../../operations/members/survivor.js';
import { kitUsersOf, type NewMember, type Plan } from '../../../plan/plan.js';
import { memberNameRule } from '../../../plan/rules.js';
import { runtimeFor } from '../../../runtime/runtimes.js';
import { quoteValue } from '../../../shown.js';
import { usageError } from '../../../usage.js';
import { openWorkspace } from '../../../workspace/workspace.js';
import { confirmChange } from '../../questions/ask.js';
import { parseMemberLine } from '../../questions/member-line.js';
import { applyPlanFiles } from '../apply.js';
import { type Context, parseReleaseOptions } from '../command.js';
import { requireConfirmation } from '../confirm.js';
import { kitRenewalHints, sendKitsHint } from '../kit-notes.js';
import type { Options } from '../options.js';
import { readPlan } from '../plan-file.js';
import { withClient } from '../store-connection.js';

/** `quorate member list` */
export async function listMembersCommand(context: Context, given: Options): Promise<void> {
  const { terminal, signal } = context;
  const members = await withClient(context, given, (client) => client.memberList({ signal }));
  if (given.json === true)
    return terminal.json({ members: members.map((member) => ({ ...member, id: formatHexId(member.id) })) });
  const rows = members.map(({ id, name, learner, clientUrls, peerUrls }) => [
    name || '(never started)',
    learner ? 'learner' : 'voter',
    formatHexId(id),
    clientUrls.join(', ') || '-',
    peerUrls.join(', '),
  ]);
  terminal.table([['MEMBER', 'ROLE', 'ID', 'CLIENT URLS', 'PEER URLS'], ...rows]);
}

/** `quorate member add` */
export async function addMemberCommand(context: Context, given: Options): Promise<ExitCode> {
  const member = parseMemberLine(`${String(given.name)} ${String(given.address)}`);
  const plan = await readPlan(context);
  const added = await addMember(openWorkspace(context, plan), member, membershipOptions(context, given));
  await printNewEndpoints(context, plan);
  return concludeAdding(context, given, member.name, added);
}

const membershipOptions = (context: Context, given: Options): MembershipOptions => ({
  applyPlan: (plan) => applyPlanFiles(context, plan),
  release: parseReleaseOptions(given),
});

/** Client kits list the endpoints. A client with an old list loses access once all members on it are gone. */
export async function printNewEndpoints({ terminal, dir }: Context, plan: Plan): Promise<void> {
  terminal.say('the endpoints have changed; a client keeps working while one of its old endpoints is a member');
  for (const line of [...sendKitsHint(kitUsersOf(plan)), ...(await kitRenewalHints(plan, dir, 'the new endpoints'))])
    terminal.say(line);
}

/** Says how to start the new member on its host, unless it runs. */
async function concludeAdding(
  context: Context,
  given: Options,
  name: string,
  added: JoinOutcome,
  isReplaced = false,
): Promise<ExitCode> {
  const { terminal, dir, flag } = context;
  if (given.json === true) terminal.json({ name, state: added });
  if (added === 'voter') return exitCodes.done;
  const plan = await readPlan(context);
  const member = plan.members.find((each) => each.name === name);
  terminal.say(`${name} was added as a learner. To start it on its host:`);
  if (member !== undefined && given.json !== true)
    terminal.result(runtimeFor(plan).texts.installLine(member, dir, isReplaced));
  const address = String(given.address ?? member?.host);
  terminal.say(`then, to promote it to a voter: quorate member add ${name} ${address}${flag}`);
  return exitCodes.pending;
}

/** `quorate member remove` */
export async function removeMemberCommand(context: Context, given: Options): Promise<void> {
  const { terminal } = context;
  const name = String(given.name);
  await requireConfirmation(
    context,
    given,
    `Remove ${name} from the cluster and revoke its certificates? This can't be undone.`,
  );
  const plan = await readPlan(context);
  checkName(name);
  const options = membershipOptions(context, given);
  const removal = await removeMember(openWorkspace(context, plan), name, options);
  const { revoked, data, wasLive } = removal;
  if (given.json === true) terminal.json({ name, wasLive, revoked, data });
  else for (const line of describeMemberRemoval(name, removal)) terminal.say(line);
  await printNewEndpoints(context, plan);
  await deployMembershipChange(openWorkspace(context, removal.plan), options);
}

/** Refuses invalid names, because the name is part of the paths that are moved. @throws WizardError `usage` */
function checkName(name: string): void {
  const finding = memberNameRule(name);
  if (finding !== undefined) throw usageError(finding.what);
}

/** The member, with its new address if one is given. Undefined if it is not in the plan and no address is given. */
export function parseReplacementMember(plan: Plan, name: string, address: string | undefined): NewMember | undefined {
  const existing = plan.members.find((each) => each.name === name);
  // Keep the settings that do not depend on the address.
  const { keyType, dataDir, settings } = existing ?? {};
  const kept = { ...(keyType && { keyType }), ...(dataDir && { dataDir }), ...(settings && { settings }) };
  return address === undefined ? existing : { ...parseMemberLine(`${name} ${address}`), ...kept };
}

/** `quorate member replace` */
export async function replaceMemberCommand(context: Context, given: Options): Promise<ExitCode> {
  const name = String(given.name);
  const plan = await readPlan(context);
  const member = parseReplacementMember(plan, name, given.address);
  if (member === undefined) {
    const names = plan.members.map((each) => each.name).join(', ');
    throw usageError(
      `the plan has no member ${quoteValue(name)}`,
      `members: ${names}; if it was already removed, add its address`,
    );
  }
  const question = `Replace ${name} by an empty member? Its data on this machine is moved away, and its certificates are revoked.`;
  await requireConfirmation(context, given, question);
  checkName(name);
  const agree = (survivor: Survivor): Promise<void> => agreeToNewCluster(context, given, plan, survivor);
  const added = await replaceMember(openWorkspace(context, plan), member, {
    ...membershipOptions(context, given),
    agree,
  });
  if (given.address !== undefined) await printNewEndpoints(context, plan);
  return concludeAdding(context, given, name, added, true);
}

/** @throws WizardError `usage` without a terminal to confirm on, `cancelled` */
async function agreeToNewCluster(
  { terminal }: Context,
  given: Options,
  { cluster, members }: Plan,
  { member, last, lost }: Survivor,
): Promise<void> {
  terminal.say(`${cluster.name} has lost quorum: ${lost.length} of ${members.length} members have lost their data`);
  for (const { name, why } of lost) terminal.say(`  ${name}: ${why}`);
  terminal.say(`the most recent data is on ${member.name}: log entry ${last.index} of term ${last.term}`);
  if (given.forceNewCluster === true) return;
  const source = `a new cluster from the data of ${member.name}`;
  if (!terminal.interactive)
    throw usageError(
      `${source} would lack writes that only the lost members had: confirm with --force-new-cluster`,
      `quorate member replace ${String(given.name)} --yes --force-new-cluster; or quorate snapshot restore, if a backup has newer data`,
    );
  if (!(await confirmChange(`Create ${source}? Writes that only the lost members had are lost.`)))
    throw new WizardError('cancelled', 'cancelled: nothing was changed');
}
