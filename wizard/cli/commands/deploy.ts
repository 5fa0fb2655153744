import { resolve } from 'node:path';
import { makeFolder } from '#pki';
import { outstandingSteps } from '../../apply/apply.js';
import { WizardError } from '../../errors.js';
import { deploy as bring, chosenMembers, programFor } from '../../operations/deploy/deploy.js';
import { importFromOtherCa } from '../../operations/deploy/recover.js';
import { removeFromHosts } from '../../operations/deploy/remove.js';
import type { Member, Plan } from '../../plan/plan.js';
import { type HostTasks, isNothing } from '../../rollout/planner.js';
import { writeInstaller } from '../../runtime/hosts/installer.js';
import { advanceLineage } from '../../runtime/hosts/lineage.js';
import type { Target } from '../../runtime/hosts/survey.js';
import { checkRestoredEngine } from '../../runtime/local/member-data.js';
import { hostDataFolder } from '../../runtime/member-settings.js';
import { counted } from '../../shown.js';
import { asRoot } from '../../store/client.js';
import { verifyWrites } from '../../store/verify-writes.js';
import { usage } from '../../usage.js';
import { adoptedMembers } from '../../workspace/adoption.js';
import { confirm, confirmChange } from '../questions/ask.js';
import { applyPlanFiles, jobOf } from './apply.js';
import { bootstrapAuth } from './bootstrap.js';
import { type Context, type Given, listOf, pathOf } from './command.js';
import { confirmed } from './confirm.js';
import { readPlan } from './plan-file.js';
import { recover } from './recover.js';
import { reconcileUsersOf } from './user/reconcile.js';

/** `quorate deploy` */
export async function deploy(context: Context, given: Given): Promise<void> {
  const { terminal, dir, signal, now } = context;
  const plan = await readPlan(context);
  refuseLocal(plan);
  const members = chosenMembers(plan, listOf(given.members));
  refuseMixtures(given, members.length === plan.members.length);
  if (given.recover === true) return recover(context, given, plan);
  if (given.remove === true) return remove(context, given, plan, members);
  const dryRun = given.dryRun === true;
  if (!dryRun) await applyPlanFiles(context, plan);
  else if ((await outstandingSteps(plan, dir, now())).length > 0)
    throw new WizardError('plan-differs', `files in ${dir} differ from the plan`, { hint: applyWrites });
  if (typeof given.script === 'string') return writeScripts(context, given, plan, members);
  if (given.restore === true) await checkRestoredEngine(plan, dir);
  const replaceCa = given.replaceCa === true;
  if (replaceCa && !dryRun) await importFromOtherCa({ ...jobOf(context), plan, mayAsk: terminal.interactive });
  const targets = await bring({
    replaceCa,
    ...{ plan, dir, members, signal, dryRun },
    ...{ etcd: pathOf(given.etcd), restart: given.restart === true, restore: given.restore === true },
    ...{ mayAsk: terminal.interactive, say: terminal.say, progress: terminal.progress },
    agree: (found) => agree(context, given, found),
  });
  if (given.json === true) terminal.json({ hosts: targets.map(jsonOf) });
  if (dryRun) return;
  terminal.say(`${plan.cluster.name} is healthy: ${members.map(({ name }) => name).join(', ')}`);
  if (await staysWithoutAuth(context, plan)) {
    await reconcileUsersOf(context, plan);
    terminal.say(authStaysOff);
  } else await bootstrapAuth(context, plan, { yes: given.yes, keepAccess: given.keepAccess });
  await verifyWrites(plan, { dir, signal, progress: terminal.progress });
  terminal.say('verified: a key was written, read and deleted');
  if (replaceCa) terminal.say(`the hosts trust only the CA in ${dir}: send every client its new kit from users/`);
}

function refuseMixtures(given: Given, isAll: boolean): void {
  const isGiven = (name: string): boolean => given[name] !== undefined;
  if (isGiven('crl') && !isGiven('recover')) throw usage('--crl needs --recover');
  if (
    isGiven('recover') &&
    (!isAll || ['remove', 'script', 'dryRun', 'restore', 'restart', 'etcd', 'replaceCa'].some(isGiven))
  )
    throw usage('--recover changes no member, and takes no members or other actions', 'quorate deploy --recover');
  if (isGiven('replaceCa') && (!isAll || isGiven('remove')))
    throw usage('--replace-ca deploys to all members at once', 'quorate deploy --replace-ca');
  if (isGiven('replaceCa') && isGiven('script'))
    throw usage('--replace-ca is an option of the scripts themselves', 'on each host: sh install-NAME.sh --replace-ca');
  if (isGiven('remove') && isGiven('dryRun')) throw usage('--remove has no dry run', 'without --yes it asks first');
}

const applyWrites = 'quorate apply writes them';

const authStaysOff =
  'auth is off, as it was: quorate bootstrap enables it; from then on, only clients whose certificates name a user have access';

/** Clients of a cluster that was set up by other means may be no users. */
async function staysWithoutAuth({ dir, signal }: Context, plan: Plan): Promise<boolean> {
  if ((await adoptedMembers(dir)) === undefined) return false;
  return !(await asRoot(plan, dir, (client) => client.auth.status({ signal }))).enabled;
}

/** `--remove` */
async function remove(context: Context, given: Given, plan: Plan, members: readonly Member[]): Promise<void> {
  const { terminal, dir, signal } = context;
  const names = members.map(({ name }) => name).join(', ');
  const hasGone = await removeFromHosts({
    ...{ plan, dir, members, signal, mayAsk: terminal.interactive },
    agree: () => confirmed(context, given, `Stop ${names}, and remove them from their hosts? This can't be undone.`),
    agreeToLoseData: async () =>
      given.yes === true
        ? given.data === true
        : confirmChange(`Delete the data of ${names} as well? This can't be undone.`),
  });
  terminal.say(`removed ${names} from ${counted(members.length, 'host')}`);
  if (hasGone) terminal.say('deleted the data');
  else terminal.say(`the data is still in ${hostDataFolder(plan.cluster.engine)} on each host`);
}

/** `--script` */
async function writeScripts(context: Context, given: Given, plan: Plan, members: readonly Member[]): Promise<void> {
  const { terminal, dir } = context;
  const adopted = await adoptedMembers(dir);
  if (members.some(({ name }) => adopted?.has(name)))
    throw usage('an etcd that was set up by other means can only be taken over by ssh', 'quorate deploy');
  const folder = resolve(String(given.script));
  await makeFolder(folder);
  const program = await programFor({ plan, etcd: pathOf(given.etcd), say: terminal.say });
  const lineage = await advanceLineage(plan, dir);
  for (const member of members) terminal.result(await writeInstaller(plan, member, { dir, folder, program, lineage }));
  terminal.say('copy each to its host, run it there as root, and delete it: it holds private keys');
  if (plan.cluster.engine === 'etcd') terminal.say(`when all run: quorate bootstrap${context.flag}`);
}

function refuseLocal({ cluster }: Plan): void {
  if (cluster.run === 'local')
    throw usage(`the members of ${cluster.name} run on this machine`, 'quorate up starts them');
}

async function agree(context: Context, given: Given, targets: readonly Target[]): Promise<void> {
  const { terminal } = context;
  for (const target of targets) terminal.say(lineOf(target));
  if (given.replaceCa === true) terminal.say('clients with certificates of another CA will be rejected');
  if (given.dryRun === true || given.yes === true || targets.every(({ tasks }) => isNothing(tasks))) return;
  if (!terminal.interactive) throw usage('there is no terminal to ask on, so nothing was changed', 'add --yes');
  if (!(await confirm('Do this?'))) throw new WizardError('cancelled', 'no host was changed');
}

/** `m1 (10.0.0.1): copy the program and 9 files, start the member` */
function lineOf({ member, runner, tasks, isAdopted }: Target): string {
  return `${member.name} (${runner.host.destination}): ${isNothing(tasks) ? 'up to date' : isAdopted ? 'take over the etcd that runs there' : tasksText(tasks)}`;
}

function tasksText({ program, files, data, member }: HostTasks): string {
  const copies = [...(program ? ['the program'] : []), ...(files.length > 0 ? [counted(files.length, 'file')] : [])];
  const parts = [
    ...(copies.length > 0 ? [`copy ${copies.join(' and ')}`] : []),
    ...(data ? ['replace its data by the restored snapshot'] : []),
    ...(member === 'keep' ? [] : [`${member} the member`]),
  ];
  return parts.join(', ');
}

const jsonOf = ({ member, runner, facts, tasks }: Target) => {
  const { architecture, freeBytes, syncMs, aheadMs: clockAheadMs } = facts;
  const { destination: host } = runner.host;
  return { name: member.name, host, tasks, facts: { architecture, freeBytes, syncMs, clockAheadMs } };
};
