// Every command that ends access, with what still works afterwards for each kind of user.

import { X509Certificate } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { deviceIdOf } from '../../../../wizard/access/records/devices.js';
import type { Credential } from '../../../../wizard/operations/credentials/list.js';
import { withoutUser } from '../../../../wizard/plan/edit-text.js';
import { recordPlan } from '../../../support/record.js';
import { eventually } from '../../../support/wait.js';
import { fileOf, type Kit, runOk } from '../../portal/kits.js';
import { type Holder, holders, type Setting } from './holders.js';

export type HolderKind = keyof typeof holders;
export type Engine = 'included' | 'etcd';
type Open = 'nothing' | 'watches' | 'connections';

interface Row {
  /**
   * Prepares the command.
   * @returns its arguments
   */
  command(kit: Kit, setting: Setting): string | Promise<string>;
  /** For the kinds of users that the command applies to. */
  readonly stillWorks: Partial<Record<HolderKind, readonly string[]>>;
  readonly openOnEtcd: Open;
  /** Whether it leaves the credentials valid, and takes away what they allow. */
  readonly endsRoles?: true;
}

const certificateOf = (kit: Kit): X509Certificate => new X509Certificate(fileOf(kit, `${kit.name}.crt`));

const withoutLine = (command: string): Row => ({
  command({ name }, { cluster }) {
    cluster.writePlan((text) => withoutUser(text, name));
    return command;
  },
  stillWorks: { kit: [], invited: [] },
  openOnEtcd: 'watches',
});

export const rows = {
  'user remove': {
    command: ({ name }) => `user remove ${name}`,
    stillWorks: { kit: [], invited: [], sso: ['sign-in'] },
    openOnEtcd: 'nothing',
  },
  'device revoke': {
    command: (kit) => `device revoke ${deviceIdOf(certificateOf(kit).publicKey)}`,
    stillWorks: { invited: ['device 2', 'invitation'], sso: ['sign-in'] },
    openOnEtcd: 'connections',
  },
  'cert revoke SERIAL': {
    command: (kit) => `cert revoke ${certificateOf(kit).serialNumber}`,
    stillWorks: { kit: ['certificate 2', 'password'], invited: ['device 2', 'invitation'], sso: ['sign-in'] },
    openOnEtcd: 'connections',
  },
  'cert revoke NAME': {
    command: ({ name }) => `cert revoke ${name}`,
    stillWorks: { kit: ['password'], invited: ['invitation'], sso: ['sign-in'], job: ['job-token'] },
    openOnEtcd: 'connections',
  },
  'a compromised key': {
    command: ({ name }) => `cert revoke ${name} --reason key-compromise`,
    stillWorks: { kit: [], invited: ['invitation'], sso: ['sign-in'] },
    openOnEtcd: 'connections',
  },
  apply: withoutLine('apply'),
  'access apply --prune': withoutLine('access apply --prune'),
  'user revoke': {
    command: ({ name }) => `user revoke ${name} writer`,
    stillWorks: { kit: [], invited: ['request'] },
    openOnEtcd: 'watches',
    endsRoles: true,
  },
  'an end date': {
    async command({ name }, { t, cluster }) {
      await runOk(t, cluster, 'user', 'grant', name, 'writer', '--until', '2099-01-31');
      cluster.writePlan((text) => text.replace('2099-01-31', '2020-01-31'));
      await recordPlan(cluster.dir);
      return 'upkeep';
    },
    stillWorks: { kit: [], invited: ['request'] },
    openOnEtcd: 'watches',
    endsRoles: true,
  },
} satisfies Record<string, Row>;

const wording: Readonly<Record<Exclude<Credential['kind'], Open>, RegExp>> = {
  certificate: /^ +certificate /gm,
  'revoked-certificate': /^error: the revoked certificate /gm,
  device: /^ +device /gm,
  password: /^ +password$/gm,
  invitation: /^ +invitation/gm,
  request: /^ +waiting request/gm,
  'sign-in': /^ +single sign-on|can sign in again/gm,
  'job-token': /^ +tokens of a CI job/gm,
};

const kindsNamedIn = (output: string): string[] =>
  Object.entries(wording).flatMap(([kind, pattern]) => output.match(pattern)?.map(() => kind) ?? []);

const kindsOf = (credentials: readonly string[]): string[] => credentials.map((name) => name.replace(/ \d$/, ''));

const openAccordingTo = (output: string, name: string): string =>
  new RegExp(`\\b${name}\\b.* etcd keeps serving (connections|watches) that were open`).exec(output)?.[1] ?? 'nothing';

/** The most that still works over what was opened with a credential that has ended. */
async function tryOpen({ open }: Holder, valid: readonly string[]): Promise<Open> {
  const ended = Object.entries(open).flatMap(([credential, probes]) => (valid.includes(credential) ? [] : probes));
  for (const { connection } of ended) if (await connection()) return 'connections';
  for (const { watch } of ended) if (await watch()) return 'watches';
  return 'nothing';
}

/** etcd reports its start time to the second. */
export const startTimeErrorMs = 1_000;
let count = 0;

export async function checkCell(
  setting: Setting,
  engine: Engine,
  title: keyof typeof rows,
  kind: HolderKind,
): Promise<void> {
  const { t, cluster, clients, portal } = setting;
  const row: Row = rows[title];
  const cell = `${title}, for a user of the kind ${kind}`;
  count += 1;
  const [holder] = await Promise.all([holders[kind](setting, `${kind}-${count}`), delay(startTimeErrorMs)]);
  const { name } = holder.kit;
  const shown = (await cluster.run(['user', 'show', name])).stdout;
  t.deepEqual(kindsNamedIn(shown), kindsOf(Object.keys(holder.credentials)), `${cell}: ${shown}`);

  const { code, stdout, stderr } = await cluster.run([...(await row.command(holder.kit, setting)).split(' '), '--yes']);
  const said = stdout + stderr;
  t.is(code, 0, said);
  const expected = row.stillWorks[kind] ?? [];
  const open = engine === 'etcd' ? row.openOnEtcd : 'nothing';
  if (!row.endsRoles) t.deepEqual(kindsNamedIn(said), kindsOf(expected), `${cell}: ${said}`);
  t.is(openAccordingTo(said, name), open, `${cell}: ${said}`);
  t.is(openAccordingTo((await cluster.run(['status'])).stderr, name), open, `${cell}: status`);
  // The included store reads a new revocation list within a second.
  await eventually(`${cell}: ${open} open`, async () => (await tryOpen(holder, expected)) === open || undefined);

  if (open !== 'nothing') {
    t.regex(said, /to close them, restart m1: quorate restart/);
    await runOk(t, cluster, 'restart');
    t.is(await tryOpen(holder, expected), 'nothing', `${cell}: after the restart`);
    t.is(openAccordingTo((await cluster.run(['status'])).stderr, name), 'nothing', `${cell}: status after the restart`);
  }
  await eventually('the portal is connected', () => portal.history.synchronize().catch(() => undefined));
  const works: string[] = [];
  for (const [credential, probe] of Object.entries(holder.credentials)) if (await probe()) works.push(credential);
  t.deepEqual(works, expected, cell);
  clients.close();
}
