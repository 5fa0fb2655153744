// Advice on creating a cluster, and on its systemd units and timers.

import { join } from 'node:path';
import { command, type NextStep } from '../../errors/hints.js';
import type { Plan } from '../../plan/plan.js';
import { commonLayout } from '../../runtime/host-layout.js';
import { manifestFolder, membersFolder } from '../../workspace/layout.js';
import { type Advice, editPlanStep, type Situation, step, withFlag } from './situation.js';

const hostFlags = ['--hosts', '--host', '--servers', '--ssh'];

/** Other tools take `NAME=ADDRESS`. */
const typedHosts = ({ value }: Situation): readonly string[] | undefined =>
  value(...hostFlags)
    ?.split(',')
    .map((host) => host.replace(/^.*=/, ''));

/** The options of `init` among those that were typed. */
function initOptions(situation: Situation): readonly string[] {
  const { cluster, operands, value, has } = situation;
  return [
    ...withFlag('--name', value('--name') ?? (typedHosts(situation) && operands[0])),
    ...withFlag('--engine', value('--engine')),
    ...withFlag('--for', value('--for')),
    ...(has('--dry-run') ? ['--dry-run'] : []),
    ...(cluster.mode === 'none' ? [] : ['--dir', 'NEW_FOLDER']),
  ];
}

const wantsFilesOnly = ({ has }: Situation): boolean => has('--files-only', '--generate-only');

export const createCluster: Advice = (situation) => {
  const { value, has } = situation;
  if (has(...planFlags)) return createFromPlan(situation);
  const hosts = typedHosts(situation);
  const options = initOptions(situation);
  const words = [...(hosts ?? ['HOST…']), ...options];
  const files = step('to only write the files for servers', 'init', ...words, '--files-only');
  if (wantsFilesOnly(situation)) return [files];
  const local =
    hosts === undefined
      ? [step('for a cluster on this machine', 'init', ...withFlag('--members', value('--members')), ...options)]
      : [];
  return [...local, step('to install one on servers over SSH', 'init', ...words), files];
};

/** `init` has options only for the common choices. These others are made in a plan. */
const planWishes: readonly (readonly [flags: readonly string[], change: string])[] = [
  [['--port', '--base-port', '--client-port', '--peer-port'], "set each member's clientPort and peerPort"],
  [['--san', '--sans', '--dns', '--ip'], 'add "addresses: [NAME]" to each member'],
  [['--set', '--setting', '--etcd-arg', '--etcd-flag'], 'add "settings: { FLAG: VALUE }" to cluster'],
  [['--data-dir'], 'add "dataDir: FOLDER" to cluster'],
  [['--key-type', '--key-algorithm'], 'set pki.keyType'],
];

export const planFlags: readonly string[] = planWishes.flatMap(([flags]) => flags);

export const createFromPlan: Advice = (situation) => {
  const { operands, value, has } = situation;
  const hosts = typedHosts(situation) ?? operands;
  const own = ['--name', '--members', '--engine', '--for'].flatMap((flag) => withFlag(flag, value(flag)));
  const mode = [
    ...(wantsFilesOnly(situation) ? ['--files-only'] : []),
    ...(has('--static-pods') ? ['--static-pods'] : []),
  ];
  const changes = planWishes.filter(([flags]) => has(...flags)).map(([, change]) => ({ text: change }));
  return [
    { text: `write a plan: ${command('init', ...hosts, ...own, ...mode, '--yes', '--dry-run')} >plan.yaml` },
    ...changes,
    step('then run', 'init --answers plan.yaml'),
  ];
};

export const createWithCa: Advice = ({ value }) => {
  const certificate = value('--ca', '--ca-cert', '--cacert', '--ca-file') ?? 'CERTIFICATE';
  return [
    step('import the CA', 'cert ca-import', certificate, value('--ca-key') ?? 'KEY'),
    { text: 'then run init without these options' },
  ];
};

export const keepBackups: Advice = (situation) => {
  const keep = situation.value('--keep', '--retain', '--retention') ?? 'N';
  return [editPlanStep(situation, `for the number of backups, set "upkeep: { backups: { keep: ${keep} } }"`)];
};

export const scheduleUpkeep: Advice = (situation) => [
  step('for daily backups and certificate renewal', 'upkeep --install'),
  ...(situation.has('--keep', '--retain', '--retention') ? keepBackups(situation) : []),
];

/** What generators of units have options for. */
const unitWishes: readonly (readonly [flags: string, advice: (situation: Situation, unit: string) => NextStep])[] = [
  ['--diff, --check, --dry-run', () => step('to compare the files with the plan', 'plan --offline')],
  ['--data-dir', (situation) => editPlanStep(situation, "for the data's folder, set cluster.dataDir")],
  ['--hardened, --harden, --sandbox', () => ({ text: 'the units are always sandboxed' })],
  [
    '--set, --memory-max, --limit-nofile, --cpu-quota, --env',
    (_, unit) => ({ text: `limits and other directives belong in a drop-in; on each host: systemctl edit ${unit}` }),
  ],
  [
    '--user, --group, --run-as',
    (_, unit) => ({ text: `members are system services, and their account is always ${unit}` }),
  ],
  [
    '--etcd, --etcd-binary, --binary',
    ({ dir }) => ({ text: `${join(dir, membersFolder, 'README.md')} says where to put the program, or a link to it` }),
  ],
];

function unitSteps(situation: Situation, plan: Plan): readonly NextStep[] {
  const { dir, value, has } = situation;
  const { service } = commonLayout(plan);
  const wished = unitWishes.filter(([flags]) => has(...flags.split(', ')));
  if (wished.length > 0) return wished.map(([, advice]) => advice(situation, service));
  const units = join(dir, membersFolder, value('--member', '--name') ?? 'NAME', 'etc/systemd/system');
  return [
    { text: `the units are in ${units}; the other folders of a member have its private keys` },
    step('to update them after an edit of the plan', 'apply'),
  ];
}

export const generateFiles: Advice = (situation) => {
  const { cluster, dir, operands, has } = situation;
  if (has('--schedule') || operands.some((word) => ['timer', 'renew'].includes(word))) return scheduleUpkeep(situation);
  const text = 'to write systemd units and certificates without contacting a host (--static-pods for manifests)';
  if (cluster.mode === 'none') return [step(text, 'init HOST… --files-only')];
  if (cluster.mode === 'local' && has('--user'))
    return [
      step('there are no user units; after a reboot, this prints a crontab line that starts the members', 'status'),
    ];
  if (cluster.mode === 'local' || cluster.mode === 'external')
    return [step(text, 'init HOST… --files-only --dir NEW_FOLDER')];
  if (cluster.plan.cluster.run === 'systemd') return unitSteps(situation, cluster.plan);
  const folder = join(dir, cluster.mode === 'statefulset' ? manifestFolder : membersFolder);
  return [step(`the members' files are in ${folder}; to update them after an edit of the plan`, 'apply')];
};
