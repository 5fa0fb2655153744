// The ways to get Quorate, as a user without root. They start from the last commit, not from the working tree.
// Needs the whole machine: it runs `npm test`, which starts as many batches as the machine can take.

import { readFileSync } from 'node:fs';
import { copyFile, writeFile } from 'node:fs/promises';
import { machine } from 'node:os';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { quoteShell } from '#templates';
import { version } from '../../wizard/version.ts';
import { bootServers, onServersWith } from '../servers/servers.ts';
import { temporaryFolder } from '../support/folders.ts';
import { codeBlocks } from '../support/markdown.ts';
import { execute, executeOnline } from '../support/programs.ts';
import { asRoot } from '../support/required-tools.ts';
import { shared } from '../support/shared-fixture.ts';
import { openPane } from '../support/tmux.ts';

const { serial } = asRoot('git', 'setpriv', 'tmux', 'etcdctl');

/** The command that runs a shell line as a user without privileges, and without the settings of the test run. */
function asUser(home: string, line: string): [string, ...string[]] {
  const { PATH, QUORATE_REGISTRY_CA_CERTS, NODE_EXTRA_CA_CERTS } = process.env;
  const variables = [
    `HOME=${home}`,
    `PATH=${PATH?.split(':')
      .filter((folder) => !/node_modules|^\/root/.test(folder))
      .join(':')}`,
    'TERM=xterm',
    'LANG=C.UTF-8',
    `npm_config_cafile=${QUORATE_REGISTRY_CA_CERTS ?? NODE_EXTRA_CA_CERTS ?? ''}`,
    // Only the registry is needed: neither Node.js nor its headers are downloaded.
    `npm_config_nodedir=${join(process.execPath, '../..')}`,
    'NODEJS_ORG_MIRROR=offline:',
  ];
  return [
    'setpriv',
    '--reuid=65534',
    '--regid=65534',
    '--clear-groups',
    'env',
    '-i',
    ...variables,
    'sh',
    '-ec',
    `cd; ${line}`,
  ];
}

async function run(home: string, line: string): Promise<string> {
  const [program, ...args] = asUser(home, line);
  return (await execute(program, args, { maxBuffer: 16 * 1024 ** 2 })).stdout;
}

/** A home folder with the folder `clone`, after `npm ci`. */
const homeOf = shared(async (t) => {
  const home = temporaryFolder(t);
  await execute('git', ['clone', '--quiet', '--no-hardlinks', '.', join(home, 'clone')]);
  await execute('chown', ['-R', '65534:65534', home]);
  await executeOnline(asUser(home, 'cd clone; npm ci'), home);
  return home;
});

/** The common beginning of the paths that `npm run release` writes. */
const releaseOf = shared(async (t) => {
  const home = await homeOf(t);
  await run(home, 'cd clone; npm run release; cd dist/release; sha256sum --check SHA256SUMS');
  return join(home, `clone/dist/release/quorate-${version()}`);
});

serial('in a fresh clone, npm start opens the wizard', async (t) => {
  const line = asUser(await homeOf(t), 'cd clone; npm start')
    .map(quoteShell)
    .join(' ');
  const pane = openPane(t, line, { columns: 80, rows: 50 });
  await t.notThrowsAsync(pane.shows(/Where will/));
});

serial('in a fresh clone, npm test passes', async (t) => {
  t.regex(await run(await homeOf(t), 'cd clone; npm test'), /[1-9]\d* passed, 0 failed/);
});

const exampleLines = codeBlocks(readFileSync('README.md', 'utf8'), 'console').join('').split('\n');
const examples = exampleLines
  .filter((line) => line.startsWith('$ '))
  .map((line) => line.slice(2))
  .join('\n');

function checkOutputOfExamples(t: ExecutionContext, output: string): void {
  for (const shown of exampleLines.filter((line) => !/^[$…]/.test(line)))
    t.true(output.includes(shown.replace('✔ ', '')), `${shown} is not in:\n${output}`);
}

async function checkInstallation(t: ExecutionContext, prefix: string, source: string): Promise<void> {
  const home = await homeOf(t);
  await executeOnline(asUser(home, `npm install --global --prefix ~/${prefix} ${source}`), home);
  const runThere = (lines: string): Promise<string> => run(home, `cd ${prefix}; PATH=$PWD/bin:$PATH; ${lines}`);
  t.teardown(() => runThere('quorate down'));
  checkOutputOfExamples(t, await runThere(`exec 2>&1; ${examples}`));
}

serial("an installation from the tarball runs the README's examples", async (t) => {
  await checkInstallation(t, 'from-tarball', `${await releaseOf(t)}.tgz`);
});

serial("an installation from a git URL runs the README's examples", async (t) => {
  await checkInstallation(t, 'from-git', '--allow-git=all git+file://$HOME/clone');
});

onServersWith('apt', 'git', 'etcdctl').serial(
  "the Debian package runs the README's examples without Node.js",
  async (t) => {
    const release = await releaseOf(t);
    const [host] = (await bootServers(t, 1)).servers;
    // The server has this machine's packages, but not their database.
    await host.run('! command -v node && mkdir -p /var/lib/dpkg /var/cache/apt/archives/partial /var/log/apt');
    await execute('cp', ['-a', '/var/lib/dpkg/.', join(host.disk, 'var/lib/dpkg')]);
    await copyFile(`${release}-linux-${machine()}.deb`, join(host.disk, 'srv/quorate.deb'));
    await copyFile('/usr/bin/etcdctl', join(host.disk, 'usr/local/bin/etcdctl'));
    await host.run('cd /srv && apt install --yes ./quorate.deb && useradd --create-home reader');

    await writeFile(join(host.disk, 'srv/examples.sh'), examples);
    checkOutputOfExamples(t, await host.run('runuser --login reader --command "sh -e /srv/examples.sh" 2>&1'));
  },
);
