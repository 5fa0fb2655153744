// Pure rules for who owns a host: its member must be this plan's, trust a CA of DIR, and not come from a newer copy of
// DIR. `deploy` and the installers check these before the other requirements, and also before a removal.

import type { OwnedAuthority } from '../../../dir/authority-history.ts';
import { nextPkiFolder, oldPkiFolder, pkiFolder } from '../../../dir/layout.ts';
import type { Member, Plan } from '../../../plan/plan.ts';
import { pluralize } from '../../../util/format.ts';
import {
  among,
  atLeast,
  type Condition,
  equals,
  type HostRequirement,
  has,
  not,
  outside,
  refuseIf,
} from './conditions.ts';
import { authorityDigest } from './installation.ts';

export interface OwnerRequirement extends HostRequirement {
  readonly kind: 'other-member' | 'other-engine' | 'other-ca' | 'overwritten-ca' | 'newer-copy' | 'newer-revocations';
}

export interface DirHistory {
  readonly known: readonly OwnedAuthority[];
  readonly generations: readonly string[];
  /** The serial numbers that DIR has revoked. Those that are not in the host's revocation list may be omitted. */
  readonly revoked: readonly string[];
  /** How many of the host's revoked serial numbers DIR has not revoked. Used in the message, if the host is known. */
  readonly unrevokedCount?: number;
}

/** Strips leading zeros from a serial number, to match the form of `owner-revoked` in a host's report. */
export const plainSerial = (serial: string): string => serial.replace(/^0+/, '');

const rule = (kind: OwnerRequirement['kind'], when: readonly Condition[], what: string): OwnerRequirement => ({
  ...refuseIf(when, what),
  kind,
});

const owner = 'member {owner-member} of cluster {owner-cluster}';

function sameMember({ cluster }: Plan, { name }: Member): OwnerRequirement[] {
  return [not(equals('owner-cluster', cluster.name)), not(equals('owner-member', name))].flatMap((differs) => [
    rule('other-member', [differs, equals('owner-state', 'installed')], `the host has ${owner}`),
    rule('other-member', [differs], `the host has files of ${owner}`),
  ]);
}

/**
 * Requires the plan's engine and run mode. The run mode may be unknown, since a removed member's data does not show it.
 */
function sameEngine({ cluster }: Plan, when: readonly Condition[]): OwnerRequirement[] {
  const what = `the host has ${owner} with engine: {owner-engine}`;
  return [outside('owner-engine', [cluster.engine]), outside('owner-run', [cluster.run])].flatMap((differs) => [
    rule('other-engine', [...when, differs, has('owner-run')], `${what}, run: {owner-run}`),
    rule('other-engine', [...when, differs], what),
  ]);
}

function sameAuthority(plan: Plan, { known, generations }: DirHistory): OwnerRequirement[] {
  const own = known.flatMap(({ anchors }) => anchors);
  const isForeign = [has('owner-ca'), not(among('owner-ca', own))];
  // If the record is still ours, the CA file was only overwritten: deploying another DIR would change the record too.
  const hasOwnRecord = [equals('record-ca', authorityDigest(known[0]?.root)), among('record-generation', generations)];
  const what = 'the host trusts another CA';
  return [
    ...sameEngine(plan, isForeign),
    rule('overwritten-ca', [...isForeign, ...hasOwnRecord], `${what}, although it was last deployed from this folder`),
    rule('other-ca', isForeign, what),
  ];
}

/** Detects a newer copy of DIR by a later stage of a CA rotation, on hosts with copied files, which have no record. */
function noLaterRotation({ known }: DirHistory): OwnerRequirement[] {
  const anchorsIn = (folder: string) => known.find((each) => each.folder === folder)?.anchors;
  const folders = anchorsIn(nextPkiFolder) === undefined ? [oldPkiFolder, pkiFolder] : [pkiFolder, nextPkiFolder];
  const [older, newer] = folders.map(anchorsIn);
  const certificates = known.flatMap(({ chain, anchors }) => [...new Set([...chain, ...anchors])]);
  const signs = [[outside('owner-ca', certificates)]];
  if (older !== undefined && newer !== undefined) signs.push([among('owner-ca', newer), not(among('owner-ca', older))]);
  return signs.map((sign) =>
    rule('newer-copy', [not(has('owner-record')), ...sign], 'it has a later stage of a CA rotation'),
  );
}

const knownGeneration = ({ generations }: DirHistory): OwnerRequirement[] => [
  rule('newer-copy', [has('owner-record'), not(has('record-generation'))], '{owner-record} is damaged'),
  rule(
    'newer-copy',
    [outside('record-generation', generations)],
    'it was updated from another copy by {record-by} at {record-at}',
  ),
];

function knownRevocations({ known, revoked, unrevokedCount }: DirHistory): OwnerRequirement[] {
  const what =
    unrevokedCount === undefined
      ? 'it lacks revocations that this host has'
      : `it rejects ${pluralize(unrevokedCount, 'certificate')} that this copy has not revoked`;
  const lists = known.flatMap(({ list }) => list ?? []);
  const ofNumbers = lists.map(({ issuer }) => {
    const latest = Math.max(...lists.filter((each) => each.issuer === issuer).map(({ number }) => number));
    const isNewer = [equals('owner-crl-issuer', issuer), ...atLeast('owner-crl-number', latest + 1)];
    return rule('newer-copy', isNewer, 'it has a newer revocation list');
  });
  return [rule('newer-revocations', [outside('owner-revoked', revoked.map(plainSerial))], what), ...ofNumbers];
}

/**
 * The ownership requirements for a host that has a member or its files. Only the first violation should be reported,
 * because it explains the later ones.
 */
export const ownerRequirements = (plan: Plan, member: Member, history: DirHistory): OwnerRequirement[] => [
  ...sameMember(plan, member),
  ...sameAuthority(plan, history),
  ...knownGeneration(history),
  ...noLaterRotation(history),
  ...knownRevocations(history),
  ...sameEngine(plan, []),
];
