// Which data a restore takes the present access from.

import test from 'ava';
import type { SnapshotAccess } from '#cluster/snapshots';
import { revision } from '../../../cluster/numbers.ts';
import { invitationsPrefix } from '../../../wizard/access/records/invitations.ts';
import { upkeepPrefix } from '../../../wizard/members/client/upkeep-reports.ts';
import { recordChanges, usableFor } from '../../../wizard/operations/restore/present-access.ts';
import { chooseDiskData, type PresentData } from '../../../wizard/operations/restore/present-data.ts';

type Fields = Partial<Omit<SnapshotAccess, 'revision'>> & { readonly revision?: number };

const accessOf = (fields: Fields = {}): SnapshotAccess => ({
  users: [],
  roles: [],
  enabled: true,
  authRevision: 5,
  keys: new Map(),
  ...fields,
  revision: revision(fields.revision ?? 50),
});

type Disk = Fields & { readonly clusterId?: string };

const empty = { enabled: false, authRevision: 1, revision: 1 };

/** The cluster has three members. These are the disks that can be read. */
const disks: Readonly<Record<string, readonly [readonly Disk[], string | undefined]>> = {
  'the latest change of access counts most': [[{ revision: 99 }, { authRevision: 6 }, {}], 'm2 stopped'],
  'then the latest change of keys': [[{}, { revision: 51 }], 'm2 stopped'],
  'a single member may lag': [[{}], 'm1 lagging'],
  'a member that was started on an empty folder makes no majority': [[empty, {}], 'm2 lagging'],
  "another cluster's newer data is outvoted": [[{ clusterId: 'other', authRevision: 9 }, {}, {}], 'm2 stopped'],
  'it makes no majority either': [[{ clusterId: 'other', authRevision: 2 }, {}], 'm2 lagging'],
  'without a disk, the data is lost': [[], undefined],
};

for (const [title, [found, expected]] of Object.entries(disks))
  test(`the data of a stopped cluster: ${title}`, (t) => {
    const data = found.map(
      ({ clusterId = 'own', ...fields }, at) =>
        ({ source: 'stopped', file: `m${at + 1}`, clusterId, access: accessOf(fields) }) as const,
    );
    const chosen = chooseDiskData(data, 3);
    t.is(chosen && `${chosen.file} ${chosen.source}`, expected);
  });

const dataOf = (source: PresentData['source'], fields?: Fields): PresentData => ({
  source,
  file: '',
  access: accessOf(fields),
});

const older = { authRevision: 4 };

for (const [what, present, origin, isUsed] of [
  ['lost data', undefined, 'own', false],
  ['data without auth', dataOf('running', empty), 'own', false],
  ['an unfinished restore, even without auth', dataOf('interrupted', empty), 'own', true],
  ["a majority's data that is older than the snapshot", dataOf('stopped', older), 'own', true],
  ["one member's data that is as new as the snapshot", dataOf('lagging'), 'own', true],
  ["one member's data that is older than the snapshot", dataOf('lagging', older), 'own', false],
  ["one member's data, whatever another cluster's revision is", dataOf('lagging', older), 'foreign', true],
] as const)
  test(`a restore takes ${isUsed ? 'the' : 'no'} access from ${what}`, (t) =>
    t.is(usableFor(accessOf(), origin, present), isUsed ? present : undefined));

const withKeys = (values: Readonly<Record<string, string>>): Fields => ({
  keys: new Map(
    Object.entries(values).map(([key, text]) => [key, { value: Buffer.from(text), create: revision(1), version: 1 }]),
  ),
});

test('a restore reopens no used invitation, and keeps no report of another cluster', (t) => {
  const [used, same, added] = [`${invitationsPrefix}used`, `${invitationsPrefix}same`, `${invitationsPrefix}added`];
  const report = `${upkeepPrefix}m1`;
  const snapshot = accessOf(withKeys({ [used]: 'open', [same]: 'open', [report]: 'old' }));
  const present = withKeys({ [used]: 'used', [same]: 'open', [added]: 'open', [report]: 'new' });
  t.deepEqual(
    recordChanges(snapshot, 'own', dataOf('stopped', present)),
    new Map([
      [used, Buffer.from('used')],
      [added, Buffer.from('open')],
    ]),
  );
  t.deepEqual(recordChanges(snapshot, 'own', dataOf('lagging', present)), new Map());
  t.deepEqual(recordChanges(snapshot, 'foreign'), new Map([[report, undefined]]));
});
