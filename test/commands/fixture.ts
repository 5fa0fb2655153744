import { createPrivateKey } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { ExecutionContext } from 'ava';
import { readAccess } from '../../wizard/access/live.ts';
import { journalFolderIn } from '../../wizard/access/records/journal.ts';
import { acceptsConnections } from '../../wizard/members/client/health.ts';
import { stopAllMembers } from '../../wizard/members/runtime/local/member-process.ts';
import { Portal } from '../../wizard/portal/server/portal.ts';
import { temporaryFolder } from '../support/folders.ts';
import { appliedCluster, rootClient, type TestCluster } from '../support/local-cluster.ts';
import { freePort } from '../support/ports.ts';
import { execute } from '../support/programs.ts';
import { type Ended, quorate, runHere } from '../support/quorate.ts';
import { fingerprintsIn } from '../support/refusals.ts';
import { vouchForCopy } from '../support/workspace.ts';
import { deviceOf, newKey } from '../wizard/access/admission/world.ts';

const passphrase = 'the right passphrase';

/** What a command can change. */
export interface Observation {
  readonly plan: string;
  /** The record of the applied plan. */
  readonly applied: string;
  /** The settings with which the first member starts. */
  readonly settings: string;
  readonly files: ReadonlyMap<string, unknown>;
  /** As the first member has it, at its original address. Undefined if it does not respond there. */
  readonly access: string | undefined;
  /** Differs once a member has been restarted, added or changed on its host. */
  readonly members: string;
}

export interface RunOptions {
  readonly passphrase?: string;
  /** Moves the command's clock. */
  readonly hoursLater?: number;
}

/** A cluster whose user app has the role writer, for /app/. */
export interface Fixture {
  run(line: string, options?: RunOptions): Promise<Ended>;
  /** The working folder and HOME of the commands. FILES stands for it. */
  readonly home: string;
  /** Begins a row: returns to the first state, and runs these commands. */
  begin(given: readonly string[]): Promise<void>;
  /** Returns to the beginning of the row. */
  reset(state: 'running' | 'stopped'): Promise<void>;
  editPlan(edit: (text: string) => string): void;
  encryptCa(): void;
  observe(): Promise<Observation>;
}

const setUpLines = [
  'apply',
  'up --detach',
  'user add ann --role writer --password',
  'user add bob --read /bob/',
  'role add unused --read /unused/',
];

async function readStore(t: ExecutionContext, cluster: TestCluster) {
  const [{ clientPort = 0 } = {}] = cluster.members;
  if (!(await acceptsConnections({ host: '127.0.0.1', clientPort }, 5_000))) return undefined;
  const client = rootClient(t, cluster);
  const { users, roles } = await readAccess(client, AbortSignal.timeout(30_000));
  const { length: size } = await client.memberList();
  client.close();
  return { access: JSON.stringify([[...users], [...roles]]), size };
}

/** Through a portal in this process. */
export async function useInvitation(dir: string, { link, code }: { link: string; code: string }): Promise<void> {
  const folders = { folder: join(dir, 'portal'), journalFolder: journalFolderIn(dir) };
  const portal = await Portal.open({ ...folders, now: () => new Date(), log: () => {} });
  const device = { ...deviceOf(newKey()), device: 'laptop' };
  await portal.enrolment.join(basename(new URL(link).pathname), { code }, device).finally(() => portal.close());
}

/** With OpenSSL's default number of iterations. Those of `cert passphrase` would add a second to every command. */
export function encryptCaKeys(dir: string): void {
  for (const path of ['pki', 'pki-next', 'pki-old'].map((folder) => join(dir, folder, 'ca.key')).filter(existsSync)) {
    const key = createPrivateKey({ key: readFileSync(path), passphrase });
    writeFileSync(path, key.export({ type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase }));
  }
}

export const environmentFor = (line: string, secret = passphrase): NodeJS.ProcessEnv =>
  line === 'cert passphrase' ? { QUORATE_CA_NEW_PASSPHRASE: passphrase } : { QUORATE_CA_PASSPHRASE: secret };

export async function inHome(home: string, work: () => Promise<Ended>): Promise<Ended> {
  const previous = process.cwd();
  process.env.HOME = home;
  process.chdir(home);
  return work().finally(() => process.chdir(previous));
}

/** One member on this machine. */
export async function localFixture(t: ExecutionContext): Promise<Fixture> {
  const home = temporaryFolder(t);
  const cluster = await appliedCluster(t, { dir: join(home, 'quorate'), keyType: 'ecdsa-p256' });
  const second = `127.0.0.1:${await freePort()},${await freePort()}`;
  const run = (line: string, { passphrase: secret, hoursLater = 0 }: RunOptions = {}): Promise<Ended> => {
    const words = line.split(' ').map((word) => word.replace('FILES', home).replace('SECOND', second));
    const args = [...words, '--yes', '--dir', cluster.dir];
    const environment = environmentFor(line, secret);
    return inHome(home, () =>
      line.includes('-stdin')
        ? quorate(args, 'a chosen password', environment)
        : runHere(args, hoursLater / 24, environment),
    );
  };
  let output = '';
  const prepare = async (line: string): Promise<void> => {
    if (line === 'JOIN') return useInvitation(cluster.dir, JSON.parse(output).invitations[0]);
    const { code, stdout, stderr } = await run(line);
    output = stdout;
    if (code !== 0) throw new Error(`${line}: ${stderr}`);
  };
  const observe = async (): Promise<Observation> => {
    const store = await readStore(t, cluster);
    return {
      plan: readFileSync(cluster.at('quorate.yaml'), 'utf8'),
      applied: readFileSync(cluster.at('applied.yaml'), 'utf8'),
      settings: readFileSync(cluster.at('members/m1/etc/quorate/member.env'), 'utf8'),
      files: new Map(fingerprintsIn(cluster.dir)),
      access: store?.access,
      members: `${store?.size} ${cluster.pid('m1')}`,
    };
  };
  writeFileSync(join(home, 'people.csv'), 'name,roles\nlee,writer\nmax,writer\n');
  const save = async (lines: readonly string[]): Promise<string> => {
    for (const line of [...lines, 'down']) await prepare(line);
    const copy = temporaryFolder(t);
    await execute('cp', ['-a', `${home}/.`, copy]);
    return copy;
  };
  let untouched: unknown;
  const restore = async (copy: string): Promise<void> => {
    untouched = undefined;
    await stopAllMembers(cluster.dir);
    rmSync(home, { recursive: true });
    await execute('cp', ['-a', copy, home]);
  };
  const first = await save([...setUpLines, 'user request joe --out FILES']);
  let ofRow = first;
  const observeAll = async (): Promise<unknown> => [await observe(), readdirSync(home)];
  return {
    home,
    run,
    observe,
    editPlan: cluster.writePlan,
    encryptCa: () => encryptCaKeys(cluster.dir),
    async begin(given) {
      await restore(first);
      await vouchForCopy(cluster.dir);
      ofRow = given.length === 0 ? first : await save(['up --detach', ...given]);
    },
    async reset(state) {
      if (state === 'stopped') return restore(ofRow);
      if (untouched !== undefined && isDeepStrictEqual(untouched, await observeAll())) return;
      await restore(ofRow);
      await vouchForCopy(cluster.dir);
      await prepare('up --detach');
      untouched = await observeAll();
    },
  };
}
