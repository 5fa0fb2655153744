// What to do instead of a command or option that Quorate does not have. Add a row only if the user's next guess could
// do damage, or if --help can't give the answer. The suggested command has to do what was asked, with the arguments that
// were typed. Suggest a destructive command only if the typed one was destructive.

import { join } from 'node:path';
import { membersFolder } from '../../../dir/layout.ts';
import { command } from '../../../util/errors/hints.ts';
import { manualPath } from '../../../version.ts';
import { passwordVariable } from '../given-secrets.ts';
import { listCommands } from './guesses.ts';
import { addMember, destroy, movePorts, reboot, resize, start, stop, upgrade } from './member-advice.ts';
import { type Advice, editPlanStep, step, withFlag } from './situation.ts';
import {
  endAccess,
  extendAccess,
  grantPrefix,
  replaceKey,
  resetKit,
  resetOwner,
  rotateKey,
  rotateKit,
} from './user-advice.ts';

const run =
  (text: string, words: string): Advice =>
  () => [step(text, words)];

/** Creates advice whose command ends with the argument that was typed. Without exactly one, it ends with `otherwise`. */
const withOperand =
  (text: string, words: string, ...otherwise: readonly string[]): Advice =>
  ({ operands }) => [step(text, words, ...(operands.length === 1 ? operands : otherwise))];

const edit =
  (change: string): Advice =>
  (situation) => [editPlanStep(situation, change)];

const say =
  (text: string): Advice =>
  () => [{ text }];

/** Creates advice whose command ends with the value that the user gave to `flag`. */
const withValue =
  (text: string, words: string, flag: string): Advice =>
  ({ value }) => [step(text, words, value(flag) ?? 'NAME')];

const replaceCa: Advice = ({ value }) => [
  step(
    "to replace the CA and all certificates, which can't be undone",
    'cert rotate-ca --cert',
    value('--ca-cert') ?? 'FILE',
    ...withFlag('--key', value('--ca-key')),
  ),
];

const useFilesOnly: Advice = ({ cluster: { plan } }) =>
  plan?.cluster.filesOnly === true
    ? [{ text: 'omit it: the plan already has cluster.filesOnly' }]
    : [step('to stop using SSH for these hosts', 'apply --set cluster.filesOnly=true')];

const moveData: Advice = () => [
  step('a cluster keeps its name, engine and run mode. To move its data to a new one, begin with', 'snapshot save'),
  { text: `the steps are in ${manualPath('how-to/restore')}` },
];

/** Creates advice for a signing request, whose file is the value of one of `flags`, or else the first argument. */
const approveRequest =
  (...flags: readonly string[]): Advice =>
  ({ operands, value }) => {
    const file = (flags.length === 0 ? operands[0] : value(...flags)) ?? 'FILE';
    return [step("to sign a user's request", 'user approve', file, '--role', value('--role') ?? 'ROLE')];
  };

const findUnits: Advice = ({ cluster: { mode }, dir }) => {
  if (mode === 'none') return [step('to write certificates and systemd units for hosts', 'init HOST --files-only')];
  if (mode === 'systemd' || mode === 'deployed') return [{ text: `the units are in ${join(dir, membersFolder)}` }];
  return [{ text: `this cluster does not run on systemd; ${manualPath('guide/files')} creates a new one that does` }];
};

const writeInstallers: Advice = ({ cluster: { mode } }) =>
  ['systemd', 'static-pod', 'deployed'].includes(mode)
    ? [step('to write an installer for each host', 'deploy --script FOLDER')]
    : [
        step(
          'installers are for a cluster on servers; to create one, with another --dir',
          'init HOST --files-only --installers',
        ),
      ];

/** Takes `NAME=VALUE` or `NAME VALUE`. */
const setField: Advice = ({ operands }) => {
  const [name = 'NAME', value = 'VALUE'] = operands;
  return [step('to change a setting', 'apply --set', name.includes('=') ? name : `${name}=${value}`)];
};

const stopPortal: Advice = ({ cluster: { mode } }) => [
  { text: `${command('down')} stops a portal in the background${mode === 'local' ? ', and the members' : ''}` },
];

const saveBackup = withOperand('to save a backup', 'snapshot save');

/** A word such as `delete` after `backup` is a subcommand, and no file. */
const backUp: Advice = (situation) =>
  situation.operands.every((word) => /[./]/.test(word)) ? saveBackup(situation) : [listCommands('snapshot')];

/** `get users` lists the users in kubectl, and reads a key in etcdctl. */
const listOrGet =
  (group: string): Advice =>
  () => [step(`for the ${group}s`, `${group} list`), step(`for the key "${group}s"`, `kv get ${group}s`)];

/**
 * Each row pairs what was typed with its advice. What was typed is one of:
 * - the first words of an unknown command; the longest match wins
 * - an unknown option, after its command or group
 * - a command and `…`, for too many or too few arguments
 */
const rows: readonly (readonly [typed: string, advice: Advice])[] = [
  // The answer depends on who runs the members.
  ['start, member start', start],
  ['stop, shutdown, member stop', stop],
  [
    'destroy, delete cluster, teardown, uninstall, undeploy, purge, apply --destroy, down --volumes, down --purge, member destroy',
    destroy,
  ],
  ['upgrade, member upgrade', upgrade],
  ['stop portal', stopPortal],
  ['start portal', run('to run it in the background', 'portal --detach')],
  ['member add --peer-urls', addMember],

  // Without the option, the command would do more than was meant, or something else.
  ['apply --dry-run, apply --check', run('to see what apply would do', 'plan')],
  ['apply …, apply -f, apply --file, apply --answers, config, set', edit('make the change')],
  ['init --from-snapshot, init --restore', run('once the new cluster runs', 'snapshot restore FILE')],
  ['user --ttl, user --expires-in, user add --days, user approve --days', say("--until 30d ends the user's access")],
  ['invite --ttl, invite --expires, invite --expires-in', say('--for 2h limits the link, and --until 30d the access')],
  ['cert renew --san', withValue("to add a name to the members' certificates", 'apply --san', '--san')],

  // Options of `init` that don't correspond to a single plan field once the cluster runs.
  ['apply --port, apply --client-port', movePorts],
  ['apply --members, apply --nodes', resize],
  ['apply --for', withValue("to add the application's user and kit", 'user add NAME --for', '--for')],
  ['apply --ca-cert, apply --ca-key', replaceCa],
  ['apply --files-only', useFilesOnly],
  ['apply --service-user', edit('set cluster.systemd.Service.User, before the first installation')],
  ['apply --installers, apply --arch', writeInstallers],
  ['apply --name, apply --engine, apply --static-pods, apply --statefulset', moveData],

  // The user might guess a similar command that can't be undone.
  ['member update, member edit, member move', edit("change the member's host, ports or addresses")],
  ['revoke, user disable, user lock, user block, user suspend', endAccess],
  [
    'ca rotate, rotate ca, rotate-ca',
    run("to replace the CA and all certificates, which can't be undone", 'cert rotate-ca'),
  ],
  [
    'undelete, kv undelete',
    run('to put only deleted keys back from a backup', 'snapshot restore FILE --prefix PREFIX'),
  ],
  ['alarm disarm, repair', run('to see the cause, and the steps that would repair it', 'recover --dry-run')],

  // After a loss, the old key must stop working, which a renewal does not achieve.
  ['user rotate, user rekey, user reissue, user regenerate, user renew --new-key, user renew --rekey', rotateKit],
  ['rotate, rekey, reissue, cert rotate, cert rekey, cert reissue, cert regenerate, cert replace', rotateKey],
  ['user lost, user replace, user recover, user renew --lost, user renew --revoke, user renew --revoke-old', resetKit],
  ['lost, device lost, device reset, device replace', resetOwner],
  ['kit reset, kit revoke, kit rotate, kit replace, reset kit, revoke kit, rotate kit, replace kit', resetKit],
  ['user revoke --reissue, user revoke --cert, user revoke --kit, user revoke --lost', resetKit],
  ['cert reset, cert renew --lost, cert renew --revoke, cert renew --revoke-old', replaceKey],
  [
    'cert revoke --reissue, cert revoke --lost, cert revoke --renew, cert revoke --replace, cert revoke --new-key',
    replaceKey,
  ],
  ['user revoke --all', endAccess],

  // A signing request is approved as a user.
  ['cert sign, sign, user sign, cert approve, approve', approveRequest()],
  ['user add --request, cert issue --csr', approveRequest('--csr', '--request')],

  // These are options of another command.
  ['user extend', extendAccess],
  ['user add --admin, user add --root', withOperand('for an administrator', 'user add --role=root', 'NAME')],
  ['access explain …', withOperand('for everyone who can access a key', 'access history --at now --key', 'KEY')],
  ['user import', withOperand('to add the users of a spreadsheet', 'user add --from', 'FILE')],
  ['config set', setField],
  ['cert add-san', withOperand("to add a name to the members' certificates", 'apply --san', 'NAME')],
  ['generate, systemd', findUnits],
  ['role add --prefix, role add --permission', grantPrefix('role add')],

  ['init --hosts, init --servers', run('the hosts are arguments', 'init HOST…')],
  ['check, diagnose', run('to find problems', 'doctor')],
  ['backup', backUp],
  ['backup save, backup create', saveBackup],
  ['backups, backup list, backup ls', run('to list the backups', 'snapshot list')],
  ['backup status, backup verify', withOperand('to verify a backup', 'snapshot status', 'FILE')],
  ['backup restore', withOperand('to restore a backup', 'snapshot restore', 'FILE')],
  ['reboot, member reboot', reboot],
  ['kubernetes, k8s', run('to add a user for the API server, and configure kubeadm', 'kubeadm')],

  // etcdctl does these differently.
  ['auth enable', run("to enable auth with the plan's users and roles", 'bootstrap')],
  ['auth status', run('to check the cluster, with an error if auth is disabled', 'doctor')],
  ['auth disable', run('Quorate keeps auth enabled; for why a request is denied', 'access explain USER KEY')],
  ['role grant-permission, role grant --prefix, role grant …', grantPrefix('role grant')],
  ['get users', listOrGet('user')],
  ['get roles', listOrGet('role')],
  ['get members', listOrGet('member')],
  // With two arguments, as in `del key mykey`, `kv del` would delete a range.
  ['del', withOperand('to delete a key', 'kv del', 'KEY')],
  ['kv list, get keys', withOperand('to list keys', 'kv get --as root --keys-only --prefix', '')],
  ['txn, lease, lock, elect, move-leader, kv --lease, kv --ttl', say("use etcdctl, after loading a kit's NAME.env")],
  ['kv --password', say(`the password of --user is read from ${passwordVariable}`)],
];

export const adviceTable: ReadonlyMap<string, Advice> = new Map(
  rows.flatMap(([typed, advice]) => typed.split(', ').map((each) => [each, advice] as const)),
);
