// The lines that Quorate prints for using a cluster. Each runs twice, in every shell and under every condition.
// Only the large size has every pair of a shell and a condition.
// Suggested quorate commands are checked in test/wizard/util/errors/, and the lines for hosts in test/servers/.

import assert from 'node:assert';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import which from 'which';
import { defaultKeyType } from '#pki';
import { quoteShell, standaloneEtcdctlLine } from '#templates';
import { disableAuthCommand } from '../../../../wizard/access/enable-auth.ts';
import { parsePlanText } from '../../../../wizard/plan/parse.ts';
import { plannedCluster } from '../../../support/local-cluster.ts';
import { asRoot } from '../../../support/required-tools.ts';
import { shared } from '../../../support/shared-fixture.ts';
import { inKit } from '../../../support/shell.ts';
import { sized } from '../../../support/size.ts';
import { testWorkspace } from '../../../support/workspace.ts';
import { portalHere } from '../here.ts';
import { invitationOf, joinWith, runOk } from '../kits.ts';
import type { Invitation } from '../portal.ts';
import {
  downloadFromPage,
  giveToUser,
  openFolder,
  paste,
  pathWith,
  requiredPrograms,
  type Session,
  type Shell,
  shells,
} from './machine.ts';

const conditions = ['another kit loaded', 'etcdctl 3.3', 'no etcdctl'] as const;
const unixShells = (Object.keys(shells) as Shell[]).filter((shell) => shell !== 'pwsh');

/** The variables of a kit that signs in to another cluster by password. */
async function otherKitVariables(t: ExecutionContext): Promise<NodeJS.ProcessEnv> {
  const other = await plannedCluster(t);
  other.writePlan((text) => text.replace('name: app,', 'name: app, password: true, needsPassword: true,'));
  await runOk(t, other, 'apply');
  const { stdout } = await inKit(other.at('users/app'), 'app', 'env');
  t.regex(stdout, /^ETCDCTL_USER=app:./m);
  return Object.fromEntries([...stdout.matchAll(/^(ETCDCTL_\w+|QUORATE_KIT)=(.*)/gm)].map((match) => match.slice(1)));
}

const worldOf = shared(async (t) => {
  const dir = join(openFolder(t, 'my project'), 'quorate');
  const here = await portalHere(t, {}, { dir, keyType: defaultKeyType });
  const { cluster } = here;
  await runOk(t, cluster, 'kv', 'put', '/app/first', 'value');
  const invite = (name: string) => invitationOf(t, cluster, name, '--role', 'writer');
  const invitations: Invitation[] = [];
  // For the two lines of an invitation.
  while (invitations.length < 2 * conditions.flatMap((_, at) => shellsFor(0, at)).length)
    invitations.push(await invite(`user${invitations.length}`));
  const { link, code } = await invite('ann');
  const portalKit = await joinWith(t, here, link, code);
  const page = await downloadFromPage(t, await invite('bob'));
  const machines: Record<(typeof conditions)[number], Omit<Session, 'home'>> = {
    'another kit loaded': { path: pathWith(t), environment: await otherKitVariables(t) },
    'etcdctl 3.3': { path: pathWith(t, { etcdctl: `exec ${which.sync('etcdctl-3.3')} "$@"` }) },
    'no etcdctl': { path: pathWith(t, { etcdctl: undefined }) },
  };
  const upLines = (await cluster.run(['up', '--detach'])).stdout;
  const kitLines = await runOk(t, cluster, 'user', 'kit', 'app');
  const { plan } = parsePlanText(readFileSync(cluster.at('quorate.yaml'), 'utf8'), 'quorate.yaml');
  giveToUser(dir);
  return { cluster, plan, invitations, link, portalKit, page, machines, upLines, kitLines };
});

type World = Awaited<ReturnType<typeof worldOf>>;

interface Pasted {
  /** Provides what each run consumes. */
  readonly before?: () => void;
  readonly lines: string;
  readonly typed?: readonly string[];
  /** Finds the lines in their output that are pasted next. */
  readonly next?: (output: string) => string;
}

interface Row {
  readonly hasPowerShell?: true;
  /** Also puts the files that the lines need into the home folder. */
  readonly prepare: (world: World, home: string, dialect: 'sh' | 'powershell') => Pasted;
  readonly prints: RegExp;
  /** By default, the shell names the missing program. */
  readonly withoutEtcdctl?: RegExp;
}

function found(pattern: RegExp, text: string): string {
  const [, lines] = pattern.exec(text) ?? [];
  assert(lines !== undefined, `${pattern} is not in:\n${text}`);
  return lines;
}

/** Copies a kit, and takes all the commands for one shell from its README. */
function readmeLines(kit: string, home: string, dialect: 'sh' | 'powershell'): Pasted {
  cpSync(kit, join(home, 'kit'), { recursive: true });
  const forOthers = dialect === 'sh' ? /PowerShell|^On Windows/ : /bash|On Linux|If a service/;
  const blocks = [...readFileSync(join(kit, 'README.md'), 'utf8').matchAll(/^(.+)\n\n((?: {4}.*\n)+)/gm)];
  const own = blocks.flatMap(([, before = '', block = '']) => (forOthers.test(before) ? [] : block));
  return { lines: `cd kit\n${own.join('').replace('systemctl restart SERVICE', 'true')}` };
}

const nextInvitation = ({ invitations }: World): Invitation =>
  invitations.pop() ?? assert.fail('no invitation is left');

const read = 'etcdctl get /app/first';
const isSetUp = /renews this kit.*^\/app\/first$.*^connected to demo as .*^value$/ms;
const isSetUpUntested = /renews this kit.*not tested, because etcdctl is not installed; to get it: \S/s;

const rows: Readonly<Record<string, Row>> = {
  'the last lines of up and init': {
    prepare: ({ upLines }) => ({ lines: found(/^(\. .*\netcdctl .*\nquorate status.*)/m, upLines) }),
    prints: /^OK\n.*\bm1\b/s,
  },
  'the last line of user kit': {
    prepare: ({ kitLines }) => ({ lines: `${found(/^next: (.*)/m, kitLines)}\n${read}` }),
    prints: /^\/app\/first\nvalue\n$/,
  },
  "the README of an application's kit": {
    hasPowerShell: true,
    prepare: ({ cluster }, ...place) => readmeLines(cluster.at('users/app'), ...place),
    prints: /^\/app\/first\n.*notAfter=/s,
  },
  "the README of root's kit": {
    hasPowerShell: true,
    prepare: ({ cluster }, ...place) => readmeLines(cluster.at('users/root'), ...place),
    prints: /\| https:.*Snapshot saved.*notAfter=/s,
  },
  'the README of a kit from the portal': {
    hasPowerShell: true,
    prepare: ({ portalKit }, ...place) => readmeLines(portalKit, ...place),
    prints: /^\/app\/first\n.*renews this kit.*notAfter=/s,
  },
  "an invitation's curl line, and the line that it prints": {
    prepare(world) {
      const { terminal, code } = nextInvitation(world);
      return { lines: terminal, typed: [code, 'y'], next: (output) => `${found(/^ {2}(cd .*)/m, output)}\n${read}` };
    },
    prints: isSetUp,
    withoutEtcdctl: isSetUpUntested,
  },
  'quorate join, and the lines that it prints': {
    prepare(world) {
      const { link, code } = nextInvitation(world);
      return {
        lines: `CODE=${code} quorate join '${link}' --code-env CODE`,
        next: (output) => found(/next:\n(.*\n.*\n)/, output) + found(/once:\n(.*)/, output),
      };
    },
    prints: /connected to demo as .*^\/app\/first$.*renews this kit/ms,
    withoutEtcdctl: /connected to demo as .*etcdctl is not installed; to get it: .*renews this kit/s,
  },
  "the page's lines": {
    hasPowerShell: true,
    prepare({ page }, home, dialect) {
      return {
        before: () => cpSync(page.downloads, join(home, 'Downloads'), { recursive: true }),
        lines: page.install[dialect],
        next: () => `${page.load[dialect]}\n${read}`,
      };
    },
    prints: isSetUp,
    withoutEtcdctl: isSetUpUntested,
  },
  'the lines that disable and enable auth': {
    prepare({ plan, cluster: { dir, at, members } }) {
      const [cacert, cert, key] = ['ca.crt', 'root.crt', 'root.key'].map((file) => at(`users/root/${file}`));
      const connection = { endpoints: `https://127.0.0.1:${members[0]?.clientPort}`, cacert, cert, key };
      return {
        lines: `${disableAuthCommand(testWorkspace(dir, plan))}\n${standaloneEtcdctlLine(connection, 'auth enable')}`,
      };
    },
    prints: /^Authentication Disabled\nAuthentication Enabled\n$/,
  },
};

const namesEtcdctl = /etcdctl.*(not found|not recognized|No such file)|(not found|Unknown command): etcdctl/;
const anyFailure = /error:|not found|unknown command|not recognized|unrecognized|does not (exist|work)/i;

async function pasteTwice({ before, lines, typed, next }: Pasted, session: Session): Promise<string[]> {
  const pasteOnce = async (): Promise<string> => {
    before?.();
    const output = await paste(lines, { ...session, typed });
    return next === undefined ? output : output + (await paste(next(output), session));
  };
  return [await pasteOnce(), await pasteOnce()];
}

async function checkRow(t: ExecutionContext, row: Row, condition: (typeof conditions)[number], shell: Shell) {
  const world = await worldOf(t);
  const home = openFolder(t);
  const pasted = row.prepare(world, home, shell === 'pwsh' ? 'powershell' : 'sh');
  for (const output of await pasteTwice(pasted, { ...world.machines[condition], home, shell })) {
    if (condition === 'no etcdctl') t.regex(output, row.withoutEtcdctl ?? namesEtcdctl, shell);
    else {
      t.regex(output, row.prints, shell);
      t.notRegex(output, anyFailure, shell);
    }
  }
}

const { serial } = asRoot(...requiredPrograms, 'etcdctl-3.3');

/** Under the later conditions, the rows use the shells in turn. */
function shellsFor(row: number, condition: number): readonly Shell[] {
  const inTurn = unixShells.filter((_, at) => condition === 0 || at === (row + condition) % unixShells.length);
  return sized(inTurn, unixShells);
}

for (const [rowAt, [title, row]] of Object.entries(rows).entries())
  for (const [conditionAt, condition] of conditions.entries())
    serial(`${title}, with ${condition}`, async (t) => {
      for (const shell of shellsFor(rowAt, conditionAt)) await checkRow(t, row, condition, shell);
      if (row.hasPowerShell) await checkRow(t, row, condition, 'pwsh');
    });

serial("without etcdctl, the put that up suggests does not go to another kit's cluster", async (t) => {
  const { cluster, machines } = await worldOf(t);
  const session = { ...machines['another kit loaded'], ...machines['no etcdctl'], home: openFolder(t) };
  // The portal runs as root, and has written to DIR since.
  giveToUser(cluster.dir);
  const inProject = (line: string) => paste(`cd ${quoteShell(cluster.at('..'))} && ${line}`, session);
  t.regex(await inProject(found(/^(quorate kv put .*)/m, await inProject('quorate up --detach'))), /^OK$/m);
});

serial("the hints for a user's own certificate files work in a folder with a space", async (t) => {
  const { machines } = await worldOf(t);
  const session = { ...machines['no etcdctl'], home: openFolder(t) };
  const create = 'openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=ca -days 400 -keyout ca.key -out ca.crt';
  await paste(`${create} && chmod 666 ca.key`, session);
  const report = await paste('quorate cert verify "$PWD"', session);
  t.is(await paste(`${found(/(chmod 600 .*)/, report)} && stat -c %a ca.key`, session), '600\n');
  await paste(found(/(echo keyUsage.* -days 400 .*)/, report), session);
  t.regex(await paste('openssl x509 -in ca-with-usage.crt -noout -ext keyUsage', session), /Certificate Sign/);
});
