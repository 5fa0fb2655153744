import assert from 'node:assert/strict';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Cluster } from '../cluster.ts';
import { add, type Edit, remove, rename, reorder, set } from '../edit.ts';
import { request } from '../observe.ts';
import type { InEffect, Round, Topic } from '../row.ts';

const loginLog = '/tmp/logins';

/** Makes sshd listen on a second port, accept a second key, and log each session. */
async function prepare(cluster: Cluster): Promise<void> {
  await cluster.shell(`ssh-keygen -q -t ecdsa -N '' -f ${cluster.file('key')}`);
  await writeFile(cluster.file('config'), 'SetEnv LC_CONFIG=second\nInclude /etc/ssh/ssh_config\n');
  for (const server of cluster.site.servers) {
    const { disk } = server;
    await appendFile(join(disk, 'home/admin/.ssh/authorized_keys'), await readFile(cluster.file('key.pub')));
    await appendFile(
      join(disk, 'etc/ssh/sshd_config'),
      'Port 22\nPort 2222\nExposeAuthInfo yes\nAcceptEnv LC_CONFIG\n',
    );
    await server.run(`install -m 666 /dev/null ${loginLog} && systemctl restart ssh`);
    const line = 'user $USER from $SSH_CONNECTION config $LC_CONFIG $(cat "$SSH_USER_AUTH")';
    await writeFile(join(disk, 'etc/ssh/sshrc'), `echo "${line}" >> ${loginLog}\n`);
  }
}

const logsIn = (edit: Edit, expected: RegExp, members = ['m1', 'm2', 'm3']): InEffect => ({
  edits: [edit],
  outcome: 'in effect',
  async check(cluster) {
    for (const name of members) assert.match(await cluster.onHost(name, `cat ${loginLog}`), expected);
  },
});

const ssh: Round = {
  rows: [
    logsIn(set('cluster.ssh.user', 'admin'), /^user admin /m),
    logsIn(set('cluster.ssh.port', 2222), / 2222 config/),
    logsIn(
      set('cluster.ssh.key', (cluster) => cluster.file('key')),
      /publickey ecdsa/,
    ),
    logsIn(
      set('cluster.ssh.config', (cluster) => cluster.file('config')),
      /config second/,
    ),
    logsIn(set('cluster.ssh.jump', 'h4'), /from (10\.78\.0\.|fd78::)14 /),
    logsIn(set('members[m2].ssh', 'h2-ipv6'), / fd78::12 /, ['m2']),
    // Commands on any other machine than the member's host keep using SSH.
    logsIn(set('members[m3].local', true), /^user admin /m, ['m3']),
  ],
};

/** Connects with the API server's files on these hosts. */
const hasApiServerFiles = (folder: string, hosts: readonly string[]) => async (cluster: Cluster) => {
  for (const { disk } of cluster.site.servers.filter(({ name }) => hosts.includes(name))) {
    const client = join(disk, folder, 'apiserver-etcd-client');
    const kit = { ca: join(disk, folder, 'ca.crt'), certificate: `${client}.crt`, key: `${client}.key` };
    await request(cluster, kit, 'get /registry/');
  }
};

const defaultFolder = '/etc/kubernetes/pki/etcd';

const newControlPlane: Round = {
  rows: [
    {
      edits: [set('controlPlane.hosts', ['h1', 'h2'])],
      outcome: 'left to the user',
      says: /controlPlane.*quorate kubeadm/s,
      check: hasApiServerFiles(defaultFolder, ['h1', 'h2']),
    },
  ],
  followUp: (cluster, printed) => cluster.followHints(printed, 'kubeadm'),
};

const controlPlaneHosts: Round = {
  rows: [
    {
      edits: [add('controlPlane.hosts', 'h3'), reorder('controlPlane.hosts')],
      outcome: 'in effect',
      check: hasApiServerFiles(defaultFolder, ['h3']),
    },
    {
      edits: [rename('controlPlane.hosts', 'h2', 'h4')],
      outcome: 'in effect',
      check: hasApiServerFiles(defaultFolder, ['h4']),
    },
  ],
};

const controlPlaneFolder: Round = {
  rows: [
    {
      edits: [set('controlPlane.folder', '/srv/store')],
      outcome: 'in effect',
      check: hasApiServerFiles('/srv/store', ['h3', 'h4']),
    },
    {
      edits: [remove('controlPlane.hosts', 'h1')],
      outcome: 'in effect',
      keeps: (cluster) => cluster.onHost('m1', 'test ! -e /srv/store'),
    },
  ],
};

export const hostsTopic: Topic = {
  title: 'SSH and the control plane',
  only: 'servers',
  spareHosts: 1,
  prepare,
  initial: [],
  rounds: [newControlPlane, controlPlaneHosts, controlPlaneFolder, ssh],
};
