import { type Engine, initialModel, type Model, type Setup } from './model.ts';
import { certificateOperations } from './operations/certificates.ts';
import { editOperations } from './operations/edits.ts';
import { events } from './operations/events.ts';
import { grantOperations } from './operations/grants.ts';
import { jobOperations } from './operations/jobs.ts';
import { lostDirOperations } from './operations/lost-dir.ts';
import { maintenanceOperations } from './operations/maintenance.ts';
import { memberOperations } from './operations/members.ts';
import { mistakes } from './operations/mistakes.ts';
import type { Args, Operation } from './operations/operation.ts';
import { ownAccessOperations } from './operations/own-access.ts';
import { recoveryOperations } from './operations/recovery.ts';
import { ssoOperations } from './operations/sso.ts';
import { userOperations } from './operations/users.ts';
import type { SiteKind } from './site.ts';

const table = {
  ...userOperations,
  ...ownAccessOperations,
  ...grantOperations,
  ...ssoOperations,
  ...mistakes,
  ...certificateOperations,
  ...memberOperations,
  ...maintenanceOperations,
  ...editOperations,
  ...jobOperations,
  ...events,
  ...lostDirOperations,
  ...recoveryOperations,
};

export type OperationName = keyof typeof table;
export const operations: Readonly<Record<OperationName, Operation>> = table;
export const operationNames = Object.keys(operations) as OperationName[];

export const operationsOn = (site: SiteKind): OperationName[] =>
  operationNames.filter((name) => (operations[name].site ?? site) === site);

export interface Step<Name extends string = OperationName> {
  readonly name: Name;
  readonly args: Args;
  /** Kills the step's commands before this side effect, counted from 1: kill-hook.ts. */
  readonly killAt?: number;
}

export interface Sequence {
  readonly setup: Setup;
  readonly steps: readonly Step[];
}

export const formatStep = ({ name, args, killAt }: Step<string>): string =>
  [name, ...args, ...(killAt === undefined ? [] : [`kill@${killAt}`])].join(' ');

/** `etcd 3: invite bob root; save; remove-user bob kill@4; restore` */
export const formatSequence = ({ setup, steps }: Sequence): string =>
  `${setup.engine} ${setup.members}${setup.hosts === undefined ? '' : `/${setup.hosts}`}${setup.portal ? ' portal' : ''}${setup.sso ? ' sso' : ''}${setup.released ? ' released' : ''}: ${steps.map(formatStep).join('; ')}`;

function parseStep<Name extends string>(text: string, names: readonly Name[]): Step<Name> {
  const [, words = '', killAt] = /^(.*?)(?: kill@(\d+))?$/.exec(text.trim()) ?? [];
  const [first, ...args] = words.split(/\s+/);
  const name = names.find((known) => known === first);
  if (name === undefined) throw new Error(`unknown step "${text.trim()}"; there are ${names.join(', ')}`);
  return killAt === undefined ? { name, args } : { name, args, killAt: Number(killAt) };
}

export const parseSteps = <Name extends string>(text: string, names: readonly Name[]): Step<Name>[] =>
  text
    .split(';')
    .filter((step) => step.trim() !== '')
    .map((step) => parseStep(step, names));

/** Reads what `formatSequence` writes. */
export function parseSequence(text: string): Sequence {
  const [, engine, members, hosts, portal, sso, released, rest] =
    /^(included|etcd) ([1-5])(?:\/([56]))?( portal( sso)?)?( released)?:(.*)$/s.exec(text.trim()) ?? [];
  if (rest === undefined) throw new Error(`"${text}" is not a sequence such as "etcd 3: save; restore"`);
  const setup = {
    engine: engine as Engine,
    members: Number(members),
    ...(hosts !== undefined && { hosts: Number(hosts) }),
    portal: portal !== undefined,
    sso: sso !== undefined,
    released: released !== undefined,
  };
  const steps = parseSteps(rest, operationNames);
  const possible = possibleSteps(setup, steps);
  const impossible = steps.find((step) => !possible.includes(step));
  if (impossible !== undefined)
    throw new Error(`"${formatStep(impossible)}" is not possible after the steps before it`);
  return { setup, steps };
}

function isPossible(model: Model, { name, args }: Step): boolean {
  const { choices, extras } = operations[name];
  const chosen = extras?.(model).map((group) => args.find((word) => group.includes(word))) ?? [];
  const required = args.filter((word) => !chosen.includes(word));
  return choices(model).some((choice) => choice.join(' ') === required.join(' '));
}

/** Leaves out the steps that are not possible at their turn. */
export function possibleSteps(setup: Setup, steps: readonly Step[]): Step[] {
  let model = initialModel(setup);
  return steps.filter((step) => {
    if (!isPossible(model, step)) return false;
    model = operations[step.name].next(model, step.args);
    return true;
  });
}
