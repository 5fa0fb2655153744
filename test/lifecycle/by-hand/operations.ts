// What an administrator forgets, or does by hand on a host.

import { writeNodeMirror } from '../../wizard/members/packaging/node-mirror.ts';
import { Violation } from '../violation.ts';
import type { Host, Hosts, Setup } from './hosts.ts';
import { patchedNodeVersion, untilHealthy } from './reality.ts';

export interface Operation {
  /** The arguments that follow the member, if the step has one. */
  readonly variants?: readonly string[];
  /** Whether its first argument is a member. */
  readonly onHost: boolean;
  /** Whether a host differs from the plan afterwards, whatever came before. */
  readonly damages?: boolean;
  /** Whether it needs all hosts, or restarts a member. */
  readonly needsHealth?: boolean;
  /** Whether it repairs all hosts. */
  readonly repairs?: boolean;
  /** The step whose damage it repairs. */
  undoes?(member: string): string;
  isPossible?(setup: Setup): boolean;
  run(hosts: Hosts, host: Host, variant: string): Promise<unknown>;
}

const units = '/etc/systemd/system';

const addDropIn = (hosts: Hosts, host: Host, name: string, line: string): Promise<string> => {
  const folder = `${units}/${hosts.unit}.service.d`;
  // The member may have started within this second.
  const write = `sleep 1; mkdir -p ${folder} && printf '[Service]\\n${line}\\n' >${folder}/${name}.conf`;
  return hosts.run(host, `${write} && systemctl daemon-reload`);
};

async function restart(hosts: Hosts, host: Host): Promise<void> {
  await hosts.run(host, `systemctl restart ${hosts.unit}`);
  await untilHealthy(hosts);
}

const pathsOf = ({ unit }: Hosts): Readonly<Record<string, string>> => ({
  unit: `${units}/${unit}.service`,
  'copy-unit': `${units}/quorate-certificates.service`,
  settings: '/etc/quorate/member.env',
  key: '/etc/quorate/peer.key',
  crl: '/etc/quorate-crl/ca.crl.der',
  folder: '/etc/quorate',
  data: `/var/lib/${unit}/*`,
});

const experimentOn = (member: string): string => `experiment ${member}`;

const table = {
  /** Edits a setting, and writes only the files in DIR. */
  edit: {
    onHost: false,
    variants: ['quota-backend-bytes', 'max-txn-ops'],
    async run(hosts, _host, name) {
      hosts.settings[name] = (hosts.settings[name] ?? 0) + 1;
      await hosts.writeFiles();
    },
  },
  /** The same for a line of the unit. */
  tune: {
    onHost: false,
    async run(hosts) {
      hosts.maxOpenFiles += 1;
      await hosts.writeFiles();
    },
  },
  /** Rolls out a unit that can't start, and then corrects the plan. */
  'bad-unit': {
    onHost: true,
    needsHealth: true,
    undoes: experimentOn,
    async run(hosts, host) {
      await hosts.writePlan({ Requires: ['absent.service'] });
      const rollout = hosts.setup.mode === 'ssh' ? hosts.runOk('deploy', host.member, '--yes') : hosts.install([host]);
      const output = await rollout.then(() => 'it succeeds', String);
      if (!output.includes('rolled back')) throw new Violation('restart', `a bad unit is not rolled back: ${output}`);
      await untilHealthy(hosts);
      await hosts.writeFiles();
    },
  },
  /** The member is started before its disk is mounted. */
  'late-disk': {
    onHost: true,
    needsHealth: true,
    undoes: experimentOn,
    async run(hosts, host) {
      const { unit } = hosts;
      const data = `/var/lib/${unit}`;
      await hosts.run(host, `systemctl stop ${unit}; mv ${data} ${data}.disk; ! systemctl start ${unit}`);
      // This fails if the member has written to the empty folder.
      await hosts.run(host, `mv -T ${data}.disk ${data}`);
      await untilHealthy(hosts);
    },
  },
  /** Adds the portal to the plan, or removes it. */
  portal: {
    onHost: false,
    needsHealth: true,
    async run(hosts) {
      hosts.hasPortal = !hosts.hasPortal;
      await hosts.writeFiles();
    },
  },
  leave: {
    onHost: false,
    needsHealth: true,
    async run(hosts) {
      const name = `user${hosts.leavers.length}`;
      await hosts.runOk('user', 'add', name, '--role', 'writer', '--yes');
      hosts.leavers.push(await hosts.clientOf(name));
      await hosts.runOk('user', 'remove', name, '--yes');
    },
  },
  /** Installs a security release of Node.js. */
  patch: {
    onHost: false,
    needsHealth: true,
    repairs: true,
    isPossible: ({ engine }) => engine === 'included',
    async run(hosts) {
      const options = ['--node', writeNodeMirror(hosts.downloads, patchedNodeVersion)];
      if (hosts.setup.mode === 'ssh') await hosts.runOk('deploy', '--yes', ...options);
      else await hosts.install(hosts.all, ...options);
      hosts.isPatched = true;
    },
  },
  /** Without a restart. */
  copy: {
    onHost: true,
    undoes: (member) => `delete ${member} settings`,
    run: (hosts, host) => hosts.copySettings(host),
  },
  /** Without a copy. */
  restart: { onHost: true, needsHealth: true, undoes: experimentOn, run: restart },
  install: {
    onHost: true,
    needsHealth: true,
    isPossible: ({ mode }) => mode === 'files',
    run: (hosts, host) => hosts.install([host]),
  },
  /** Tries a setting, and puts the file back without another restart. */
  experiment: {
    onHost: true,
    damages: true,
    needsHealth: true,
    async run(hosts, host) {
      const { settings } = pathsOf(hosts);
      await hosts.run(host, `cp ${settings} /root/before && echo ETCD_SNAPSHOT_COUNT=5000 >>${settings}`);
      await restart(hosts, host);
      await hosts.run(host, `cp /root/before ${settings}`);
    },
  },
  /** A drop-in that is allowed, and has to be kept. */
  limit: {
    onHost: true,
    needsHealth: true,
    undoes: experimentOn,
    async run(hosts, host) {
      await addDropIn(hosts, host, 'limit', 'TasksMax=4000\\nEnvironmentFile=-/etc/environment');
      await restart(hosts, host);
    },
  },
  override: {
    onHost: true,
    damages: true,
    variants: ['setting', 'command', 'typo'],
    run(hosts, host, variant) {
      const lines: Readonly<Record<string, string>> = {
        setting: 'Environment=ETCD_MAX_REQUEST_BYTES=4000000',
        command: 'ExecStart=\\nExecStart=/opt/missing',
        typo: 'ExecStartPre=/opt/missing',
      };
      return addDropIn(hosts, host, `mistake-${variant}`, lines[variant] ?? '');
    },
  },
  disable: {
    onHost: true,
    damages: true,
    run: (hosts, host) => hosts.run(host, `rm -f ${units}/*.wants/${hosts.unit}.service && systemctl daemon-reload`),
  },
  'disable-timer': {
    onHost: true,
    damages: true,
    isPossible: ({ engine }) => engine === 'included',
    run: (hosts, host) => hosts.run(host, 'systemctl disable quorate-upkeep.timer'),
  },
  mask: {
    onHost: true,
    damages: true,
    variants: ['unit', 'copy-unit'],
    run: (hosts, host, file) => hosts.run(host, `ln -sf /dev/null ${pathsOf(hosts)[file]} && systemctl daemon-reload`),
  },
  'edit-unit': {
    onHost: true,
    damages: true,
    run: (hosts, host) =>
      hosts.run(host, `sed -i 's,^ExecStart=,&/opt/missing/,' ${pathsOf(hosts).unit} || true; systemctl daemon-reload`),
  },
  delete: {
    onHost: true,
    damages: true,
    variants: ['unit', 'copy-unit', 'settings', 'key'],
    run: (hosts, host, file) => hosts.run(host, `rm -f ${pathsOf(hosts)[file]}`),
  },
  chown: {
    onHost: true,
    damages: true,
    variants: ['key', 'crl', 'folder', 'data'],
    run: (hosts, host, file) => hosts.run(host, `chown -R admin ${pathsOf(hosts)[file]} || true`),
  },
  lose: {
    onHost: true,
    damages: true,
    needsHealth: true,
    isPossible: ({ members }) => members > 1,
    async run(hosts, host) {
      await host.server.stop();
      hosts.lost.add(host);
      await untilHealthy(hosts);
    },
  },
} satisfies Record<string, Operation>;

export type OperationName = keyof typeof table;
export const operations: Readonly<Record<OperationName, Operation>> = table;
export const operationNames = Object.keys(operations) as OperationName[];
