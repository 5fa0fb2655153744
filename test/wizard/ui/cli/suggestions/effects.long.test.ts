// Runs the hint of each wrong command line on one cluster, and checks that it does what was asked for.

import { X509Certificate } from 'node:crypto';
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { asUser, atPort, type Etcdctl, etcdctlFor, isAllowed, kitIn } from '../../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../../support/folders.ts';
import { appliedCluster, type TestCluster } from '../../../../support/local-cluster.ts';
import { requires } from '../../../../support/required-tools.ts';
import { shared } from '../../../../support/shared-fixture.ts';

const { serial } = requires('etcdctl');

interface Scene {
  readonly t: ExecutionContext;
  readonly cluster: TestCluster;
  /** Signs in as root. */
  readonly etcdctl: Etcdctl;
  /** Runs a valid command line, and returns its stdout. `TMP` stands for a temporary folder. */
  run(line: string): Promise<string>;
  /** Types the wrong command line, runs the command of its first hint, and returns that command's stdout. */
  follow(exitCode?: number): Promise<string>;
  file(name: string): string;
}

const siteOf = shared(async (t: ExecutionContext) => {
  const cluster = await appliedCluster(t, { keyType: 'ecdsa-p256' });
  t.is((await cluster.run(['apply', '--live', '--yes'])).code, 0);
  return { cluster, folder: temporaryFolder(t) };
});

const certificateOf = ({ cluster }: Scene, path: string): X509Certificate =>
  new X509Certificate(readFileSync(cluster.at(path)));

const serverCertificate = 'members/m1/etc/quorate/server.crt';

const may = ({ cluster }: Scene, user: string, ...request: readonly string[]): Promise<boolean> =>
  isAllowed(asUser(cluster, user), ...request);

/** The copy of the kit is rejected afterwards, and the kit in DIR works. */
async function replacesKit(scene: Scene): Promise<void> {
  const { t, cluster } = scene;
  const stolen = join(temporaryFolder(t), 'app');
  cpSync(cluster.at('users/app'), stolen, { recursive: true });
  await scene.follow();
  t.false(await isAllowed(atPort(cluster.members[0]?.clientPort, kitIn(stolen, 'app')), 'get', '/app/a'));
  t.true(await may(scene, 'app', 'get', '/app/a'));
}

async function replacesServerKey(scene: Scene): Promise<void> {
  const before = certificateOf(scene, serverCertificate).publicKey;
  await scene.follow();
  scene.t.false(certificateOf(scene, serverCertificate).publicKey.equals(before));
}

const addsName = (name: string) => async (scene: Scene) => {
  await scene.follow();
  scene.t.is(certificateOf(scene, serverCertificate).checkHost(name), name);
};

const approves = (name: string) => async (scene: Scene) => {
  await scene.run(`user request ${name} --out TMP`);
  await scene.follow();
  const kit = { ...asUser(scene.cluster, name), key: scene.file(`${name}.key`) };
  scene.t.true(await isAllowed(kit, 'get', '/app/a'));
};

const prints =
  (expected: RegExp) =>
  async ({ t, follow }: Scene) =>
    void t.regex(await follow(), expected);

/** Later rows use the users, keys and files of earlier ones. */
const rows: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  'user rotate app': replacesKit,
  'cert revoke app --reissue': replacesKit,
  'user revoke app': replacesKit,
  'kit revoke app': replacesKit,
  'device lost app': replacesKit,
  'device revoke app': replacesKit,
  'cert rotate m1': replacesServerKey,
  'cert add-san a.test': addsName('a.test'),
  'cert renew m1 --san b.test': addsName('b.test'),
  'cert sign TMP/dee.csr --role writer': approves('dee'),
  'user add eve --request TMP/eve.csr --role writer': approves('eve'),
  async 'user import TMP/people.csv'(scene) {
    writeFileSync(scene.file('people.csv'), 'name,role,until\nann,writer,2090-01-31\n');
    await scene.follow();
    scene.t.true(await may(scene, 'ann', 'get', '/app/a'));
  },
  async 'user extend ann --until 2091-01-31'({ t, follow, run }) {
    await follow();
    t.like(JSON.parse(await run('user show ann --json')).grants, [
      { role: 'writer', until: '2091-02-01T00:00:00.000Z' },
    ]);
  },
  async 'role add shop --permission read --prefix /shop/'(scene) {
    await scene.follow();
    await scene.run('user grant ann shop');
    scene.t.true(await may(scene, 'ann', 'get', '/shop/a'));
    scene.t.false(await may(scene, 'ann', 'put', '/shop/a', '1'));
  },
  async 'role grant-permission shop write /shop/ --prefix'(scene) {
    await scene.follow();
    scene.t.true(await may(scene, 'ann', 'put', '/shop/a', '1'));
  },
  async 'user disable ann'(scene) {
    await scene.follow();
    for (const key of ['/app/a', '/shop/a']) scene.t.false(await may(scene, 'ann', 'get', key));
  },
  async 'delete user ann'({ t, follow, etcdctl }) {
    await follow();
    t.notRegex(await etcdctl('user', 'list'), /^ann$/m);
  },
  async 'usr add bob --rol writer'(scene) {
    await scene.follow();
    scene.t.true(await may(scene, 'bob', 'put', '/app/a', '1'));
  },
  async 'revoke cert bob'(scene) {
    await scene.follow();
    scene.t.false(await may(scene, 'bob', 'get', '/app/a'));
    await scene.run('user remove bob');
  },
  async 'user add ops --admin'(scene) {
    await scene.follow();
    scene.t.true(await may(scene, 'ops', 'user', 'list'));
  },
  'access explain /app/a': prints(/^(?!.*^bob ).*^dee +readwrite/ms),
  'get users': prints(/^dee /m),
  'get roles': prints(/^shop /m),
  'get members': prints(/\bm1\b/),
  'kv list': prints(/^\/app\/a$.*^\/shop\/a$/ms),
  'kv list /shop/': prints(/^\/shop\/a\n$/),
  async 'backup TMP/a.db'({ t, follow, run }) {
    await follow();
    t.regex(await run('snapshot status TMP/a.db'), /revision/i);
  },
  'backup list': prints(/a\.db /),
  async 'del /app/a'({ t, follow, etcdctl }) {
    await follow();
    t.is(await etcdctl('get', '/app/a'), '');
  },
  async 'backup restore TMP/a.db'({ t, follow, etcdctl }) {
    await follow();
    t.is(await etcdctl('get', '/app/a'), '/app/a\n1\n');
  },
  async 'config set pki.certDays 90'(scene) {
    await scene.follow();
    await scene.run('user add cy --role writer');
    const { validToDate } = certificateOf(scene, 'users/cy/cy.crt');
    scene.t.is(Math.round((validToDate.getTime() - Date.now()) / 86_400_000), 90);
  },
  async 'apply --dry-run'({ t, cluster, follow, etcdctl }) {
    const plan = readFileSync(cluster.at('quorate.yaml'), 'utf8');
    writeFileSync(cluster.at('quorate.yaml'), plan.replaceAll('/shop/', '/market/'));
    t.regex(await follow(2), /\/market\//);
    t.notRegex(await etcdctl('role', 'get', 'shop'), /market/);
    writeFileSync(cluster.at('quorate.yaml'), plan);
  },
  async 'apply --max-request-bytes=2000'({ t, follow, etcdctl }) {
    await follow();
    await t.throwsAsync(etcdctl('put', '/app/large', 'x'.repeat(5000)), { message: /too large/ });
  },
  async 'rotate ca'(scene) {
    await scene.follow();
    scene.t.is(readFileSync(scene.cluster.at('users/app/ca.crt'), 'utf8').match(/BEGIN CERT/g)?.length, 2);
    await scene.run('cert rotate-ca --cancel');
  },
  async 'member stop m1'({ t, cluster, follow, run }) {
    await follow();
    t.is(cluster.pid('m1'), undefined);
    await run('up --detach');
  },
  async 'reboot m1'({ t, cluster, follow }) {
    const before = cluster.pid('m1');
    await follow();
    t.not(cluster.pid('m1') ?? before, before);
  },
  async stop({ t, cluster, follow }) {
    await follow();
    t.is(cluster.pid('m1'), undefined);
    t.true(existsSync(cluster.at('data/m1')));
  },
  async start({ t, follow, etcdctl }) {
    await follow();
    t.is(await etcdctl('get', '/app/a'), '/app/a\n1\n');
  },
};

/** Splits a printed command into its arguments, none of which has a space or a quote. */
const argumentsOf = (line: string): string[] => line.split(' ').map((word) => word.replaceAll("'", ''));

for (const [typed, check] of Object.entries(rows))
  serial(`the hint does the job: ${typed}`, async (t) => {
    const { cluster, folder } = await siteOf(t);
    const attempt = (line: string) => cluster.run(argumentsOf(line.replaceAll('TMP', folder)));
    const run = async (line: string, exitCode = 0): Promise<string> => {
      const { code, stdout, stderr } = await attempt(`${line} --yes`);
      t.is(code, exitCode, `${line}\n${stderr}`);
      return stdout;
    };
    const follow = async (exitCode?: number): Promise<string> => {
      const { code, stderr } = await attempt(typed);
      t.not(code, 0);
      const [, line = ''] = /^hint: .*: quorate (.*)$/m.exec(stderr) ?? [];
      t.not(line, '', stderr);
      return run(line, exitCode);
    };
    const etcdctl = etcdctlFor(asUser(cluster, 'root'));
    await check({ t, cluster, etcdctl, run, follow, file: (name) => join(folder, name) });
  });

serial('the note of a revocation gives the user a kit that works', async (t) => {
  const { cluster } = await siteOf(t);
  const { stderr } = await cluster.run(['cert', 'revoke', 'app', '--yes']);
  const [, line = ''] = /: quorate (user reset app .*)$/m.exec(stderr) ?? [];
  t.like(await cluster.run([...argumentsOf(line), '--yes']), { code: 0 }, stderr);
  t.true(await isAllowed(asUser(cluster, 'app'), 'get', '/app/a'));
});
