// Whether DIR may change a host: the member there has to be this plan's, trust a CA of DIR, and not come from a newer copy of DIR.

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type CrlSummary,
  type KnownAuthority,
  knownAuthorities,
  readCrlSummary,
  serialsNotRevokedInDir,
} from '../../dir/authority-history.js';
import { crlFileName, nextPkiFolder, oldPkiFolder, pkiFolder } from '../../dir/layout.js';
import { WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import type { Member, Plan } from '../../plan/plan.js';
import { mapConcurrent } from '../../util/concurrent.js';
import { escapeInvisible, pluralize } from '../../util/format.js';
import { newFingerprintHint, pullHint } from '../hints.js';
import { authorityDigest, type Installation } from './installation.js';
import { currentLineage } from './lineage.js';

export interface InspectedHost {
  readonly member: Member;
  readonly installation: Installation | undefined;
}

export interface Conflict {
  readonly kind: 'other-member' | 'other-engine' | 'other-ca' | 'stale';
  readonly what: string;
  /** Replaces the usual hint of its kind. */
  readonly hint?: string;
}

export type WithConflict<Host> = Host & { readonly conflict: Conflict | undefined };

interface ConflictOptions {
  readonly plan: Plan;
  /** Absolute. */
  readonly dir: string;
  /** A removal also deletes data that was replaced, which a deployment leaves alone. */
  readonly isRemoval?: boolean;
  readonly replaceCa?: boolean;
}

/** Undefined if the host has none, or a damaged one, which a deployment replaces. */
export async function readInstalledCrl({ crl }: Installation): Promise<CrlSummary | undefined> {
  if (crl === undefined) return undefined;
  const folder = await mkdtemp(join(tmpdir(), 'quorate-'));
  try {
    await writeFile(join(folder, crlFileName), crl);
    return await readCrlSummary(join(folder, crlFileName)).catch(() => undefined);
  } finally {
    await rm(folder, { recursive: true });
  }
}

function ownerConflict({ cluster }: Plan, member: Member, found: Installation): Conflict | undefined {
  const { engine = cluster.engine, run = cluster.run } = found;
  const owner = `member ${found.member} of cluster ${found.cluster}`;
  if (found.cluster !== cluster.name || found.member !== member.name)
    return { kind: 'other-member', what: `the host has ${found.state === 'installed' ? '' : 'files of '}${owner}` };
  if (engine === cluster.engine && run === cluster.run) return undefined;
  return { kind: 'other-engine', what: `the host has ${owner} with engine: ${engine}, run: ${run}` };
}

/** Whether the host has stopped trusting the older of the two CAs that DIR trusts during a rotation. */
function hasFinishedRotation({ authorities }: Installation, known: readonly KnownAuthority[]): boolean {
  const rootIn = (folder: string): string | undefined => known.find((each) => each.folder === folder)?.root;
  const [older, newer] =
    rootIn(nextPkiFolder) === undefined
      ? [rootIn(oldPkiFolder), rootIn(pkiFolder)]
      : [rootIn(pkiFolder), rootIn(nextPkiFolder)];
  return older !== undefined && newer !== undefined && authorities.includes(newer) && !authorities.includes(older);
}

/** Evidence that the host was deployed from a newer copy of DIR. */
async function newerState(
  found: Installation,
  dir: string,
  known: readonly KnownAuthority[],
  generations: readonly string[],
): Promise<string | undefined> {
  const { record, authorities } = found;
  if (record !== undefined) {
    if (record.generation === undefined) return `${record.path} is damaged`;
    if (!generations.includes(record.generation))
      return `it was updated from another copy by ${record.by} at ${record.at}`;
  } else if (
    authorities.some((each) => !known.some(({ chain }) => chain.includes(each))) ||
    hasFinishedRotation(found, known)
  )
    return 'it has a later stage of a CA rotation';
  const list = await readInstalledCrl(found);
  if (list === undefined) return undefined;
  const missing = await serialsNotRevokedInDir(dir, known, list);
  if (missing.length > 0)
    return `it rejects ${pluralize(missing.length, 'certificate')} that this copy has not revoked`;
  const own = known.flatMap((each) => (each.list?.issuer === list.issuer ? [each.list.number] : []));
  return own.length > 0 && Math.max(...own) < list.number ? 'it has a newer revocation list' : undefined;
}

/** Another folder would have changed the host's record too. If that still names DIR's CA, only the files were overwritten. */
function authorityConflict(
  { record }: Installation,
  [own]: readonly KnownAuthority[],
  generations: readonly string[],
): Conflict {
  const what = 'the host trusts another CA';
  if (record?.authority !== authorityDigest(own?.root) || !generations.includes(record.generation ?? ''))
    return { kind: 'other-ca', what };
  return {
    kind: 'other-ca',
    what: `${what}, although it was last deployed from this folder`,
    hint: `if its certificates were overwritten by mistake: ${command('deploy --replace-ca')} reinstalls them, and this folder's client kits keep working`,
  };
}

/** Inspect the hosts first: DIR is always changed before them, so a concurrent command in DIR can't make it look outdated. */
export async function detectConflicts<Host extends InspectedHost>(
  hosts: readonly Host[],
  { plan, dir, isRemoval = false }: ConflictOptions,
): Promise<readonly WithConflict<Host>[]> {
  if (hosts.every(({ installation }) => installation === undefined))
    return hosts.map((host) => ({ ...host, conflict: undefined }));
  const [known, { generations }] = await Promise.all([knownAuthorities(dir), currentLineage(plan, dir)]);
  const conflictOn = async ({ member, installation: found }: Host): Promise<Conflict | undefined> => {
    if (found === undefined || (found.state === 'archived' && !isRemoval)) return undefined;
    const ofOwner = ownerConflict(plan, member, found);
    if (ofOwner?.kind === 'other-member') return ofOwner;
    if (found.authorities.length > 0 && !known.some(({ root }) => found.authorities.includes(root)))
      return ofOwner ?? authorityConflict(found, known, generations);
    const newer = await newerState(found, dir, known, generations);
    return newer === undefined ? ofOwner : { kind: 'stale', what: newer };
  };
  return mapConcurrent(hosts, async (host) => ({ ...host, conflict: await conflictOn(host) }));
}

function explain(kind: Conflict['kind'], { plan, dir }: ConflictOptions): { what: string; hint: string } {
  switch (kind) {
    case 'other-member':
      return {
        what: 'hosts belong to another cluster or member',
        hint: 'check the addresses in the plan; clusters that share hosts need cluster.instance and other ports. To free a host, stop and disable its member there, and move /etc/quorate and its data away',
      };
    case 'other-engine':
      return {
        what: 'hosts have another engine or run mode than the plan',
        hint: `set engine and run in the plan as they were; to change them: ${command('snapshot save')}, ${command('deploy --remove')}, then edit the plan and restore the snapshot`,
      };
    case 'other-ca':
      return {
        what: `the hosts of ${plan.cluster.name} trust a CA that ${dir} does not have`,
        // With shared copies, this CA may be the one that a removed administrator has.
        hint:
          plan.admins === undefined
            ? `use the folder that deployed them. If it is lost: ${command('deploy --replace-ca')} keeps the data, and every client needs a new kit`
            : newFingerprintHint(),
      };
    case 'stale':
      return {
        what: `${dir} is an outdated copy: the hosts were deployed from a copy with newer changes`,
        hint: `${plan.admins === undefined ? 'use the newest copy, or update this one from it' : pullHint()}. If it is lost: ${command('deploy --recover')}`,
      };
  }
}

/** @throws WizardError `stale-dir`, `host-unfit` for the first of these kinds that a host has */
export function throwConflicts(
  hosts: readonly WithConflict<InspectedHost>[],
  kinds: readonly Conflict['kind'][],
  options: ConflictOptions,
): void {
  for (const kind of kinds) {
    const lines = hosts.flatMap(({ member, conflict }) =>
      conflict?.kind === kind ? [`  ${member.name}: ${escapeInvisible(conflict.what)}`] : [],
    );
    if (lines.length === 0) continue;
    const { what, hint: usual } = explain(kind, options);
    const hints = hosts.flatMap(({ conflict }) => (conflict?.kind === kind ? (conflict.hint ?? []) : []));
    const hint = hints.length === lines.length ? hints[0] : usual;
    const code = kind === 'stale' ? 'stale-dir' : 'host-unfit';
    throw new WizardError(code, `${what}:\n${lines.join('\n')}`, { hint });
  }
}

/** @throws WizardError `stale-dir`, `host-unfit` unless DIR may change all these hosts */
export async function rejectConflicts(hosts: readonly InspectedHost[], options: ConflictOptions): Promise<void> {
  const kinds = [
    'stale',
    'other-member',
    'other-engine',
    ...(options.replaceCa ? [] : (['other-ca'] as const)),
  ] as const;
  throwConflicts(await detectConflicts(hosts, options), kinds, options);
}
