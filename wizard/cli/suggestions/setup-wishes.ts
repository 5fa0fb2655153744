// What other tools for creating clusters and units have options for, and how it is done here.

import type { NextStep } from '../../errors/hints.js';
import type { Situation } from './situation.js';

interface Answer {
  readonly planChange?: string;
  /** For what no plan changes. @param unit the name of the members' service */
  readonly unitNote?: (unit: string) => string;
}

interface Wish extends Answer {
  readonly flags: readonly string[];
  /** A switch has no value, so the word after it is a host. */
  readonly isSwitch: boolean;
}

const optionWish = (flags: string, answer: Answer = {}): Wish => ({
  flags: flags.split(' '),
  isSwitch: false,
  ...answer,
});

const switchWish = (flags: string, answer?: Answer): Wish => ({ ...optionWish(flags, answer), isSwitch: true });

const useDirectives = (unit: string): string =>
  `limits and other directives belong in cluster.systemd in the plan; or on one host: systemctl edit ${unit}`;

const listenMetrics = 'add "settings: { listen-metrics-urls: http://HOST:PORT }" to each member';

/** Every option that `init` lacks and that has advice. Those without an answer here change the suggested commands. */
export const wishes = {
  hosts: optionWish('--hosts --host --servers --ssh'),
  local: switchWish('--local'),
  filesOnly: switchWish('--generate-only --no-start --no-ssh --no-deploy --offline --systemd'),
  ca: optionWish('--ca --ca-cert --cacert --ca-file'),
  caKey: optionWish('--ca-key'),
  snapshot: optionWish('--from-snapshot --snapshot --restore'),

  ports: optionWish('--port --base-port --client-port --peer-port', {
    planChange: "set each member's clientPort and peerPort",
  }),
  addresses: optionWish('--san --sans --dns --ip', { planChange: 'add "addresses: [NAME]" to each member' }),
  settings: optionWish('--set --setting --etcd-arg --etcd-flag', {
    planChange: 'add "settings: { FLAG: VALUE }" to cluster',
  }),
  metrics: switchWish('--metrics', { planChange: listenMetrics }),
  metricsPort: optionWish('--metrics-port', { planChange: listenMetrics }),
  dataDir: optionWish('--data-dir', { planChange: 'add "dataDir: FOLDER" to cluster' }),
  keyType: optionWish('--key-type --key-algorithm', { planChange: 'set pki.keyType' }),
  certDays: optionWish('--days --cert-days --validity --cert-validity', {
    planChange: 'set pki.certDays, and remove each longLived',
  }),
  caDays: optionWish('--ca-days --ca-validity', { planChange: 'set pki.caDays' }),

  sandbox: switchWish('--hardened --harden --sandbox', { unitNote: () => 'the units are always sandboxed' }),
  directives: optionWish('--memory-max --limit-nofile --cpu-quota --env --restart --restart-sec', {
    unitNote: useDirectives,
  }),
  account: optionWish('--user --group --run-as', {
    unitNote: (unit) => `members are system services, and their account is always ${unit}`,
  }),
  userUnits: switchWish('--user-unit --user-units', { unitNote: () => 'there are no user units' }),
  binary: optionWish('--etcd-binary --binary', {
    unitNote: (unit) => `the units run ${unit} from /usr/local/bin or /usr/bin; a link there will do`,
  }),
} as const;

const allWishes: readonly Wish[] = Object.values(wishes);

export const wishFlags: readonly string[] = allWishes.flatMap(({ flags }) => flags);
export const wishSwitches: readonly string[] = allWishes.flatMap(({ flags, isSwitch }) => (isSwitch ? flags : []));

/** Generators of units use --set for directives, such as MemoryMax. A member's settings are in one case throughout. */
function wishOf(flag: string, value: string): Wish | undefined {
  if (flag === '--set' && /^[A-Z]+[a-z]/.test(value)) return wishes.directives;
  return allWishes.find(({ flags }) => flags.includes(flag));
}

function typedWishes({ flags, values }: Situation): readonly Wish[] {
  const typed = flags.flatMap((flag) => {
    const given = values(flag);
    return (given.length > 0 ? given : ['']).map((value) => wishOf(flag, value));
  });
  return allWishes.filter((wish) => typed.includes(wish));
}

export const planChanges = (situation: Situation): readonly string[] => [
  ...new Set(typedWishes(situation).flatMap(({ planChange }) => planChange ?? [])),
];

export const unitNotes = (situation: Situation, unit: string): readonly NextStep[] =>
  typedWishes(situation).flatMap(({ unitNote }) => (unitNote === undefined ? [] : { text: unitNote(unit) }));
