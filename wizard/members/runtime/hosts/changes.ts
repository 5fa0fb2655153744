// Which files differ on a host, and what kind of change each one is. Pure.

import { basename } from 'node:path';
import { memberFiles, portalFiles, upkeepFiles } from '../../../dir/layout.ts';
import type { Member } from '../../../plan/plan.ts';
import type { Engine } from '../../engine/engine.ts';
import { type ChangeScope, type FileChange, missingFile } from '../driver.ts';
import type { HostLayout } from '../host-layout.ts';
import { stripComments, stripInitialCluster } from '../settings-text.ts';
import { type FileContents, sha256 } from './tree.ts';

/** Removes `signIn.roles` and `signIn.blocked` from portal.json, and the member list. */
function stripGroupRoles(text: string): string {
  try {
    const { signIn, ...settings } = JSON.parse(stripInitialCluster(text));
    return JSON.stringify({ ...settings, signIn: signIn && { ...signIn, roles: undefined, blocked: undefined } });
  } catch {
    return text;
  }
}

function portalFileScope(path: string, wanted: string, present = ''): ChangeScope {
  if (basename(path) !== portalFiles.settings) return isCertificateFile(path) ? 'certificates' : 'settings';
  if (stripInitialCluster(present) === stripInitialCluster(wanted)) return 'membership';
  return stripGroupRoles(present) === stripGroupRoles(wanted) ? 'group-roles' : 'settings';
}

export const isCertificateFile = (path: string): boolean => /\.(crt|key|der)$/.test(path);

export const isInitialAccessFile = (path: string): boolean => basename(path) === memberFiles.access;

/** The age keys in upkeep.json, or in the lines of it that a host reports. Empty for other files. */
export const backupRecipientsIn = (path: string, content: Buffer | string = ''): string =>
  basename(path) === upkeepFiles.settings ? (content.toString().match(/(?<=^ *")age1\w+/gm) ?? []).sort().join() : '';

interface Comparison {
  readonly layout: HostLayout;
  readonly engine: Pick<Engine, 'reloadsCa'>;
  readonly member: Member;
  readonly wanted: FileContents;
  /** The SHA-256 of each file on the host. */
  readonly digests: ReadonlyMap<string, string>;
  readonly texts: ReadonlyMap<string, string>;
  readonly defects: ReadonlyMap<string, string>;
  /** Whether the member runs at an address that its new certificates lack. */
  readonly isMoved: boolean;
}

/**
 * Classifies a change to a file that the member reads only at startup. Changes to comments or to the initial member
 * list need no restart, because a running member would not notice them.
 */
function classifyStartFile(wanted: string, present: string | undefined, hasDefect: boolean): Omit<FileChange, 'path'> {
  const [before, after] = [present ?? '', wanted].map((text) => stripComments(stripInitialCluster(text)));
  if (before !== after) return { scope: 'settings', effect: 'turn' };
  const isMemberList = !hasDefect && stripInitialCluster(present ?? '') === stripInitialCluster(wanted);
  return isMemberList ? { scope: 'membership', effect: 'optional' } : { scope: 'settings', effect: 'live' };
}

function classify(path: string, content: Buffer, comparison: Comparison): Omit<FileChange, 'path'> {
  const { layout, engine, member, digests, texts, defects, isMoved } = comparison;
  const present = texts.get(path);
  if (digests.get(path) === sha256(content)) return { scope: 'settings', effect: 'live' };
  if (layout.startFiles(member).includes(path))
    return classifyStartFile(content.toString(), present, defects.has(path));
  if (path.startsWith(`${layout.etc}/portal/`)) {
    // The portal is not installed yet. Its files count as settings, so that only a deployment installs it.
    if (!digests.has(layout.portalUnit)) return { scope: 'settings', effect: 'live' };
    return { scope: portalFileScope(path, content.toString(), present), effect: 'live' };
  }
  // Keep the initial access file current, or a member that restarts without data would recreate a removed user. If the
  // file is missing, it has to be uploaded, because the member's certificates are not copied at boot without it.
  if (isInitialAccessFile(path)) return { scope: 'certificates', effect: digests.has(path) ? 'optional' : 'live' };
  // Removing an administrator is a revocation, so it must not wait for a deployment.
  const recipients = backupRecipientsIn(path, content);
  if (digests.has(path) && recipients !== '' && recipients !== backupRecipientsIn(path, present))
    return { scope: 'certificates', effect: 'live' };
  if (!isCertificateFile(path)) return { scope: 'settings', effect: 'live' };
  if (basename(path) === memberFiles.ca)
    return { scope: 'certificates', effect: engine.reloadsCa ? 'live' : 'restart' };
  // A moving member gets certificates that lack its current address only at its restart. Certificates that also have
  // that address are uploaded first, so that its peers accept it at the new one.
  return isMoved && !path.endsWith('.der')
    ? { scope: 'settings', effect: 'turn' }
    : { scope: 'certificates', effect: 'live' };
}

/**
 * Lists the files that differ on a host. This includes portal and upkeep units that the plan no longer puts there,
 * because "uploading" an unwanted file removes it.
 */
export function fileChanges(comparison: Comparison): readonly FileChange[] {
  const { layout, wanted, digests, defects } = comparison;
  const changes = [...wanted]
    .filter(([path, content]) => digests.get(path) !== sha256(content) || defects.has(path))
    .map(([path, content]): FileChange => {
      const defect = defects.get(path) ?? (digests.has(path) ? undefined : missingFile);
      return { path, ...classify(path, content, comparison), ...(defect !== undefined && { defect }) };
    });
  const surplus = [layout.portalUnit, layout.upkeepTimer].filter((path) => digests.has(path) && !wanted.has(path));
  return [...changes, ...surplus.map((path): FileChange => ({ path, scope: 'settings', effect: 'live' }))];
}
