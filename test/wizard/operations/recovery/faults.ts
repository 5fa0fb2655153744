// What happens to a cluster between two commands.

import type { Random } from '../../members/rollout/random.ts';
import { type Machine, termOf } from './fake-network.ts';
import type { FakeSite } from './fake-site.ts';

type Fault = (machine: Machine, site: FakeSite, random: Random) => void;

const crash: Fault = (machine, _site, random) => {
  if (machine.isRunning && machine.disk !== undefined) machine.disk.lags = random.chance(0.3);
  machine.isRunning = false;
};

const powerOff: Fault = (machine, site, random) => {
  crash(machine, site, random);
  machine.isOn = false;
};

export function reconnect(machine: Machine, site: FakeSite): void {
  Object.assign(machine, { isOn: true, isHidden: false, partition: 0, isDiskFull: false });
  site.start(machine);
}

const loseDisk: Fault = (machine) => Object.assign(machine, { isRunning: false, disk: undefined });

const damage: Fault = (machine, _site, random) => {
  machine.isRunning = false;
  if (machine.disk !== undefined) machine.disk.fault = random.pick(['exits', 'unreadable'] as const);
};

/** Its log gets longer than that of the next leader, but has an older term. */
const crashWithUncommittedEntries: Fault = (_machine, { quorum }) => {
  if (quorum === undefined) return;
  const { leader } = quorum;
  leader.disk.log = [...leader.disk.log, ...Array.from({ length: 6 }, () => ({ term: termOf(leader.disk) }))];
  leader.isRunning = false;
};

/** The operator writes the new address into the plan. */
const move: Fault = (machine, site) => {
  const [name] = [...site.plan].find(([, address]) => address === machine.address) ?? [];
  if (name === undefined) return;
  Object.assign(machine, { address: site.newAddress(), isRunning: false });
  site.plan.set(name, machine.address);
};

const faults: readonly Fault[] = [
  crash,
  crash,
  powerOff,
  powerOff,
  reconnect,
  reconnect,
  reconnect,
  loseDisk,
  loseDisk,
  damage,
  crashWithUncommittedEntries,
  move,
  (machine) => Object.assign(machine, { isHidden: true }),
  (machine) => Object.assign(machine, { partition: 1 }),
  (machine) => Object.assign(machine, { isHidden: true, partition: 2 }),
  (machine) => Object.assign(machine, { isDiskFull: true, isRunning: false }),
];

/** One kind of fault hits one machine, some, or all. */
export function injectFault(site: FakeSite, random: Random): void {
  const fault = random.pick(faults);
  const share = random.pick([0, 0, 0.3, 0.5, 0.5, fault === move || fault === reconnect ? 1 : 0.7]);
  const hit = share === 0 ? [random.pick(site.machines)] : site.machines.filter(() => random.chance(share));
  for (const machine of hit) fault(machine, site, random);
  site.settle();
}
