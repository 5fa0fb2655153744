// Detects and explains hosts that belong to another cluster or member, or were deployed from a newer copy of DIR.

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type CrlSummary,
  readCrlSummary,
  readOwnedAuthorities,
  serialsNotRevokedInDir,
} from '../../../dir/authority-history.ts';
import type { DirState } from '../../../dir/dir-state.ts';
import { crlFileName } from '../../../dir/layout.ts';
import type { Member, Plan } from '../../../plan/plan.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { escapeInvisible } from '../../../util/format.ts';
import { withTemporaryFolder } from '../../../util/resources.ts';
import { newFingerprintHint, pullHint } from '../hints.ts';
import { findViolations } from './conditions.ts';
import type { Installation } from './installation.ts';
import { currentLineage } from './lineage.ts';
import { type OwnerRequirement, ownerRequirements, plainSerial } from './owner-requirements.ts';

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
  /** The absolute path of DIR. */
  readonly dir: string;
  readonly dirState: DirState;
  /**
   * Whether members are being uninstalled. That also deletes archived data, so hosts with only such data are checked
   * too.
   */
  readonly isRemoval?: boolean;
  readonly replaceCa?: boolean;
}

/**
 * Reads the revocation list on a host. Undefined if it is missing or damaged, in which case a deployment replaces it.
 */
export async function readInstalledCrl({ crl }: Installation): Promise<CrlSummary | undefined> {
  if (crl === undefined) return undefined;
  return withTemporaryFolder(async (folder) => {
    await writeFile(join(folder, crlFileName), crl);
    return await readCrlSummary(join(folder, crlFileName)).catch(() => undefined);
  });
}

/** Rebuilds the report that the host script's `identify` prints, and adds facts about the host's revocation list. */
function ownerReport(found: Installation, list: CrlSummary | undefined): string {
  const facts = {
    'owner-state': found.state,
    'owner-cluster': found.cluster,
    'owner-member': found.member,
    'owner-engine': found.engine,
    'owner-run': found.run,
    'owner-ca': found.authorities,
    'owner-revoked': [...(list?.serials ?? [])].map(plainSerial),
    'owner-crl-issuer': list?.issuer,
    'owner-crl-number': list?.number,
    'owner-record': found.record?.path,
    'record-generation': found.record?.generation,
    'record-ca': found.record?.authority,
    'record-by': found.record?.by,
    'record-at': found.record?.at,
  };
  return Object.entries(facts)
    .flatMap(([key, values = []]) => [values].flat().map((value) => `${key} ${value}\n`))
    .join('');
}

function toConflict({ kind, what }: OwnerRequirement): Conflict {
  if (kind === 'newer-copy' || kind === 'newer-revocations') return { kind: 'stale', what };
  if (kind !== 'overwritten-ca') return { kind, what };
  const hint = `if its certificates were overwritten by mistake: ${command('deploy --replace-ca')} reinstalls them, and this folder's client kits keep working`;
  return { kind: 'other-ca', what, hint };
}

/**
 * Finds each host's first conflict with DIR, if any. Inspect the hosts before calling this: commands always change DIR
 * before the hosts, so in this order a concurrent command can't make DIR look outdated.
 */
export async function detectConflicts<Host extends InspectedHost>(
  hosts: readonly Host[],
  { plan, dir, dirState, isRemoval = false }: ConflictOptions,
): Promise<readonly WithConflict<Host>[]> {
  if (hosts.every(({ installation }) => installation === undefined))
    return hosts.map((host) => ({ ...host, conflict: undefined }));
  const [known, { generations }] = await Promise.all([readOwnedAuthorities(dir), currentLineage(plan, dirState)]);
  const conflictOn = async ({ member, installation: found }: Host): Promise<Conflict | undefined> => {
    if (found === undefined || (found.state === 'archived' && !isRemoval)) return undefined;
    const list = await readInstalledCrl(found);
    const unrevoked = new Set(list && (await serialsNotRevokedInDir(dir, known, list)));
    const revoked = [...(list?.serials ?? [])].filter((serial) => !unrevoked.has(serial));
    const requirements = ownerRequirements(plan, member, {
      known,
      generations,
      revoked,
      unrevokedCount: unrevoked.size,
    });
    return findViolations(requirements, ownerReport(found, list)).map(toConflict)[0];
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
        // With several administrators, don't suggest --replace-ca: this DIR's CA may be a removed administrator's old
        // one.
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

/**
 * Throws an error for the first of `kinds` that any host has.
 * @throws {@link WizardError} `stale-dir` if DIR is outdated, or `host-unfit` for any other conflict.
 */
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

/**
 * Checks that DIR may change all these hosts.
 * @throws {@link WizardError} `stale-dir` if DIR is outdated, or `host-unfit` for any other conflict.
 */
export async function rejectConflicts(hosts: readonly InspectedHost[], options: ConflictOptions): Promise<void> {
  const kinds = [
    'stale',
    'other-member',
    'other-engine',
    ...(options.replaceCa ? [] : (['other-ca'] as const)),
  ] as const;
  throwConflicts(await detectConflicts(hosts, options), kinds, options);
}
