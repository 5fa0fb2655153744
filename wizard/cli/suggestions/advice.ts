// What to do instead of a command or option that Quorate does not have, or that would mean something else here.
// Advice is destructive only if what was typed is, and never does the opposite.

import { basename, dirname, join, resolve } from 'node:path';
import { planFile } from '../../workspace/layout.js';
import { passwordVariable } from '../given-secrets.js';
import {
  changeEndDate,
  changePermission,
  explainAccess,
  exportKit,
  grantRole,
  grantThroughRole,
  revokeAccess,
  revokeRole,
  useEtcdctl,
  useKit,
  whoAmI,
} from './access-advice.js';
import {
  addAddress,
  issueCertificate,
  renewCertificates,
  replaceKey,
  rotateCertificates,
  signRequest,
} from './certificate-advice.js';
import { addMember, destroy, followLogs, restart, scale, start, stop, upgrade } from './member-advice.js';
import { createCluster, createWithInit, generateFiles, keepBackups, scheduleUpkeep } from './setup-advice.js';
import { wishFlags } from './setup-wishes.js';
import { type Advice, editPlanStep, step } from './situation.js';

/** Advice that is always the same. */
const run =
  (text: string, words: string): Advice =>
  () => [step(text, words)];

/** Advice that passes on the first argument. */
const runOn =
  (text: string, words: string, placeholder: string): Advice =>
  ({ operands }) => [step(text, words, operands[0] ?? placeholder)];

const edit =
  (change: string): Advice =>
  (situation) => [editPlanStep(situation, change)];

const say =
  (text: string): Advice =>
  () => [{ text }];

const all =
  (...parts: readonly Advice[]): Advice =>
  (situation) =>
    parts.flatMap((part) => part(situation));

const usePlanFile =
  (name: 'plan' | 'apply'): Advice =>
  ({ cluster, dir, operands, value, apply }) => {
    const file = value('-f', '--file', '--filename', '--config') ?? operands[0] ?? 'FILE';
    const words = name === 'apply' ? apply : name;
    const own = join(dir, planFile);
    if (cluster.mode === 'none' && basename(file) === planFile)
      return [step("name the plan's folder instead", words, '--dir', dirname(file))];
    if (cluster.mode === 'none')
      return [step('for a new cluster', name === 'apply' ? 'init --answers' : 'init --dry-run --answers', file)];
    return [
      step(`the plan is always ${own}${resolve(file) === resolve(own) ? '' : '; make your changes there'}`, words),
    ];
  };

const limitAccess: Advice = ({ value }) => {
  const typed = value('--ttl', '--for') ?? `${value('--days') ?? 30}d`;
  return [{ text: `--until ${typed} ends the user's access; their certificate lasts for the plan's pki.certDays` }];
};

const renewFor: Advice = ({ operands, value }) => {
  const days = /^(\d+)d?$/.exec(value('--ttl', '--validity') ?? '')?.[1] ?? 'N';
  return [step("for the certificate's validity", 'user renew', operands[0] ?? 'NAME', '--days', days)];
};

const limitInvitation: Advice = ({ value }) => {
  const typed = value('--ttl', '--expires', '--expires-in');
  return [{ text: `--for ${typed ?? '2h'} limits the link, and --until ${typed ?? '30d'} the access` }];
};

const showStatus = run('for the members, the leader, alarms, and whether auth is enabled', 'status');
const listKeys: Advice = ({ operands }) => [
  step('to list keys', 'kv get --as root --keys-only --prefix', operands[0] ?? ''),
];

/**
 * Each row has what was typed, after the translation of synonyms, and its advice. What was typed is one of:
 * - the first words of an unknown command; the longest match wins
 * - an unknown option, after its command or group unless it is for all
 * - a command and `…`, for too many or too few arguments
 */
const rows: readonly (readonly [typed: string, advice: Advice])[] = [
  // The cluster and its members
  ['create, new, setup, install, provision', createCluster],
  [wishFlags.map((flag) => `init ${flag}`).join(', '), createWithInit],
  ['generate, gen, render, template, systemd, unit, units, manifest, manifests, config generate', generateFiles],
  ['export systemd, export units', generateFiles],
  [
    'up --members, up --nodes, up --replicas',
    run('the size is chosen when the cluster is created', 'init --members N'),
  ],
  ['import', run('to manage an existing cluster', 'adopt --endpoints URL --cacert FILE --cert FILE --key FILE')],
  ['member start, up …', start],
  ['stop, shutdown, member stop, down …', stop],
  ['restart, reboot, member restart, rollout restart', restart],
  ['destroy, teardown, uninstall, undeploy, purge, apply --destroy, down --volumes, down --purge', destroy],
  ['upgrade, member upgrade', upgrade],
  ['scale, resize, member scale', scale],
  ['member add …, member add --peer-urls, member add --host, member add --address, member add --name', addMember],
  ['member promote, member add --learner', run('a new member joins as a learner and is promoted', 'member list')],
  ['member update, member edit, member set, member move', edit("change the member's host, ports or addresses")],
  ['logs -f, logs --follow', followLogs],
  ['events, audit, history', all(run('for changes of access', 'access history'), run("for members' logs", 'logs'))],
  [
    'show, describe, inspect, state, top, size, leader, alarm, endpoint, rollout, wait, auth status, status …',
    showStatus,
  ],
  ['member show, member status, member health, member leader, status --watch', showStatus],
  ['alarm disarm, repair, fix', run('to see the cause, and the steps that would repair it', 'recover --dry-run')],
  ['check, verify, test, debug', run('to find problems in the files and in the running cluster', 'doctor')],
  [
    'metrics, prometheus, export prometheus, generate prometheus, grafana, dashboard',
    run('to write the files for Prometheus and Grafana', 'monitoring FOLDER'),
  ],
  ['defrag …', run('members are defragmented together, one at a time', 'defrag')],
  ['portal start, portal up, ui', run('to run the portal in the background', 'portal --detach')],

  // The plan
  [
    'config, configure, edit, patch, update, reload, apply --set',
    edit("change cluster.settings (etcd's flags) or any other field"),
  ],
  ['set', all(run('to write a key', 'kv put KEY VALUE'), edit("for one of etcd's flags, change cluster.settings"))],
  ['config show, config list', ({ dir }) => [{ text: `the configuration is the file ${join(dir, planFile)}` }]],
  ['validate, lint, config validate, config check', run('to check the plan without the cluster', 'plan --offline')],
  ['preview, refresh, drift, apply --dry-run, apply --check, plan --out', run('to see what apply would do', 'plan')],
  ['apply …, apply -f, apply --file, apply --filename, apply --config', usePlanFile('apply')],
  ['plan …, plan -f, plan --file, plan --filename, plan --config', usePlanFile('plan')],
  ['init -f, init --file, init --config', run('to create a cluster from a plan file', 'init --answers FILE')],
  [
    'context, workspace, use, config use-context, --context, --chdir',
    say('each cluster has a folder: select it with --dir or QUORATE_DIR'),
  ],
  ['init --json, up --json', run('omit it, and afterwards run', 'status --json')],

  // Keys
  ['kv list', listKeys],
  ['ls, list', all(listKeys, run('for users; role, member and cert have a list too', 'user list'))],
  [
    'delete, rm, remove',
    all(run('to delete a key', 'kv del KEY'), say('for a user, role or member, put that word before the name')),
  ],
  ['txn, lease, lock, elect, move-leader, make-mirror, downgrade, endpoint hashkv, check perf, etcdctl', useEtcdctl],
  ['member move-leader, leader transfer, leader move, transfer-leader', useEtcdctl],
  ['kv --lease, kv --ttl, kv --prev-kv, kv --sort-by, kv --order, kv --consistency', useEtcdctl],
  ['kv get --count-only', say('with --json, the field "count" has the number of keys')],
  ['kv --recursive, kv -r', say('--prefix selects all keys that begin with the given one')],

  // Access
  ['env, output, login, connect, shell, kubeconfig, credentials, kit', useKit],
  ['whoami', whoAmI],
  ['user import', run('to invite the users of a spreadsheet', 'invite --from FILE.csv')],
  ['user permissions, user roles, user access', runOn("for a user's roles and what they allow", 'user show', 'NAME')],
  ['user env, user credentials, user config, user kubeconfig', useKit],
  ['user export, user bundle, user pack', exportKit],
  ['auth, can-i, access check, access test, user check, user can', explainAccess],
  ['auth enable', run("to enable auth with the plan's users and roles", 'bootstrap')],
  ['auth disable', all(say('Quorate keeps auth enabled, and has no command that disables it'), explainAccess)],
  [
    'permissions, rbac, acl, who-can, auth who-can, access who-can, access who, access list, access show, access review',
    run('for who can read and write which keys', 'access matrix'),
  ],
  ['role show', run('for the permissions and users of every role', 'role list')],
  ['role add …, role add --prefix, role add --access, role add --permission', changePermission('add')],
  ['role grant-permission, role grant …, role grant --prefix, role update, role edit', changePermission('grant')],
  ['role revoke-permission, role revoke …, role revoke --prefix', changePermission('revoke')],
  ['grant, access grant, user grant …, user grant --role, user update, user edit', grantRole],
  ['user grant --prefix', grantThroughRole],
  ['extend, user extend, user expire, user renew --expires, user renew --until', changeEndDate],
  ['user renew --ttl, user renew --validity', all(renewFor, changeEndDate)],
  ['role assign, role bind, create rolebinding', run('to grant a role', 'user grant USER ROLE')],
  ['access revoke, user revoke --role, user revoke --prefix, user disable, user lock', revokeRole],
  ['revoke, user revoke …', revokeAccess],
  ['user add --prefix, user add --access', grantThroughRole],
  [
    'user rename',
    ({ operands }) => [
      step(
        'a name is permanent: add the new one, and later remove the old one',
        'user add',
        operands[1] ?? 'NAME',
        '--role',
        'ROLE',
      ),
    ],
  ],
  ['kv --password', say(`the password of --user is read from ${passwordVariable}`)],
  ['user add --ttl, user add --days, user add --not-after, user grant --ttl, user grant --for', limitAccess],
  ['user approve --days, user approve --not-after', limitAccess],
  [
    'user add --out, user add --output, user add -o',
    say('the client kit is written to DIR/users; --pack FILE also writes it as one encrypted file'),
  ],
  ['invite --ttl, invite --expires, invite --expires-in', limitInvitation],
  ['invite …', say('invite takes one user name, with --role ROLE to invite, or --withdraw to cancel the invitation')],
  ['token, ca token, onboard', run('for a link with which a user gets a certificate', 'invite NAME --role ROLE')],

  // Certificates and backups
  ['cert issue --cn, cert issue --name, cert issue --user, cert issue --client, cert issue --server', issueCertificate],
  ['issue, cert add, cert generate, ca certificate', issueCertificate],
  ['sign, approve, cert sign, cert approve, ca sign, user sign', signRequest],
  [
    'access request, role request',
    () => [
      step('to request a role', 'user request KIT-FOLDER --role ROLE --reason TEXT'),
      step('to list the waiting requests', 'access requests'),
    ],
  ],
  ['csr, cert request, cert csr', run('to create a key and a certificate signing request', 'user request NAME')],
  ['rotate, cert rotate', rotateCertificates],
  ['renew, ca renew, cert renew --force', renewCertificates],
  ['cert rekey, ca rekey, user rotate, cert renew --revoke, cert renew --revoke-old', replaceKey],
  ['cert renew --san, cert renew --add-san, cert renew --dns, cert renew --ip, cert add-san, cert update', addAddress],
  ['cert --not-after, cert --ttl, cert --validity', say('cert issue and cert renew take the validity as --days N')],
  [
    'cert check, cert expiring, cert needs-renewal, cert list --expiring',
    all(
      run('for those that expire soon', 'cert list --expires-within 30'),
      run('to check chains and keys', 'cert verify'),
    ),
  ],
  ['cert fingerprint, cert status, cert expiry', runOn('for its names, dates and fingerprint', 'cert show', 'NAME')],
  ['cert remove', runOn('a certificate stays valid until it expires or is revoked', 'cert revoke', 'NAME')],
  [
    'cert p12, cert export --p12, cert export --pkcs12, cert bundle, cert format',
    run('for another format', 'cert export NAME --format pkcs12'),
  ],
  [
    'export',
    all(
      run('for users and roles', 'access export'),
      run('for the data', 'snapshot save'),
      run('for a certificate', 'cert export NAME --format pem'),
    ),
  ],
  ['ca, cert ca, cert root', run('to print the CA certificate', 'cert show ca --pem')],
  [
    'ca init, ca add',
    run('the CA is created with the cluster, or with the first certificate', 'cert issue server HOST'),
  ],
  ['ca health, ca list, ca status', run('for the CA and what it has issued', 'cert list')],
  ['ca import', run('to use an existing CA', 'cert ca-import CERTIFICATE KEY')],
  ['ca rotate, rotate-ca', run("to replace the CA and all certificates, which can't be undone", 'cert rotate-ca')],
  ['schedule, snapshot schedule, snapshot enable, snapshot save --schedule, cert renew --daemon', scheduleUpkeep],
  ['timer, timers, snapshot timer, snapshot systemd', scheduleUpkeep],
  ['--keep, --retain, --retention, snapshot prune', keepBackups],
  ['undelete, kv undelete', run('to put deleted keys back from a backup', 'snapshot restore FILE --prefix PREFIX')],
];

export const adviceTable: ReadonlyMap<string, Advice> = new Map(
  rows.flatMap(([typed, advice]) => typed.split(', ').map((each) => [each, advice] as const)),
);
