import { idText } from '#cluster';
import { type ExitCode, exitCodes, WizardError } from '../../../errors.js';
import type { MembershipOptions } from '../../../operations/members/add.js';
import { type Added, addMember, deliverMembership } from '../../../operations/members/add.js';
import { removalLines, removeMember } from '../../../operations/members/remove.js';
import { replaceMember } from '../../../operations/members/replace.js';
import type { Survivor } from '../../../operations/members/survivor.js';
import { kitUsersOf, type NewMember, type Plan } from '../../../plan/plan.js';
import { memberNameRule } from '../../../plan/rules.js';
import { runtimeFor } from '../../../runtime/runtimes.js';
import { quoted } from '../../../shown.js';
import { usage } from '../../../usage.js';
import { openWorkspace } from '../../../workspace/workspace.js';
import { confirmChange } from '../../questions/ask.js';
import { parseMemberLine } from '../../questions/member-line.js';
import { applyPlanFiles } from '../apply.js';
import { type Context, releaseOf } from '../command.js';
import { confirmed } from '../confirm.js';
import { renewalLines, sendKitsLine } from '../kit-notes.js';
import type { Options } from '../options.js';
import { readPlan } from '../plan-file.js';
import { withClient } from '../store-connection.js';

/** `quorate member list` */
export async function list(context: Context, given: Options): Promise<void> {
  const { terminal, signal } = context;
  const members = await withClient(context, given, (client) => client.memberList({ signal }));
  if (given.json === true)
    return terminal.json({ members: members.map((member) => ({ ...member, id: idText(member.id) })) });
  const rows = members.map(({ id, name, learner, clientUrls, peerUrls }) => [
    ...[name || '(never started)', learner ? 'learner' : 'voter', idText(id)],
    ...[clientUrls.join(', ') || '-', peerUrls.join(', ')],
  ]);
  terminal.table([['MEMBER', 'ROLE', 'ID', 'CLIENT URLS', 'PEER URLS'], ...rows]);
}

/** `quorate member add` */
export async function add(context: Context, given: Options): Promise<ExitCode> {
  const member = parseMemberLine(`${String(given.name)} ${String(given.address)}`);
  const plan = await readPlan(context);
  const added = await addMember(openWorkspace(context, plan), member, membershipOptions(context, given));
  await sayNewEndpoints(context, plan);
  return concludeAdding(context, given, member.name, added);
}

const membershipOptions = (context: Context, given: Options): MembershipOptions => ({
  applyPlan: (plan) => applyPlanFiles(context, plan),
  release: releaseOf(given),
});

/** Kits name the members: a client that is never told loses access once all members that it knows are gone. */
export async function sayNewEndpoints({ terminal, dir }: Context, plan: Plan): Promise<void> {
  terminal.say('the endpoints have changed; a client keeps working while one of its old endpoints is a member');
  for (const line of [...sendKitsLine(kitUsersOf(plan)), ...(await renewalLines(plan, dir, 'the new endpoints'))])
    terminal.say(line);
}

/** Says how to start the new member on its host, unless it runs. */
async function concludeAdding(
  context: Context,
  given: Options,
  name: string,
  added: Added,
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
export async function remove(context: Context, given: Options): Promise<void> {
  const { terminal } = context;
  const name = String(given.name);
  await confirmed(context, given, `Remove ${name} from the cluster and revoke its certificates? This can't be undone.`);
  const plan = await readPlan(context);
  checkName(name);
  const options = membershipOptions(context, given);
  const removal = await removeMember(openWorkspace(context, plan), name, options);
  const { revoked, data, wasLive } = removal;
  if (given.json === true) terminal.json({ name, wasLive, revoked, data });
  else for (const line of removalLines(name, removal)) terminal.say(line);
  await sayNewEndpoints(context, plan);
  await deliverMembership(openWorkspace(context, removal.plan), options);
}

/** Refuses invalid names, because the name is part of the paths that are moved. @throws WizardError `usage` */
function checkName(name: string): void {
  const finding = memberNameRule(name);
  if (finding !== undefined) throw usage(finding.what);
}

/** The member with another address, if one is given. Undefined if the plan lacks it and none is. */
export function replacementOf(plan: Plan, name: string, address: string | undefined): NewMember | undefined {
  const existing = plan.members.find((each) => each.name === name);
  // What does not depend on its address.
  const { keyType, dataDir, settings } = existing ?? {};
  const kept = { ...(keyType && { keyType }), ...(dataDir && { dataDir }), ...(settings && { settings }) };
  return address === undefined ? existing : { ...parseMemberLine(`${name} ${address}`), ...kept };
}

/** `quorate member replace` */
export async function replace(context: Context, given: Options): Promise<ExitCode> {
  const name = String(given.name);
  const plan = await readPlan(context);
  const member = replacementOf(plan, name, given.address);
  if (member === undefined) {
    const names = plan.members.map((each) => each.name).join(', ');
    throw usage(
      `the plan has no member ${quoted(name)}`,
      `members: ${names}; if it was already removed, add its address`,
    );
  }
  const question = `Replace ${name} by an empty member? Its data on this machine is moved away, and its certificates are revoked.`;
  await confirmed(context, given, question);
  checkName(name);
  const agree = (survivor: Survivor): Promise<void> => agreeToNewCluster(context, given, plan, survivor);
  const added = await replaceMember(openWorkspace(context, plan), member, {
    ...membershipOptions(context, given),
    agree,
  });
  if (given.address !== undefined) await sayNewEndpoints(context, plan);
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
    throw usage(
      `${source} lacks writes that only the lost members had: confirm that with --force-new-cluster`,
      `quorate member replace ${String(given.name)} --yes --force-new-cluster; or quorate snapshot restore, if a backup has newer data`,
    );
  if (!(await confirmChange(`Create ${source}? Writes that only the lost members had are lost.`)))
    throw new WizardError('cancelled', 'cancelled: nothing was changed');
}
