// Finds what would make members fail, before they are started.

import { access } from 'node:fs/promises';
import { join } from 'node:path';
import { authorityFiles, type BundlePaths, type Finding, inspectKeyPair, isTaken } from '#pki';
import { shellArgument } from '#templates';
import { plannedCertificates } from '../../certificates/planned.js';
import { WizardError } from '../../errors.js';
import { type Member, type Plan, root } from '../../plan/plan.js';
import type { Session } from '../../session.js';
import { dataFolder, memberFiles, memberFolder, membersFolder, pkiFolder } from '../../workspace/layout.js';
import { ownerHint } from '../../workspace/ownership.js';
import { type DataState, dataState } from './member-data.js';
import { dataFault, type MemberFault, majorityOf, tooFew } from './member-faults.js';
import { portFinding, probePort } from './ports.js';

export interface UpOptions extends Pick<Session, 'dir' | 'signal' | 'progress'> {
  readonly plan: Plan;
  readonly now: Date;
  /** A member that is not started because it is being removed. */
  readonly leaving?: string;
  /** A new cluster, which needs all of its members. */
  readonly begins?: boolean;
  /** Starts an empty cluster although its members had data before. */
  readonly newCluster?: boolean;
  /** Applies changes of users and roles. Otherwise that is done only for a new or restored cluster. */
  readonly appliesAccess?: boolean;
  /** Gets a line for each of those changes. */
  readonly say?: (text: string) => void;
}

/** @throws WizardError `not-local` */
export function checkLocal({ cluster }: Plan, dir: string): void {
  if (cluster.run === 'local') return;
  const what = `the members run on their own hosts (run: ${cluster.run}), not on this machine`;
  const hint = `quorate deploy --dir ${shellArgument(dir)} brings them there and starts them`;
  throw new WizardError('not-local', what, { hint });
}

function pairsOf(plan: Plan, dir: string): readonly BundlePaths[] {
  const all = plannedCertificates(plan, dir);
  const members = all.filter(({ use }) => use !== 'client');
  const [server] = members;
  const kit = all.find(({ name }) => name === root);
  // Root and the members have to trust each other's CA.
  return server === undefined || kit === undefined
    ? members
    : [...members, { ...kit, ca: server.ca }, { ...server, ca: kit.ca }];
}

const faultsOf = async ({ certificate, key = '', ca }: BundlePaths, now: Date): Promise<readonly Finding[]> =>
  (await inspectKeyPair({ certificate, key, ca, now })).filter(({ severity }) => severity === 'error');

/** Faults that `apply` doesn't fix have their own advice. */
const beyondApply = new Set<Finding['code']>(['authority-expired', 'not-yet-valid', 'key-unreadable']);

const faultsShownMax = 5;

function notApplied(dir: string): WizardError {
  const hint = `quorate apply --dir ${shellArgument(dir)} creates them`;
  return new WizardError('files-refused', `${dir} has no certificates yet`, { dir, hint });
}

const faultText = ({ path, message }: Finding): string => (message.includes(path) ? message : `${path}: ${message}`);

/**
 * Checks every certificate that starting and bootstrapping needs: complete, from one CA, and valid now.
 * @throws WizardError `files-refused` with all faults
 */
export async function checkFiles(plan: Plan, dir: string, now: Date): Promise<void> {
  const found = (await Promise.all(pairsOf(plan, dir).map((pair) => faultsOf(pair, now)))).flat();
  const faults = [...new Map(found.map((fault) => [faultText(fault), fault])).values()];
  if (faults.length > 0) {
    if (!(await isTaken(join(dir, membersFolder)))) throw notApplied(dir);
    const more = faults.length - faultsShownMax;
    const what = [...faults.slice(0, faultsShownMax).map(faultText), ...(more > 0 ? [`and ${more} more`] : [])].join(
      '\n  ',
    );
    const own = faults.find(({ code }) => beyondApply.has(code))?.hint;
    throw new WizardError(
      'files-refused',
      faults.length === 1 ? what : `${faults.length} certificates or keys can't be used:\n  ${what}`,
      { faults, hint: (await ownerHint(dir)) ?? own ?? applyHint(dir) },
    );
  }
  if (plan.cluster.engine === 'included') await checkAccessFiles(plan, dir);
}

async function checkAccessFiles({ members }: Plan, dir: string): Promise<void> {
  for (const { name } of members) {
    const path = join(dir, memberFolder(name), memberFiles.access);
    await access(path).catch((cause: Error) => {
      throw new WizardError('files-refused', `the initial users and roles of ${name} are missing: ${path}`, {
        path,
        cause,
        hint: applyHint(dir),
      });
    });
  }
}

const applyHint = (dir: string): string => {
  const authority = join(dir, pkiFolder, authorityFiles.certificate);
  return `quorate apply --dir ${shellArgument(dir)} creates missing files and renews expired certificates, with the CA ${authority}`;
};

/** @throws WizardError `port-in-use` with every port that can't be used, and the process that uses it if it is visible */
export async function checkPorts(members: readonly Member[]): Promise<void> {
  const faults = await present(members.map(portFault));
  const [first] = faults;
  if (first === undefined) return;
  const what = faults.map(({ name, why }) => `member ${name}: ${why}`).join('; ');
  throw new WizardError('port-in-use', what, { hint: first.next });
}

/**
 * Finds stopped members that must not be started, and why.
 * @throws WizardError `member-failed`, `port-in-use` when the others would be no majority
 */
export async function startFaults(options: UpOptions, idle: readonly Member[]): Promise<readonly MemberFault[]> {
  const { plan, dir } = options;
  const { members } = plan;
  const leaving = idle.find(({ name }) => name === options.leaving);
  const states = await Promise.all(members.map((member) => dataState(plan, dir, member)));
  const hasBegun = states.includes('there');
  if (options.newCluster === true) checkAllEmpty(options, states);
  const known = options.newCluster === true ? [] : await present(idle.map((each) => dataFault(plan, dir, each)));
  const ofData = leaving === undefined ? known : withLeaving(known, leaving, members.length);
  if (ofData.length === members.length && states.every((state) => state === 'missing')) throw nothingLeft(options);
  if (members.length - ofData.length < majorityOf(members.length)) throw tooFew(ofData, members.length);
  const rest = idle.filter(({ name }) => !ofData.some((fault) => fault.name === name));
  // A new cluster needs all of its members.
  const ofPorts = hasBegun ? await present(rest.map(portFault)) : [];
  if (!hasBegun || members.length - ofData.length - ofPorts.length < majorityOf(members.length)) await checkPorts(rest);
  return [...ofData, ...ofPorts];
}

const present = async (found: readonly Promise<MemberFault | undefined>[]): Promise<readonly MemberFault[]> =>
  (await Promise.all(found)).filter((fault) => fault !== undefined);

/** Starts the leaving member after all when the others are no majority. */
function withLeaving(faults: readonly MemberFault[], { name }: Member, members: number): readonly MemberFault[] {
  const more = [...faults.filter((fault) => fault.name !== name), { name, why: 'it is being removed', next: '' }];
  return members - more.length < majorityOf(members) ? faults : more;
}

async function portFault(member: Member): Promise<MemberFault | undefined> {
  const finding = await portFinding(member, probePort);
  if (finding === undefined) return undefined;
  return { name: member.name, why: finding.what, next: finding.hint ?? 'choose another port' };
}

function checkAllEmpty({ dir }: UpOptions, states: readonly DataState[]): void {
  if (states.every((state) => state === 'missing')) return;
  const folder = join(dir, dataFolder);
  const hint = `quorate up starts it as it is; to give it up, move ${folder} away first`;
  throw new WizardError('usage', `--new-cluster is for members without data, and there is data in ${folder}`, { hint });
}

export function nothingLeft({ plan, dir }: Pick<UpOptions, 'plan' | 'dir'>): WizardError {
  const of = plan.members.length === 1 ? 'the only member' : `all ${plan.members.length} members`;
  const flag = `--dir ${shellArgument(dir)}`;
  const hint = `quorate snapshot restore FILE ${flag} restores a backup; quorate up --new-cluster ${flag} starts an empty cluster`;
  return new WizardError('member-failed', `the data of ${of} of ${plan.cluster.name} is missing`, { hint });
}
