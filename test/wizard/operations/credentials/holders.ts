// A user of each kind, with every credential that such a user can have.

import { cpSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { portalLink } from '../../../../wizard/operations/portal/contact.ts';
import { runHere } from '../../../support/quorate.ts';
import type { PortalHere } from '../../portal/here.ts';
import { fileOf, invitationOf, inviteAndJoin, type Kit, runOk, signedIn, signInLink } from '../../portal/kits.ts';
import type { Probe, TestClients } from './clients.ts';

export interface Setting extends PortalHere {
  readonly t: ExecutionContext;
  readonly clients: TestClients;
  /** Creates an account at the provider. */
  readonly addAccount?: (name: string) => void;
  readonly leaveGroups?: (name: string) => void;
  readonly signJobToken?: () => Promise<string>;
}

export interface Holder {
  /** The one that commands revoke if they name a single certificate or device. */
  readonly kit: Kit;
  /** By a name that begins with the kind of the credential. */
  readonly credentials: Readonly<Record<string, Probe>>;
  /** What is open before the command, by the credential that it was opened with. */
  readonly open: Readonly<Record<string, { readonly connection: Probe; readonly watch: Probe }>>;
}

async function openWith({ t, clients }: Setting, ...how: Parameters<TestClients['watch']>) {
  const connection = clients.connection(...how);
  t.true(await connection(), 'the connection works at first');
  return { connection, watch: await clients.watch(...how) };
}

/** Whether the portal exchanges a secret for a kit that writes. */
async function enrols({ home, clients }: Setting, name: string, link: string, option: string, secret: string) {
  const variable = `SECRET_${crypto.randomUUID().slice(0, 8)}`;
  const folder = join(home, variable);
  process.env[variable] = secret;
  const { code } = await runHere(['join', link, option, variable, '--out', folder]);
  return code === 0 && clients.newConnections({ name, folder })();
}

/** A device has access if its certificate has, or a renewed one. */
const deviceProbe =
  ({ clients }: Setting, kit: Kit): Probe =>
  async () => {
    const writes = clients.newConnections(kit);
    return (await writes()) || ((await runHere(['user', 'renew', kit.folder])).code === 0 && writes());
  };

export const jobUser = 'ci';

export const holders = {
  async kit(setting, name) {
    const { t, cluster, home, clients } = setting;
    await runOk(t, cluster, 'user', 'add', name, '--role', 'writer', '--password');
    const kit = { name, folder: join(home, name) };
    cpSync(cluster.at(`users/${name}`), kit.folder, { recursive: true });
    const second = { name, folder: join(home, `${name}-second`) };
    await runOk(t, cluster, 'cert', 'issue', 'client', name, '--out', second.folder);
    const login = { username: name, password: fileOf(kit, `${name}.password`).trim() };
    const [signedInOnce, token] = [await openWith(setting, clients.bystander, login), await clients.token(login)];
    t.true(await token(), 'the token works at first');
    const connection = async () => (await token()) || signedInOnce.connection();
    return {
      kit,
      credentials: {
        certificate: clients.newConnections(kit),
        'certificate 2': clients.newConnections(second),
        password: clients.newConnections(clients.bystander, login),
      },
      open: { certificate: await openWith(setting, kit), password: { ...signedInOnce, connection } },
    };
  },

  async invited(setting, name) {
    const { t, cluster } = setting;
    const [kit, second] = [await inviteAndJoin(t, setting, name), await inviteAndJoin(t, setting, name)];
    const { link, code } = await invitationOf(t, cluster, name);
    t.is((await runHere(['user', 'request', kit.folder, '--role', 'root', '--reason', 'work'])).code, 0);
    return {
      kit,
      credentials: {
        device: deviceProbe(setting, kit),
        'device 2': deviceProbe(setting, second),
        invitation: () => enrols(setting, name, link, '--code-env', code),
        request: async () => (await cluster.run(['user', 'approve', name, '--yes'])).code === 0,
      },
      open: { device: await openWith(setting, kit) },
    };
  },

  async sso(setting, name) {
    setting.addAccount?.(name);
    const kit = await signedIn(setting.t, setting, name);
    const signsIn: Probe = async () => {
      const admitted = await signInLink(setting, name).catch(() => undefined);
      return admitted !== undefined && enrols(setting, name, admitted.link, '--code-env', admitted.code);
    };
    return {
      kit,
      credentials: { device: deviceProbe(setting, kit), 'sign-in': signsIn },
      open: { device: await openWith(setting, kit) },
    };
  },

  async job(setting) {
    const { t, home, portal, clients, signJobToken = async () => '' } = setting;
    const link = portalLink(portal.files.contact, '/');
    const kit = { name: jobUser, folder: join(home, jobUser) };
    process.env.JOB_TOKEN = await signJobToken();
    t.is((await runHere(['join', link, '--token-env', 'JOB_TOKEN', '--out', kit.folder])).code, 0);
    return {
      kit,
      credentials: {
        certificate: clients.newConnections(kit),
        'job-token': async () => enrols(setting, jobUser, link, '--token-env', await signJobToken()),
      },
      open: { certificate: await openWith(setting, kit) },
    };
  },
} satisfies Record<string, (setting: Setting, name: string) => Promise<Holder>>;
