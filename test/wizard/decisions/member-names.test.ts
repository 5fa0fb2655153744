import test from 'ava';
import { implicitAltNames, memberAltNames } from '../../../wizard/artifacts/members.ts';
import { type Member, type Plan, peerListenAddress, uncertifiedAddresses } from '../../../wizard/plan/plan.ts';
import { createPlan } from './fixtures.ts';

function planWith(fields: object, sections: object = {}): readonly [Plan, Member] {
  const members = [{ name: 'm1', host: '10.0.0.1', ...fields }];
  const plan = createPlan({ cluster: { name: 'demo', run: 'systemd' }, members, ...sections });
  return [plan, plan.members[0] as Member];
}

const memberWith = (fields: object): Member => planWith(fields)[1];

/** The names besides the loopback addresses and the member's name. */
const names: readonly (readonly [fields: object, server: string, peer: string])[] = [
  [{ peerHost: '10.1.0.1' }, '10.0.0.1', '10.0.0.1 10.1.0.1'],
  [{ listen: '10.2.0.1' }, '10.0.0.1 10.2.0.1', '10.0.0.1 10.2.0.1'],
  [{ listen: '0.0.0.0' }, '10.0.0.1', '10.0.0.1'],
  [{ addresses: ['db.example', '*.db.example'] }, '10.0.0.1 db.example *.db.example', '10.0.0.1 db.example'],
];

for (const [fields, server, peer] of names)
  test(`the names in the certificates of a member with ${JSON.stringify(fields)}`, (t) => {
    const [plan, member] = planWith(fields);
    t.is(memberAltNames(plan, member, 'server').join(' '), `localhost 127.0.0.1 ::1 m1 ${server}`);
    t.is(memberAltNames(plan, member, 'peer').join(' '), `localhost 127.0.0.1 ::1 m1 ${peer}`);
  });

for (const [name, expected] of [
  ['etcd-10.0.0.1', ''],
  ['etcd.1', ''],
  ['1', ''],
  ['0x1f', ''],
  ['etcd-10-0-0-1', 'etcd-10-0-0-1 '],
  ['1.etcd', '1.etcd '],
] as const)
  test(`the certificates of the member ${name} have its name only if it is a host name`, (t) => {
    const [plan, member] = planWith({ name });
    for (const profile of ['server', 'peer'] as const)
      t.is(memberAltNames(plan, member, profile).join(' '), `localhost 127.0.0.1 ::1 ${expected}10.0.0.1`);
  });

test("with pki.peerDomain, etcd's peer certificates have both peer names, and a CA may forbid the default", (t) => {
  const cluster = { name: 'demo', run: 'systemd', engine: 'etcd' };
  const [plan, member] = planWith({}, { cluster, pki: { peerDomain: 'corp.example' } });
  const optional = implicitAltNames(plan, member, 'peer');
  t.is(optional.join(' '), 'localhost 127.0.0.1 ::1 m1 peer.quorate.internal');
  t.deepEqual(
    memberAltNames(plan, member, 'peer').filter((name) => !optional.includes(name)),
    ['10.0.0.1', 'peer.quorate.internal.corp.example'],
  );
});

/** The running member has the host 10.0.0.1 and the peerHost 10.1.0.1. */
const edits: readonly (readonly [fields: object, lacking: readonly string[]])[] = [
  [{ peerHost: '10.1.0.1' }, []],
  [{}, ['10.1.0.1']],
  [{ host: '10.0.0.2', peerHost: '10.1.0.1' }, ['10.0.0.1']],
  [{ host: '10.1.0.1', peerHost: '10.0.0.1' }, ['10.0.0.1']],
  [{ host: '10.0.0.2', addresses: ['10.0.0.1', '10.1.0.1'] }, []],
];

for (const [fields, lacking] of edits)
  test(`certificates for ${JSON.stringify(fields)} lack ${lacking.length} of a running member's addresses`, (t) => {
    t.deepEqual(uncertifiedAddresses(memberWith(fields), memberWith({ peerHost: '10.1.0.1' })), lacking);
  });

for (const [fields, address] of [
  [{ host: 'localhost' }, 'localhost'],
  [{ listen: '10.2.0.1' }, '10.2.0.1'],
  [{ peerHost: '10.1.0.1', listen: '::' }, '10.1.0.1'],
  [{ peerHost: 'peer.example', listen: '::' }, '::'],
  [{ peerHost: 'peer.example', listen: '10.0.0.1' }, '0.0.0.0'],
] as const)
  test(`a member with ${JSON.stringify(fields)} listens for peers at ${address}`, (t) => {
    t.is(peerListenAddress(memberWith(fields)), address);
  });
