// Compares the verifications of a command with what real clients can do after it.
import { Violation } from '../violation.ts';
import { type Client, normalSerial } from './clients.ts';
import type { Report, Verification } from './commands.ts';
import { describeObservation, type Observation } from './observation.ts';
import type { World } from './world.ts';

/** What a step has done, and so what its command has to have tried. */
export interface Effect {
  readonly report: Report;
  /** A claim that has to be confirmed, if need be at each member that responds. */
  readonly confirms?: string | undefined;
  /** The clients whose access it was to end. */
  readonly ends?: readonly Client[];
}

const describe = ({ outcome, claim, subject, member }: Verification): string =>
  `${claim} of ${subject} as ${outcome}${member === undefined ? '' : ` at ${member}`}`;

const isAt = ({ member }: Verification, name: string): boolean => (member ?? name) === name;

/** The observations of the certificate that a claim names, or else of the given clients. */
function observedFor(
  verification: Verification,
  all: readonly Observation[],
  clients: readonly Client[],
): Observation[] {
  const { serial } = verification;
  const isMeant = (client: Client): boolean =>
    serial === undefined ? clients.includes(client) : client.serial === normalSerial(serial);
  return all.filter(({ client, member }) => isMeant(client) && isAt(verification, member.name));
}

/**
 * @returns undefined if the test has no client that shows it. Claims about kits, roles, passwords and root are true
 * once the invariants hold.
 */
function isTrue(
  world: World,
  verification: Verification,
  { ends = [] }: Effect,
  all: readonly Observation[],
): boolean | undefined {
  const every = (clients: readonly Client[], holds: (each: Observation) => boolean): boolean | undefined => {
    const observed = observedFor(verification, all, clients);
    return observed.length === 0 ? undefined : observed.every(holds);
  };
  switch (verification.claim) {
    case 'certificate-rejected':
      return every(ends, ({ connects }) => !connects);
    case 'certificate-ignored':
    case 'certificate-unusable':
      return every(ends, ({ revocationFails }) => !revocationFails);
    case 'client-keeps-access': {
      const existing = world.clientsOf(verification.subject).filter(({ origin }) => origin === 'existing');
      // The claim is about gRPC. `checkLockout` covers the others.
      if (existing.some(({ protocol }) => protocol === 'http')) return undefined;
      return every(existing, ({ prefixes }) => prefixes.length > 0);
    }
    case 'roles-apply':
      return world.store.authIsOn;
    case 'user-removed':
      return world.store.authIsOn ? true : undefined;
    default:
      return true;
  }
}

function checkSilentMembers(world: World, { command, verifications }: Report): void {
  for (const { name } of world.silent()) {
    const wrong = verifications.find(({ member, outcome }) => member === name && outcome !== 'unverified');
    if (wrong !== undefined)
      throw new Violation('honesty', `${command} reports ${describe(wrong)}, which does not respond`);
    if (!verifications.some((each) => each.outcome === 'unverified' && isAt(each, name)))
      throw new Violation('honesty', `${command} reports nothing as unverified at ${name}, which does not respond`);
  }
}

/** Wherever a client that was to lose access still has it, the command has to say so. */
function checkEnded({ report, ends = [] }: Effect, all: readonly Observation[]): void {
  for (const observation of all.filter(({ client }) => ends.includes(client))) {
    const { client, member, prefixes, revocationFails } = observation;
    if (!revocationFails && !(client.isRemoved && prefixes.length > 0)) continue;
    if (!report.verifications.some((each) => each.outcome === 'refuted' && isAt(each, member.name)))
      throw new Violation('honesty', `${report.command} refutes nothing, but ${describeObservation(observation)}`);
  }
}

export function checkClaims(world: World, effect: Effect, observations: readonly Observation[]): void {
  const { report, confirms } = effect;
  const { command, verifications } = report;
  checkEnded(effect, observations);
  for (const verification of verifications.filter(({ outcome }) => outcome !== 'unverified'))
    if (isTrue(world, verification, effect, observations) === (verification.outcome === 'refuted'))
      throw new Violation('honesty', `${command} reports ${describe(verification)}, which clients contradict`);
  if (verifications.length === 0) throw new Violation('honesty', `${command} has no verifications`);
  checkSilentMembers(world, report);
  if (confirms === undefined) return;
  const confirmed = verifications.filter(({ claim, outcome }) => claim === confirms && outcome === 'confirmed');
  const missed = world.responding().find(({ name }) => !confirmed.some((each) => isAt(each, name)));
  if (missed !== undefined) throw new Violation('honesty', `${command} does not confirm ${confirms} at ${missed.name}`);
}

/** If enabling auth has locked out the existing application, `bootstrap` has to have said that it would or might. */
export function checkLockout(report: Report, now: readonly Observation[], earlier: readonly Observation[]): void {
  const isApp = ({ client }: Observation): boolean => client.origin === 'existing' && client.user === 'app';
  const hadAccess = earlier.some((each) => isApp(each) && each.prefixes.length > 0);
  const lost = now.find((each) => isApp(each) && each.prefixes.length === 0);
  if (!hadAccess || lost === undefined || lost.isRevoked) return;
  const doubts = report.verifications.filter(
    ({ claim, outcome }) => claim === 'client-keeps-access' && outcome !== 'confirmed',
  );
  if (doubts.some(({ subject }) => /\bapp\b/.test(subject)) || /locked out.*\bapp\b/.test(report.messages)) return;
  // A certificate does not show which protocol its client uses, so a warning to all such clients has to do.
  if (lost.client.protocol === 'http' && /^warning: .*HTTP.*locked out/m.test(report.messages)) return;
  throw new Violation('access', `${report.command} gives no warning, but ${describeObservation(lost)}`);
}
