import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { nextPkiFolder, pkiFolder } from '../../../../wizard/dir/layout.ts';
import { findViolations, renderRequirements } from '../../../../wizard/members/runtime/hosts/conditions.ts';
import { authorityDigest } from '../../../../wizard/members/runtime/hosts/installation.ts';
import {
  type DirHistory,
  type OwnerRequirement,
  ownerRequirements,
} from '../../../../wizard/members/runtime/hosts/owner-requirements.ts';
import { samplePlan } from '../../../support/plans.ts';

const script = fileURLToPath(new URL('../../../../templates/host/requirements.sh', import.meta.url));
const plan = samplePlan('etcd', 'systemd', 1);

/** In the middle of a rotation. */
const history: DirHistory = {
  known: [
    {
      folder: pkiFolder,
      root: 'OLD+',
      chain: ['OLD+'],
      anchors: ['OLD+'],
      list: { issuer: 'aa', number: 9, serials: new Set() },
    },
    {
      folder: nextPkiFolder,
      root: 'ROOT+',
      chain: ['NEW+', 'ROOT+'],
      anchors: ['ROOT+', 'NEW+', 'EARLIER+'],
      list: undefined,
    },
  ],
  generations: ['g1', 'g2'],
  revoked: ['0abc', '1e3'],
};

type Facts = Readonly<Record<string, string | readonly string[]>>;

const own: Facts = {
  'owner-state': 'installed',
  'owner-cluster': 'demo',
  'owner-member': 'm1',
  'owner-engine': 'etcd',
  'owner-run': 'systemd',
  'owner-ca': ['OLD+', 'NEW+'],
  'owner-revoked': ['abc', '1e3'],
  'owner-crl-issuer': 'aa',
  'owner-crl-number': '9',
  'owner-record': '/etc/quorate/deployment',
  'record-generation': 'g1',
};
const unrecorded: Facts = { 'owner-record': [], 'record-generation': [] };

const cases: readonly (readonly [title: string, facts: Facts, kind?: OwnerRequirement['kind']])[] = [
  ['its own member', {}],
  ['no record', unrecorded],
  ['the root of its intermediate CA', { ...unrecorded, 'owner-ca': ['OLD+', 'ROOT+'] }],
  ['its intermediate CA from before a renewal', { 'owner-ca': 'EARLIER+' }],
  ['only a record', { 'owner-state': 'reserved', 'owner-ca': [], 'owner-revoked': [] }],
  ['the data of its removed member', { 'owner-state': 'removed', 'owner-run': [] }],
  ['another member', { 'owner-member': 'm10' }, 'other-member'],
  ['another cluster with its CA', { 'owner-cluster': 'events', 'owner-ca': 'X' }, 'other-member'],
  ['another run mode', { 'owner-run': 'static-pod' }, 'other-engine'],
  ['another engine and CA', { 'owner-engine': 'included', 'owner-ca': 'X' }, 'other-engine'],
  ['another CA', { 'owner-ca': 'X', 'record-generation': 'g9' }, 'other-ca'],
  ['an overwritten CA', { 'owner-ca': 'X', 'record-ca': authorityDigest('OLD+') }, 'overwritten-ca'],
  ['another engine from a newer copy', { 'owner-engine': 'included', 'record-generation': 'g3' }, 'newer-copy'],
  ['a damaged record', { 'record-generation': [] }, 'newer-copy'],
  ['a further CA', { ...unrecorded, 'owner-ca': ['OLD+', 'X'] }, 'newer-copy'],
  ['a finished rotation', { ...unrecorded, 'owner-ca': 'NEW+' }, 'newer-copy'],
  ['a newer revocation list', { 'owner-crl-number': '10' }, 'newer-copy'],
  ['a further revocation', { 'owner-revoked': ['abc', '1000'] }, 'newer-revocations'],
];

for (const [title, facts, kind] of cases)
  test(`deploy and installers ${kind === undefined ? 'accept' : 'refuse'} a host with ${title}`, (t) => {
    const requirements = plan.members.flatMap((member) => ownerRequirements(plan, member, history));
    const report = Object.entries({ ...own, ...facts })
      .flatMap(([key, values]) => [values].flat().map((value) => `${key} ${value}\n`))
      .join('');
    const [first] = findViolations(requirements, report);
    t.is(first?.kind, kind);
    const line = '. "$0"; find_violations <(printf %s "$1") <(printf %s "$2")';
    const output = execFileSync('bash', ['--norc', '-euc', line, script, renderRequirements(requirements), report]);
    t.is(output.toString().split('\t')[1], first?.what);
  });
