import assert from 'node:assert';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import type { Download } from 'playwright-core';
import { quoteShell } from '#templates';
import { isAllowed } from '../../support/etcdctl.ts';
import type { TestCluster } from '../../support/local-cluster.ts';
import { runHere } from '../../support/quorate.ts';
import { type ShellResult, shell } from '../../support/shell.ts';
import { eventually } from '../../support/wait.ts';
import type { TestPortal as AnyPortal, Invitation } from './portal.ts';
import { pathWithSchedulers } from './scheduler-stand-ins.ts';

type TestPortal = Pick<AnyPortal, 'cluster' | 'home' | 'url'>;

/** A client kit on a user's machine. */
export interface Kit {
  readonly name: string;
  readonly folder: string;
}

/**
 * Runs a command that has to succeed.
 * @returns its messages
 */
export async function runOk(t: ExecutionContext, cluster: TestCluster, ...args: readonly string[]): Promise<string> {
  const { code, stderr } = await cluster.run(args);
  t.is(code, 0, `${args.join(' ')}: ${stderr}`);
  return stderr;
}

let count = 0;

/** Uses an invitation, in a new folder. */
export async function joinWith(t: ExecutionContext, { home }: TestPortal, link: string, code: string): Promise<string> {
  count += 1;
  const [folder, variable] = [join(home, `kit${count}`), `CODE_${count}`];
  process.env[variable] = code;
  const joined = await runHere(['join', link, '--code-env', variable, '--out', folder]);
  t.is(joined.code, 0, joined.stderr);
  return folder;
}

/** Invites one user. */
export async function invitationOf(
  t: ExecutionContext,
  cluster: TestCluster,
  ...args: readonly string[]
): Promise<Invitation> {
  const [invitation] = (await jsonOf<{ invitations: Invitation[] }>(t, cluster, 'invite', ...args)).invitations;
  assert(invitation);
  return invitation;
}

/** Invites a user, who joins. */
export async function inviteAndJoin(
  t: ExecutionContext,
  portal: TestPortal,
  name: string,
  role = 'writer',
): Promise<Kit> {
  const { link, code } = await invitationOf(t, portal.cluster, name, '--role', role);
  return { name, folder: await joinWith(t, portal, link, code) };
}

/**
 * Whether etcdctl can write with a kit, on a new connection.
 * @throws if the cluster is unavailable
 */
export const writes = (kit: Kit): Promise<boolean> => isAllowed({ kit }, 'put', '/app/x', 'y');

export const isRejected = async (kit: Kit): Promise<boolean> => !(await writes(kit));

export const runRenewal = ({ folder }: Kit): Promise<ShellResult> => shell(`sh ${quoteShell(folder)}/renew.sh`);

/** The status 400 is for a user without a role. The script of the first release prints curl's message. */
const refusal = /the certificate \(40[13]\)|\(400\): .*is not renewed|returned error: 40[13]/;

/**
 * Whether the portal renews a kit, or refuses to.
 * @throws for any other failure, such as a portal that is down
 */
export async function canRenew(kit: Kit): Promise<boolean> {
  const { failed, stderr } = await runRenewal(kit);
  assert(!failed || refusal.test(stderr), `the renewal of ${kit.name} failed without a refusal: ${stderr}`);
  return !failed;
}

/** Waits for a portal that has to reconnect to the store. */
export const untilRenewed = (kit: Kit): Promise<boolean> =>
  eventually(`${kit.name} renews`, async () => !(await runRenewal(kit)).failed || undefined);

/** The status of a request with the certificate of a kit. */
export async function statusOf({ folder, name }: Kit, url: string, method = 'GET'): Promise<string> {
  const tls = `--cert ${folder}/${name}.crt --key ${folder}/${name}.key`;
  return (await shell(`curl -sk -X ${method} ${tls} -o /dev/null -w '%{http_code}' ${url}`)).stdout;
}

/**
 * Saves a snapshot.
 * @returns what restores it as the manual says, and gives the messages of `quorate up`
 */
export async function snapshotOf(t: ExecutionContext, cluster: TestCluster): Promise<() => Promise<string>> {
  const file = cluster.at('../snapshot.db');
  await runOk(t, cluster, 'snapshot', 'save', file);
  return async () => {
    await runOk(t, cluster, 'down');
    rmSync(cluster.at('data'), { recursive: true });
    await runOk(t, cluster, 'snapshot', 'restore', file);
    return runOk(t, cluster, 'up', '--detach');
  };
}

/**
 * Signs in at the test provider with curl, as a browser would.
 * @returns the last page of the portal
 */
export async function signInPage({ home, url }: Pick<TestPortal, 'home' | 'url'>, account: string): Promise<string> {
  count += 1;
  const jar = join(home, `cookies${count}`);
  const curl = async (words: string) => (await shell(`curl -skL -b ${jar} -c ${jar} ${words}`)).stdout;
  let page = await curl(`${url}/sign-in`);
  for (let forms = 0; forms < 5; forms += 1) {
    const [, action] = /<form[^>]* action="([^"]*interaction[^"]*)"/.exec(page) ?? [];
    const [, prompt] = /name="prompt" value="(\w+)"/.exec(page) ?? [];
    if (action === undefined) break;
    page = await curl(`-d 'prompt=${prompt}&login=${account}&password=any' '${action}'`);
  }
  return page;
}

/** The digest of the portal's key, as its start page shows it. */
export const shownPin = async ({ url }: Pick<TestPortal, 'url'>): Promise<string | undefined> =>
  /#([\w-]{43})/.exec((await shell(`curl -sk ${url}/`)).stdout.split('<main')[1] ?? '')?.[1];

/**
 * Signs in at the test provider.
 * @returns what `quorate join` needs
 */
export async function signInLink(
  portal: Pick<TestPortal, 'home' | 'url'>,
  account: string,
): Promise<{ link: string; code: string }> {
  const page = await signInPage(portal, account);
  const [, id, code = ''] = /data-id="([^"]+)".*?name="code" value="([^"]+)"/s.exec(page) ?? [];
  assert(id, page.slice(-600));
  return { link: `${portal.url}/join/${id}#${await shownPin(portal)}`, code };
}

export async function signedIn(t: ExecutionContext, portal: TestPortal, name: string): Promise<Kit> {
  const { link, code } = await signInLink(portal, name);
  return { name, folder: await joinWith(t, portal, link, code) };
}

export const fileOf = ({ folder }: Kit, file: string): string => readFileSync(join(folder, file), 'utf8');

/** The folder that the lines of the last page install the kit in. */
export const pageKitFolder = ({ home }: TestPortal, lines: string): string =>
  join(home, /\. ~\/(\S+)\/load\.sh$/.exec(lines)?.[1] ?? '');

/** Like a browser, never overwrites an earlier download. */
export async function saveDownload({ home }: TestPortal, download: Download): Promise<void> {
  const path = join(home, 'Downloads', download.suggestedFilename());
  await download.saveAs(existsSync(path) ? path.replace(/\.zip$/, ' (1).zip') : path);
}

/** Runs a line of the last page, with a stand-in for the scheduler. */
export const runPageLines = (
  { home, cluster }: TestPortal,
  lines: string,
  environment: NodeJS.ProcessEnv = {},
): Promise<ShellResult> =>
  shell(lines, { HOME: home, PATH: pathWithSchedulers(cluster.at('../schedulers')), ...environment });

/** Runs a command that has to succeed with `--json`. */
export async function jsonOf<Result = Record<string, Record<string, unknown>[]>>(
  t: ExecutionContext,
  cluster: TestCluster,
  ...args: readonly string[]
): Promise<Result> {
  const { code, stdout, stderr } = await cluster.run([...args, '--json']);
  t.is(code, 0, `${args.join(' ')}: ${stderr}`);
  return JSON.parse(stdout);
}

/**
 * Runs a command that has to fail.
 * @returns its messages
 */
export async function fails(t: ExecutionContext, cluster: TestCluster, ...args: readonly string[]): Promise<string> {
  const { code, stderr } = await cluster.run(args);
  t.true(code === 1 || code === 64, `${args.join(' ')}: ${code} ${stderr}`);
  return stderr;
}
