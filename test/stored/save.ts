// Saves what a release writes, as an archive in test/stored/archives/. README.md has the command.

import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import type { ExecutionContext } from 'ava';
import { etcdctlFor } from '../support/etcdctl.ts';
import { execute } from '../support/programs.ts';
import { signInLink } from '../wizard/portal/kits.ts';
import { runningProvider } from '../wizard/portal/provider.ts';
import { archiveOf, clockAt, type Facts, Site, savedAt } from './site.ts';

const [name = '', bin = '', isInside] = process.argv.slice(2);
const [, minor = '0', scenario = 'users'] = /^\d+\.(\d+)\.\d+(?:-(\w+))?$/.exec(name) ?? [];
const since = (first: number): boolean => Number(minor) >= first;
const site = new Site('/srv/demo', bin);
const teardowns: (() => unknown)[] = [];

const applications = [
  ['scoped', 'patroni', '/db/shop/'],
  ['dns', 'coredns', since(8) ? '/dns/' : '/team/dns/'],
  ['edge', 'traefik', 'edge'],
  ['api', 'kubernetes', '/k8s/'],
] as const;

async function startCluster(port: number, moreFields = ''): Promise<void> {
  mkdirSync(site.at('quorate'), { recursive: true });
  writeFileSync(
    site.at('quorate/quorate.yaml'),
    `version: 1
cluster: { name: demo, engine: included }
members:
  - { name: m1, host: 127.0.0.1, clientPort: ${port}, peerPort: ${port + 1} }
access:
  roles: [{ name: writer, permissions: [{ access: readwrite, prefix: /app/ }] }]
  users: [{ name: app, roles: [writer] }]
${moreFields}`,
  );
  teardowns.push(() => site.runOk('quorate down'));
  await site.runOk(`quorate apply ${since(9) ? '--yes' : ''}`, 'quorate up --detach', 'mkdir -m 700 kits');
  await etcdctlFor(site.asUser('app'))('put', '/app/saved', name);
  await site.runOk('quorate user add leaked --role writer', 'cp -r quorate/users/leaked kits/');
  await site.runOk('quorate cert revoke leaked --reason key-compromise --yes');
}

const invite = async (user: string): Promise<NonNullable<Facts['invitation']>> => {
  const printed = JSON.parse(await site.runOk(`quorate invite ${user} --role writer --json`));
  const { link, code } = printed.invitations?.[0] ?? printed;
  return { link, code };
};

const join = (user: string, { link, code }: NonNullable<Facts['invitation']>): Promise<string> =>
  site.runOk(`CODE='${code}' quorate join '${link}' --code-env CODE --out kits/${user}`);

async function addAdmin(): Promise<string> {
  const identity = await generateX25519Identity();
  appendFileSync(site.at('admin.txt'), `${identity}\n`, { mode: 0o600 });
  return `admins: [{ name: ann, key: ${await identityToRecipient(identity)} }]\n`;
}

async function addPortalUsers(environment: NodeJS.ProcessEnv, url: string): Promise<Pick<Facts, 'invitation'>> {
  teardowns.push(await new Site(site.folder, bin, environment).startPortal());
  for (const user of ['invited', 'left']) await join(user, await invite(user));
  await join('sso', await signInLink({ home: '/tmp', url }, 'sso'));
  await site.runOk('quorate user remove left --yes');
  return { invitation: await invite('late') };
}

/** Each starts a cluster. The first port is fixed in the archive, so it lies below the range of `freePort`. */
const scenarios: Record<string, (port: number) => Promise<Omit<Facts, 'access'>>> = {
  async users(port) {
    const context = { teardown: (step: () => unknown) => teardowns.push(step) } as unknown as ExecutionContext;
    const { directory, signIn } = await runningProvider(context, false, port + 4);
    directory.set('sso', { groups: ['dev'] });
    const url = `https://localhost:${port + 3}`;
    await signIn.start(`${url}/sign-in/callback`);
    const portal = `portal: ${JSON.stringify({ host: 'localhost', port: port + 3, signIn: signIn.settings })}\n`;
    await startCluster(port, (since(1) ? portal : '') + (since(2) ? await addAdmin() : ''));
    await site.runOk('quorate user add removed --role writer', 'cp -r quorate/users/removed kits/');
    await site.runOk('quorate user remove removed --yes');
    if (since(2)) await site.runOk('quorate user add dated --role writer', 'quorate user grant dated root --until 30d');
    for (const [user, application, prefix] of since(6) ? applications : [])
      await site.runOk(`quorate user add ${user} --for ${application} --readwrite ${prefix}`);
    const facts = since(1) ? await addPortalUsers(signIn.environment, url) : {};
    await site.runOk('quorate snapshot save snapshot.db');
    if (!since(2)) return facts;
    const { fingerprint } = JSON.parse((await site.run('quorate status --json')).stdout);
    appendFileSync(site.at('admin.txt'), `# ${fingerprint}\n`);
    return { ...facts, grants: JSON.parse(await site.runOk('quorate access history --json')).grants };
  },
  async restored(port) {
    await startCluster(port);
    await site.runOk('quorate snapshot save snapshot.db', 'quorate down', 'rm -r quorate/data');
    await site.runOk('quorate snapshot restore snapshot.db', 'quorate up --detach');
    await site.runOk(`quorate member add m2 127.0.0.1:${port + 3},${port + 4} --yes`);
    return {};
  },
  async rotating(port) {
    await startCluster(port);
    await site.runOk('quorate cert rotate-ca --yes');
    return {};
  },
  async p384(port) {
    await startCluster(port, `pki: { keyType: ecdsa-p384 }\nportal: { host: localhost, port: ${port + 3} }\n`);
    teardowns.push(await site.startPortal());
    await join('invited', await invite('invited'));
    return {};
  },
};

async function save(): Promise<void> {
  mkdirSync(site.folder);
  const port = 10_000 + Number(minor) * 50 + Object.keys(scenarios).indexOf(scenario) * 10;
  try {
    const facts = { ...(await scenarios[scenario]?.(port)), access: await site.readAccess() };
    writeFileSync(site.at('facts.json'), JSON.stringify(facts, undefined, 2));
  } finally {
    for (const step of teardowns.toReversed()) await step();
  }
  // The compile cache has the paths of the release's files.
  await execute('tar', [
    '--sparse',
    '--numeric-owner',
    '--exclude=./.cache',
    '-czf',
    archiveOf(name),
    '-C',
    site.folder,
    '.',
  ]);
}

/** Runs this file again, where no path, host name or date of this machine can reach the archive. */
async function saveInNamespace(): Promise<void> {
  const setUp = 'mount -t tmpfs none /srv && hostname workstation && exec env "$@"';
  const clock = Object.entries(clockAt(savedAt)).map(([variable, value]) => `${variable}=${value}`);
  const again = [process.execPath, ...process.argv.slice(1), 'inside'];
  await execute('unshare', ['--mount', '--uts', 'sh', '-c', setUp, 'sh', ...clock, ...again]);
}

await (isInside === undefined ? saveInNamespace() : save());
