// What other tools for creating clusters and units have options for, and how it is done here.

import type { NextStep } from '../../errors/hints.js';
import type { Situation } from './situation.js';

type Wishes<Answer> = readonly (readonly [flags: string, answer: Answer])[];

/** Changes of the plan. */
const planWishes: Wishes<string> = [
  ['--port, --base-port, --client-port, --peer-port', "set each member's clientPort and peerPort"],
  ['--san, --sans, --dns, --ip', 'add "addresses: [NAME]" to each member'],
  ['--set, --setting, --etcd-arg, --etcd-flag', 'add "settings: { FLAG: VALUE }" to cluster'],
  ['--metrics, --metrics-port', 'add "settings: { listen-metrics-urls: http://HOST:PORT }" to each member'],
  ['--data-dir', 'add "dataDir: FOLDER" to cluster'],
  ['--key-type, --key-algorithm', 'set pki.keyType'],
  ['--days, --cert-days, --validity, --cert-validity', 'set pki.certDays, and remove each longLived'],
  ['--ca-days, --ca-validity', 'set pki.caDays'],
];

export const useDropIn = (unit: string): string =>
  `limits and other directives belong in a drop-in; on each host: systemctl edit ${unit}`;

/** What no plan changes. @param unit the name of the members' service */
const unitWishes: Wishes<(unit: string) => string> = [
  ['--hardened, --harden, --sandbox', () => 'the units are always sandboxed'],
  ['--memory-max, --limit-nofile, --cpu-quota, --env, --restart, --restart-sec', useDropIn],
  ['--user, --group, --run-as', (unit) => `members are system services, and their account is always ${unit}`],
  ['--user-unit, --user-units', () => 'there are no user units'],
  ['--etcd-binary, --binary', (unit) => `the units run ${unit} from /usr/local/bin or /usr/bin; a link there will do`],
];

export const caFlags: readonly string[] = ['--ca', '--ca-cert', '--cacert', '--ca-file'];
export const snapshotFlags: readonly string[] = ['--from-snapshot', '--snapshot', '--restore'];

export const wishFlags: readonly string[] = [
  ...[...planWishes, ...unitWishes].flatMap(([flags]) => flags.split(', ')),
  ...caFlags,
  '--ca-key',
  ...snapshotFlags,
];

const typed = <Answer>(wishes: Wishes<Answer>, { has }: Situation): readonly Answer[] =>
  wishes.filter(([flags]) => has(...flags.split(', '))).map(([, answer]) => answer);

export const planChanges = (situation: Situation): readonly string[] => typed(planWishes, situation);

export const unitNotes = (situation: Situation, unit: string): readonly NextStep[] =>
  typed(unitWishes, situation).map((answer) => ({ text: answer(unit) }));
