// A laptop gets another address while its cluster runs, or while it is stopped.

import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { quoteShell } from '#templates';
import { acceptEtcd } from '../../../support/flawed-etcd.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { execute } from '../../../support/programs.ts';
import { main, quorate } from '../../../support/quorate.ts';
import { asRoot } from '../../../support/required-tools.ts';

const { serial: test } = asRoot('etcd', 'etcdctl', 'unshare', 'ip');

const prelude = `
quorate() { ${quoteShell(process.execPath)} ${quoteShell(main)} "$@"; }
sudo() { "$@"; }
follow_hint_of() { eval "$(quorate "$@" 2>&1 | sed -n 's/^hint: .*move[^:]*: //p' | sed 's/--listen [0-9.]*/& --yes/')"; }
as_app() { (. quorate/users/app/app.env && etcdctl --dial-timeout 20s --command-timeout 20s "$@"); }
get_address() { ip address flush dev own; ip address add "$1/24" dev own; }
ip link set lo up; ip link add own type veth peer name other; ip link set own up; ip link set other up
get_address 198.18.0.1`;

/**
 * Runs the script in a network of its own.
 * @returns the last line of its output
 */
async function runOnLaptop(t: ExecutionContext, script: string): Promise<string | undefined> {
  const cwd = temporaryFolder(t);
  t.teardown(() => quorate(['down', '--dir', join(cwd, 'quorate')]));
  const { stdout } = await execute('unshare', ['--net', 'sh', '-ec', `${prelude}\n${script}`], {
    cwd,
    timeout: 900_000,
  });
  return stdout.trim().split('\n').at(-1);
}

const withEtcd = ['--engine', 'etcd', ...acceptEtcd()].join(' ');

const setups = {
  'three members': 'quorate init --yes --listen 198.18.0.1',
  'a cluster that was opened later': `quorate init --yes ${withEtcd}; quorate apply --listen 198.18.0.1 --yes`,
  'one member on all addresses': 'quorate init --yes --members 1 --listen 0.0.0.0',
  // Earlier releases gave the peers the machine's address too.
  'one member with its peer at that address': `quorate init --yes ${withEtcd} --members 1 --listen 198.18.0.1 --set 'members[*].peerHost=null'`,
  'three members with their peers at that address':
    "quorate init --yes --listen 198.18.0.1 --set 'members[*].peerHost=null'",
};

for (const [title, setup] of Object.entries(setups))
  test(`status and up name the command that moves ${title}`, async (t) => {
    const isOnAllAddresses = setup.includes('0.0.0.0');
    const script = `${setup}
      as_app put /app/a kept
      get_address 198.18.0.2
      follow_hint_of status
      quorate status
      ${isOnAllAddresses ? '' : 'quorate down; get_address 198.18.0.3; follow_hint_of up --detach; quorate status'}
      as_app get /app/a`;
    t.is(await runOnLaptop(t, script), 'kept');
  });
