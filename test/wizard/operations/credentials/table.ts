// Every command that ends access, with what still works afterwards for each kind of user.

import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { deviceIdOf } from '../../../../wizard/access/records/devices.ts';
import { openCluster } from '../../../../wizard/library/open.ts';
import type { Cluster } from '../../../../wizard/library/types.ts';
import type { Credential } from '../../../../wizard/operations/credentials/list.ts';
import { withoutUser, withPermissions } from '../../../../wizard/plan/edit-text.ts';
import { recordPlan } from '../../../support/record.ts';
import { eventually, until } from '../../../support/wait.ts';
import { fileOf, type Kit, runOk } from '../../portal/kits.ts';
import { type Holder, holders, type Setting } from './holders.ts';

export type HolderKind = keyof typeof holders;
export type Engine = 'included' | 'etcd';
type Open = 'nothing' | 'watches' | 'connections';

type Ending = string | ((cluster: Cluster) => Promise<unknown>);

interface Row {
  /**
   * Prepares the command.
   * @returns its arguments, or a call of the library
   */
  command(kit: Kit, setting: Setting): Ending | Promise<Ending>;
  /** For the kinds of users that the command applies to. */
  readonly stillWorks: Partial<Record<HolderKind, readonly string[]>>;
  /** What etcd still serves afterwards. By default nothing. */
  readonly openOnEtcd?: Open;
  /** Set if it does not list what still works, as after a change of roles. */
  readonly listsNothing?: true;
  /** Set if no command ends the access, so that nothing is printed. */
  readonly isUnattended?: true;
}

const certificateOf = (kit: Kit): X509Certificate => new X509Certificate(fileOf(kit, `${kit.name}.crt`));

const withoutLine = (command: string): Row => ({
  command({ name }, { cluster }) {
    cluster.writePlan((text) => withoutUser(text, name));
    return command;
  },
  stillWorks: { kit: [], invited: [] },
});

/** Moves the user from the shared role to one of their own, which `command` then narrows. */
const withOwnRole = (command: Row['command']): Row => ({
  async command(kit, setting) {
    const run = (line: string) => runOk(setting.t, setting.cluster, ...line.split(' '));
    await run(`role add own-${kit.name} --readwrite /app/`);
    await run(`user grant ${kit.name} own-${kit.name}`);
    // The user still reads the same keys, so this needs no restart, and no --yes.
    await run(`user revoke ${kit.name} writer`);
    return command(kit, setting);
  },
  stillWorks: { kit: [] },
  listsNothing: true,
});

const narrowing =
  (ending: Ending): Row['command'] =>
  ({ name }, { cluster }) => {
    const permissions = [{ access: 'read', prefix: '/other/' } as const];
    cluster.writePlan((text) => withPermissions(text, { name: `own-${name}`, permissions }));
    return ending;
  };

export const rows = {
  'user remove': {
    command: ({ name }) => `user remove ${name}`,
    stillWorks: { kit: [], invited: [], sso: [] },
  },
  'device revoke': {
    command: (kit) => `device revoke ${deviceIdOf(certificateOf(kit).publicKey)}`,
    stillWorks: { invited: ['device 2', 'invitation'], sso: ['sign-in'] },
  },
  'cert revoke SERIAL': {
    command: (kit) => `cert revoke ${certificateOf(kit).serialNumber}`,
    stillWorks: { kit: ['certificate 2', 'password'], invited: ['device 2', 'invitation'], sso: ['sign-in'] },
  },
  'cert revoke NAME': {
    command: ({ name }) => `cert revoke ${name}`,
    stillWorks: { kit: ['password'], invited: ['invitation'], sso: ['sign-in'], job: ['job-token'] },
  },
  'a compromised key': {
    command: ({ name }) => `cert revoke ${name} --reason key-compromise`,
    stillWorks: { kit: [], invited: ['invitation'], sso: ['sign-in'] },
  },
  apply: withoutLine('apply'),
  'access apply --prune': withoutLine('access apply --prune'),
  'user revoke': {
    command: ({ name }) => `user revoke ${name} writer`,
    stillWorks: { kit: [], invited: ['request'] },
    listsNothing: true,
  },
  'user revoke --no-restart': {
    command: ({ name }) => `user revoke ${name} writer --no-restart`,
    stillWorks: { kit: [] },
    openOnEtcd: 'watches',
    listsNothing: true,
  },
  'cert revoke --no-restart': {
    command: ({ name }) => `cert revoke ${name} --no-restart`,
    stillWorks: { kit: ['password'] },
    openOnEtcd: 'connections',
  },
  'user passwd': {
    command: ({ name }) => `user passwd ${name}`,
    stillWorks: { kit: ['certificate', 'certificate 2'] },
    listsNothing: true,
  },
  'role revoke': withOwnRole(({ name }) => `role revoke own-${name} --readwrite /app/`),
  'a role that the plan narrows': withOwnRole(narrowing('apply')),
  'a narrowed role and access apply': withOwnRole(narrowing('access apply')),
  'a narrowed role and bootstrap': withOwnRole(narrowing('bootstrap')),
  'a narrowed role and up': withOwnRole(narrowing('up --detach')),
  "the library's apply": withOwnRole(narrowing((cluster) => cluster.apply())),
  "the library's revoke": withOwnRole(
    ({ name }) =>
      (cluster) =>
        cluster.revoke(name, { readwrite: ['/app/'] }),
  ),
  "the library's removeUser": {
    command:
      ({ name }) =>
      (cluster) =>
        cluster.removeUser(name),
    stillWorks: { kit: [] },
  },
  'an end date': {
    async command({ name }, { t, cluster }) {
      await runOk(t, cluster, 'user', 'grant', name, 'writer', '--until', '2099-01-31');
      cluster.writePlan((text) => text.replace('2099-01-31', '2020-01-31'));
      await recordPlan(cluster.dir);
      return 'upkeep';
    },
    stillWorks: { kit: [], invited: ['request'] },
    listsNothing: true,
    isUnattended: true,
  },
  'an end date that passes': {
    async command({ name }, { t, cluster }) {
      const end = new Date(Date.now() + 10_000);
      await runOk(t, cluster, 'user', 'grant', name, 'writer', '--until', end.toISOString());
      return () => delay(+end + 5_000 - Date.now());
    },
    stillWorks: { kit: [] },
    listsNothing: true,
    isUnattended: true,
  },
  "the portal's check of a user who has left": {
    command:
      ({ name }, { portal, leaveGroups }) =>
      async () => {
        leaveGroups?.(name);
        await portal.signIn?.refresh(name).catch(() => undefined);
      },
    stillWorks: { sso: [] },
    listsNothing: true,
    isUnattended: true,
  },
} satisfies Record<string, Row>;

const wording: Readonly<Record<Exclude<Credential['kind'], Open>, RegExp>> = {
  certificate: /^ +certificate /gm,
  'revoked-certificate': /^error: the revoked certificate /gm,
  device: /^ +device /gm,
  password: /^ +password$/gm,
  invitation: /^ +invitation/gm,
  request: /^ +waiting request/gm,
  'sign-in': /^ +single sign-on/gm,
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

/** @returns The output of a command that has succeeded. */
async function end({ t, cluster }: Setting, ending: Ending): Promise<string> {
  if (typeof ending !== 'string') return ending(await openCluster({ dir: cluster.dir })).then(() => '');
  const { code, stdout, stderr } = await cluster.run([...ending.split(' '), '--yes']);
  t.is(code, 0, stdout + stderr);
  return stdout + stderr;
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
  const shown = (await cluster.run(['user', 'show', name])).stdout.replace(/^ +Credentials/m, '');
  t.deepEqual(kindsNamedIn(shown), kindsOf(Object.keys(holder.credentials)), `${cell}: ${shown}`);

  const said = await end(setting, await row.command(holder.kit, setting));
  const expected = row.stillWorks[kind] ?? [];
  const open = engine === 'etcd' ? (row.openOnEtcd ?? 'nothing') : 'nothing';
  if (!row.listsNothing) t.deepEqual(kindsNamedIn(said), kindsOf(expected), `${cell}: ${said}`);
  if (row.isUnattended && engine === 'etcd') {
    const log = (): string => readFileSync(cluster.at('run/end-dates.out'), 'utf8');
    await until(`${cell}: the restart`, () => log().includes(`closed the watches of ${name}`), 180_000);
  }
  if (!row.isUnattended) {
    t.is(openAccordingTo(said, name), open, `${cell}: ${said}`);
    t.is(openAccordingTo((await cluster.run(['status'])).stderr, name), open, `${cell}: status`);
  }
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
