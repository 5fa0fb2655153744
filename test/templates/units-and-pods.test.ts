// Renders plans, and checks that the files for one host agree with the plan and with each other.

import { basename, dirname } from 'node:path';
import { parseEnv } from 'node:util';
import test, { type ExecutionContext } from 'ava';
import { parse, parseAllDocuments } from 'yaml';
import { desiredArtifacts } from '../../wizard/artifacts/desired.ts';
import { commonLayout } from '../../wizard/members/runtime/host-layout.ts';
import { parsePlan } from '../../wizard/plan/parse.ts';
import type { Plan } from '../../wizard/plan/plan.ts';
import { engineNames } from '../../wizard/plan/values.ts';
import { WizardError } from '../../wizard/util/errors/errors.ts';
import { samplePlan } from '../support/plans.ts';

const installations = [
  {
    cluster: { engine: 'included' },
    service: 'quorate',
    prefix: 'quorate',
    command: 'quorate serve',
    tools: 'quorate',
  },
  {
    cluster: { engine: 'etcd' },
    service: 'etcd',
    prefix: 'quorate',
    command: 'etcd',
    tools: '/opt/quorate-tools/current/bin/quorate',
  },
  {
    cluster: { engine: 'included', instance: 'events' },
    service: 'quorate-events',
    prefix: 'quorate-events',
    command: '/opt/quorate-events/bin/quorate serve',
    tools: '/opt/quorate-events/bin/quorate',
  },
  {
    cluster: { engine: 'etcd', instance: 'events' },
    service: 'etcd-events',
    prefix: 'quorate-events',
    command: '/opt/etcd-events/bin/etcd',
    tools: '/opt/quorate-events-tools/current/bin/quorate',
  },
];

const portCases = [
  { clientPort: 2379, peerPort: 2380, isPrivileged: false },
  { clientPort: 443, peerPort: 2380, isPrivileged: true },
  { clientPort: 2379, peerPort: 1023, isPrivileged: true },
  { clientPort: 1024, peerPort: 1025, isPrivileged: false },
];

/** `clients` and `peers` are the addresses to listen on. */
const networkCases = [
  { member: { host: '10.0.0.1' }, clients: ['10.0.0.1', '127.0.0.1'], peers: '10.0.0.1' },
  { member: { host: '10.0.0.1', peerHost: '10.1.0.1' }, clients: ['10.0.0.1', '127.0.0.1'], peers: '10.1.0.1' },
  { member: { host: 'db1.example.org', peerHost: '10.1.0.1' }, clients: ['0.0.0.0'], peers: '10.1.0.1' },
  { member: { host: '203.0.113.1', listen: '10.0.0.1' }, clients: ['10.0.0.1', '127.0.0.1'], peers: '10.0.0.1' },
  { member: { host: '2001:db8::1' }, clients: ['2001:db8::1', '::1'], peers: '2001:db8::1' },
];

const portalCases = [
  { portal: undefined, isPrivileged: false },
  { portal: { port: 1024 }, isPrivileged: false },
  { portal: { port: 443 }, isPrivileged: true },
  { portal: { port: 443, listen: '127.0.0.1:8443' }, isPrivileged: false },
  { portal: { port: 8443, listen: '0.0.0.0:1023' }, isPrivileged: true },
];

const memberCases = portCases.flatMap(({ isPrivileged, ...ports }) =>
  networkCases.map((network) => ({ ...network, isPrivileged, member: { ...network.member, ...ports } })),
);

type Installation = (typeof installations)[number];
type MemberCase = (typeof memberCases)[number];
type Variables = Readonly<Record<string, string | undefined>>;
/** Contents by path on the host. Keys and certificates are empty. */
type HostFiles = ReadonlyMap<string, string>;

/** The member under test is the second, so that the values of the first can't pass for its own. */
function createPlan(cluster: object, member: object = {}, sections: object = {}): Plan {
  const members = [
    { name: 'other', host: '10.0.0.9' },
    { name: 'db1', host: '10.0.0.1', ...member },
  ];
  return parsePlan(
    { version: 1, cluster: { name: 'demo', run: 'systemd', ...cluster }, members, ...sections },
    'a case',
  ).plan;
}

function renderHost(plan: Plan, member = 'db1'): HostFiles {
  const tree = `members/${member}/`;
  const onHost = (path: string): string => commonLayout(plan).hostPath(path.slice(tree.length));
  const files = new Map<string, string>();
  for (const artifact of desiredArtifacts(plan, '/srv/dir')) {
    if (!artifact.path.startsWith(tree) || artifact.kind === 'folder') continue;
    files.set(onHost(artifact.path), artifact.kind === 'file' ? artifact.content : '');
    if ('keyPath' in artifact) files.set(onHost(artifact.keyPath), '');
  }
  return files;
}

const unitNames = (files: HostFiles): string[] =>
  [...files.keys()].filter((path) => dirname(path) === '/etc/systemd/system').map((path) => basename(path));

/** Repeated directives are joined by line breaks. */
function readUnit(files: HostFiles, name: string): Variables {
  const unit: Record<string, string> = {};
  for (const [, key = '', value = ''] of files.get(`/etc/systemd/system/${name}`)?.matchAll(/^(\w+)=(.*)$/gm) ?? [])
    unit[key] = key in unit ? `${unit[key]}\n${value}` : value;
  return unit;
}

function readPod(files: HostFiles) {
  const [path, text = ''] = [...files].find(([name]) => name.endsWith('.yaml')) ?? [];
  const { metadata, spec } = parse(text);
  return { path, metadata, spec, container: spec.containers[0] };
}

const variablesOf = ({ env }: { env: { name: string; value?: string }[] }): Variables =>
  Object.fromEntries(env.map(({ name, value }) => [name, value]));

const words = (text = ''): string[] => text.split(/\s+/);
const url = (host: string, port: number): string => `https://${host.includes(':') ? `[${host}]` : host}:${port}`;

function sandbox(isPrivileged: boolean): Variables {
  const capabilities = isPrivileged ? 'CAP_NET_BIND_SERVICE' : '';
  return {
    CapabilityBoundingSet: capabilities,
    AmbientCapabilities: capabilities,
    NoNewPrivileges: 'yes',
    ProtectSystem: 'strict',
  };
}

const podCapabilities = (isPrivileged: boolean) => ({
  drop: ['ALL'],
  add: isPrivileged ? ['DAC_OVERRIDE', 'NET_BIND_SERVICE'] : ['DAC_OVERRIDE'],
});

const probesAt = (target: object) => ({
  startupProbe: { httpGet: { ...target, scheme: 'HTTP', path: '/readyz' } },
  readinessProbe: { httpGet: { ...target, scheme: 'HTTP', path: '/readyz' } },
  livenessProbe: { httpGet: { ...target, scheme: 'HTTP', path: '/livez' } },
});

/** @param readable - the files that the member's process can open */
function checkSettings(
  t: ExecutionContext,
  variables: Variables,
  expected: MemberCase,
  readable: readonly string[],
): void {
  const { host, peerHost = host, clientPort, peerPort } = expected.member;
  t.like(variables, {
    ETCD_NAME: 'db1',
    ETCD_LISTEN_CLIENT_URLS: expected.clients.map((address) => url(address, clientPort)).join(),
    ETCD_LISTEN_PEER_URLS: url(expected.peers, peerPort),
    ETCD_LISTEN_METRICS_URLS: `http://127.0.0.1:${clientPort + 2}`,
    ETCD_ADVERTISE_CLIENT_URLS: url(host, clientPort),
    ETCD_INITIAL_ADVERTISE_PEER_URLS: url(peerHost, peerPort),
    ETCD_INITIAL_CLUSTER: `other=https://10.0.0.9:2380,db1=${url(peerHost, peerPort)}`,
    ETCD_CLIENT_CERT_AUTH: 'true',
    ETCD_PEER_CLIENT_CERT_AUTH: 'true',
  });
  for (const [name, value = ''] of Object.entries(variables))
    if (value.startsWith('/') && name !== 'ETCD_DATA_DIR') t.true(readable.includes(value), `${name}=${value}`);
}

function checkReferences(t: ExecutionContext, files: HostFiles, { prefix, service }: Installation): void {
  const units = unitNames(files);
  const text = [...files].flat().join('\n');
  const named = text.match(/\b(quorate|etcd)[\w-]*\.(service|path|timer)\b/g) ?? [];
  t.deepEqual(
    named.filter((name) => !units.includes(name)),
    [],
    'every unit that is named exists',
  );
  const folders = text.match(/(?<=\/(etc|run|opt|var\/\w+)\/)(quorate|etcd)[\w-]*/g) ?? [];
  t.deepEqual(
    folders.filter((name) => name !== service && !name.startsWith(prefix)),
    [],
    'every path belongs to the instance',
  );
}

/** @returns the paths of the copies for the member's user */
function checkCertificateUnits(t: ExecutionContext, files: HostFiles, { prefix, service }: Installation): string[] {
  const name = `${prefix}-certificates`;
  t.like(readUnit(files, `${name}.path`), { PathChanged: `/etc/${prefix}`, Unit: `${name}-changed.service` });
  t.is(words(readUnit(files, `${name}-changed.service`).ExecStart).at(-1), `${name}.service`);
  const { ExecStart: commands = '' } = readUnit(files, `${name}.service`);
  t.deepEqual(new Set(commands.match(/(?<=(-g|\bu) )\S+/g)), new Set([service]));
  const originals = words(commands).filter((word) => word.startsWith('/etc/'));
  t.deepEqual(
    originals.filter((path) => !files.has(path)),
    [],
    'every file that is copied exists',
  );
  t.notRegex(commands, /admin\.key|portal/, 'the member gets only its own keys');
  return originals.map((path) => `${words(commands).at(-1)}/${basename(path)}`);
}

function checkMemberUnit(
  t: ExecutionContext,
  files: HostFiles,
  installation: Installation,
  expected: MemberCase,
): void {
  const { service, prefix, command } = installation;
  const unit = readUnit(files, `${service}.service`);
  t.like(
    unit,
    {
      Wants: `network-online.target ${prefix}-certificates.service ${prefix}-certificates.path`,
      After: `network-online.target ${prefix}-certificates.service`,
      ExecStart: command,
      User: service,
      StateDirectory: service,
      LogsDirectory: undefined,
      WantedBy: 'multi-user.target',
      ...sandbox(expected.isPrivileged),
    },
    JSON.stringify(expected.member),
  );
  const variables = parseEnv(files.get(unit.EnvironmentFile ?? '') ?? '');
  t.is(variables.ETCD_DATA_DIR, `/var/lib/${service}`);
  const publicFiles = [...files.keys()].filter((path) => !path.startsWith(`/etc/${prefix}/`));
  checkSettings(t, variables, expected, [...publicFiles, ...checkCertificateUnits(t, files, installation)]);
}

function checkPortalUnit(
  t: ExecutionContext,
  files: HostFiles,
  { prefix, tools }: Installation,
  isPrivileged: boolean,
): void {
  const unit = readUnit(files, `${prefix}-portal.service`);
  t.like(unit, {
    ExecStart: `${tools} portal --folder \${CREDENTIALS_DIRECTORY}`,
    DynamicUser: 'yes',
    StateDirectory: `${prefix}-portal`,
    Restart: 'on-failure',
    WantedBy: 'multi-user.target',
    ...sandbox(isPrivileged),
  });
  const folder = `/etc/${prefix}/portal`;
  const credentials = [...files.keys()].filter((path) => dirname(path) === folder);
  t.deepEqual(words(unit.LoadCredential).sort(), credentials.map((path) => `${basename(path)}:${path}`).sort());
  t.true(files.has(JSON.parse(files.get(`${folder}/portal.json`) ?? '').revocationList));
}

for (const installation of installations) {
  const { cluster, service, prefix, tools } = installation;
  const podCluster = { ...cluster, run: 'static-pod' };

  for (const { portal, isPrivileged } of portalCases)
    test(`${service}: the units fit all ports and networks, with portal ${JSON.stringify(portal) ?? 'absent'}`, (t) => {
      const sections = portal && { portal: { host: 'portal.example.org', member: 'db1', ...portal } };
      for (const expected of memberCases) {
        const files = renderHost(createPlan(cluster, expected.member, sections));
        checkReferences(t, files, installation);
        checkMemberUnit(t, files, installation, expected);
        if (portal !== undefined) checkPortalUnit(t, files, installation, isPrivileged);
      }
    });

  test(`${service}: the portal is given the files for single sign-on`, (t) => {
    const signIn = {
      issuer: 'https://sso.example.org',
      clientId: 'portal',
      secretFile: '/srv/secret',
      caFile: '/srv/sso.crt',
      roles: { admins: ['root'] },
    };
    const files = renderHost(createPlan(cluster, {}, { portal: { host: 'db1', member: 'db1', signIn } }));
    t.true(files.has(`/etc/${prefix}/portal/sign-in.secret`));
    checkPortalUnit(t, files, installation, false);
  });

  test(`${service}: a host gets neither the portal nor the capability of another member`, (t) => {
    const files = renderHost(
      createPlan(cluster, { clientPort: 443 }, { portal: { host: 'db1', member: 'db1' } }),
      'other',
    );
    t.notRegex([...files.keys()].join('\n'), /portal|upkeep|admin/);
    t.like(readUnit(files, `${service}.service`), sandbox(false));
  });

  test(`${service}: upkeep runs on its own files, in a sandbox unless the plan has a command`, (t) => {
    for (const [backups, noNewPrivileges] of [
      [{}, 'yes'],
      [{ command: 'true' }, undefined],
    ] as const) {
      const files = renderHost(createPlan(cluster, {}, { upkeep: { onHosts: true, backups } }));
      checkReferences(t, files, installation);
      checkCertificateUnits(t, files, installation);
      t.like(readUnit(files, `${prefix}-upkeep.timer`), { OnCalendar: 'hourly', WantedBy: 'timers.target' });
      t.like(readUnit(files, `${prefix}-upkeep.service`), {
        ExecStart: `${tools} upkeep --dir /etc/${prefix}`,
        NoNewPrivileges: noNewPrivileges,
        ProtectSystem: noNewPrivileges && 'strict',
      });
      t.like(readUnit(files, `${prefix}-upkeep-access.service`), {
        ExecStartPre: `+touch /run/${prefix}-deploy.lock`,
        ProtectSystem: 'strict',
        ReadWritePaths: `/etc/${prefix}-crl`,
      });
      for (const name of ['upkeep.json', 'admin.crt', 'admin.key']) t.true(files.has(`/etc/${prefix}/${name}`), name);
    }
  });

  test(`${service}: the static pod fits all ports and networks`, (t) => {
    for (const expected of memberCases) {
      const files = renderHost(createPlan(podCluster, expected.member));
      const { path, metadata, spec, container } = readPod(files);
      const [etc, data] = [`/etc/${prefix}`, `/var/lib/${service}`];
      t.deepEqual(unitNames(files), []);
      t.is(path, `/etc/kubernetes/manifests/${cluster.instance ? 'db1-events' : 'db1'}.yaml`);
      t.is(metadata.name, `${service}-db1`);
      t.like(spec, { hostNetwork: true, volumes: [{ hostPath: { path: etc } }, { hostPath: { path: data } }] });
      t.like(container.volumeMounts, [
        { mountPath: etc, readOnly: true },
        { mountPath: data, readOnly: undefined },
      ]);
      t.like(container, probesAt({ host: '127.0.0.1', port: expected.member.clientPort + 2 }));
      t.deepEqual(container.securityContext.capabilities, podCapabilities(expected.isPrivileged));
      t.is(variablesOf(container).ETCD_DATA_DIR, data);
      checkReferences(t, files, installation);
      const { QUORATE_DATA_MARKER: marker, ...settings } = variablesOf(container);
      const guard = service.startsWith('etcd')
        ? [{ readOnly: true }, { name: 'data', readOnly: true }, { mountPath: '/run/required-data/member' }]
        : [{ name: 'data-check', mountPath: marker, readOnly: false }];
      t.like(container.volumeMounts.slice(2), guard);
      checkSettings(
        t,
        settings,
        expected,
        [...files.keys()].filter((file) => dirname(file) === etc),
      );
    }
  });

  test(`${service}: a listener from the settings gets the capability only for a port below 1024`, (t) => {
    for (const [settings, isPrivileged] of [
      [{ 'listen-client-urls': 'https://10.0.0.1:443' }, true],
      [{ 'listen-metrics-urls': 'http://10.0.0.1:80' }, true],
      [{ 'listen-metrics-urls': 'http://10.0.0.1:9379' }, false],
    ] as const) {
      t.like(readUnit(renderHost(createPlan(cluster, { settings })), `${service}.service`), sandbox(isPrivileged));
    }
  });

  test(`${service}: the plan's folders for data and logs are writable`, (t) => {
    const logs = `/var/log/${service}`;
    const shared = { dataDir: '/mnt/all', settings: { 'log-outputs': `${logs}/member.log` } };
    for (const [member, data] of [
      [{}, '/mnt/all'],
      [{ dataDir: '/mnt/own' }, '/mnt/own'],
    ] as const) {
      const files = renderHost(createPlan({ ...cluster, ...shared }, member));
      const [check, create] = readUnit(files, `${service}.service`).ExecStartPre?.split('\n') ?? [];
      t.is(check, `+sh /etc/${prefix}/start-checks.sh require-data /etc/${prefix}/.data`);
      t.true(files.has(`/etc/${prefix}/start-checks.sh`));
      t.is(create, `+install -d -m 0700 -o ${service} -g ${service} ${data}`);
      t.like(readUnit(files, `${service}.service`), {
        RequiresMountsFor: data,
        ReadWritePaths: `-${data}`,
        LogsDirectory: service,
      });
      t.is(parseEnv(files.get(`/etc/${prefix}/member.env`) ?? '').ETCD_DATA_DIR, data);
      const { spec, container } = readPod(renderHost(createPlan({ ...podCluster, ...shared }, member)));
      t.like(spec.volumes.slice(1), [{ hostPath: { path: data } }, { hostPath: { path: logs } }]);
      t.like(container.volumeMounts.slice(1), [{ mountPath: data }, { mountPath: logs }]);
      t.is(variablesOf(container).ETCD_DATA_DIR, data);
    }
  });
}

for (const engine of engineNames)
  for (const replicas of [1, 5])
    test(`${engine}: a StatefulSet of ${replicas} agrees with its Service, listeners and probes`, (t) => {
      const plan = samplePlan(engine, 'statefulset', replicas);
      const members = plan.members.map((member) => ({ ...member, clientPort: 3379, peerPort: 4380 }));
      const [service, initial, set] = desiredArtifacts({ ...plan, members }, '/srv/dir')
        .flatMap((file) => (file.kind === 'file' && file.path.endsWith('.yaml') ? parseAllDocuments(file.content) : []))
        .map((document) => document.toJS());
      const [container] = set.spec.template.spec.containers;
      t.like(set.spec, {
        replicas,
        serviceName: service.metadata.name,
        template: { metadata: { labels: service.spec.selector } },
      });
      t.is(initial.data.ETCD_INITIAL_CLUSTER.split(',').length, replicas);
      t.like(service.spec.ports, [{ port: 3379 }, { port: 4380 }, { port: 3381 }]);
      t.like(container, probesAt({ host: undefined, port: 3381 }));
      t.like(variablesOf(container), {
        ETCD_LISTEN_CLIENT_URLS: 'https://0.0.0.0:3379',
        ETCD_LISTEN_PEER_URLS: 'https://0.0.0.0:4380',
        ETCD_LISTEN_METRICS_URLS: 'http://0.0.0.0:3381',
      });
    });

// What public units and manifests set, each with the plan that reproduces it or the reason why none does.

const service = (Service: object) => ({ systemd: { Service } });
const pod = (fields: object) => ({ run: 'static-pod', pod: fields });
const metrics = (url: string) => ({ settings: { 'listen-metrics-urls': url } });

/** `expected` has directives of the unit and variables of its environment file. */
const unitCases: readonly (readonly [title: string, cluster: object, expected: Variables, member?: object])[] = [
  [
    "etcd's flags",
    { settings: { 'heartbeat-interval': 150, 'strict-reconfig-check': true } },
    { ETCD_HEARTBEAT_INTERVAL: '150', ETCD_STRICT_RECONFIG_CHECK: 'true' },
  ],
  [
    'a further mount',
    { dataDir: '/srv/a', systemd: { Unit: { RequiresMountsFor: '/var/log' } } },
    { RequiresMountsFor: '/srv/a\n/var/log' },
  ],
  ['the open files limit', service({ LimitNOFILE: 40_000 }), { LimitNOFILE: '40000' }],
  ['OOM protection', service({ OOMScoreAdjust: -999 }), { OOMScoreAdjust: '-999' }],
  ['the log output', service({ SyslogIdentifier: '%p-store' }), { SyslogIdentifier: '%p-store' }],
  ['metrics for other hosts', metrics('http://0.0.0.0:2381'), { ETCD_LISTEN_METRICS_URLS: 'http://0.0.0.0:2381' }],
  [
    'readiness by notification',
    service({ Type: 'notify' }),
    { Type: 'notify', ExecStartPost: '-+sh /etc/quorate/start-checks.sh link-data' },
  ],
  [
    'the restart policy',
    service({ Restart: 'on-failure', RestartSec: '1min 5s' }),
    { Restart: 'on-failure', RestartSec: '1min 5s' },
  ],
  [
    'priorities',
    service({ Nice: -10, IOSchedulingPriority: 0, CPUQuota: '150%' }),
    { Nice: '-10', IOSchedulingPriority: '0', CPUQuota: '150%' },
  ],
  [
    'ordering',
    { systemd: { Unit: { After: ['time-sync.target', 'ufw.service'] } } },
    { After: 'network-online.target quorate-certificates.service\ntime-sync.target\nufw.service' },
  ],
  ['memory', service({ MemoryLow: '200M', MemoryMax: '4G' }), { MemoryLow: '200M', MemoryMax: '4G' }],
  [
    'variables',
    service({ Environment: ['GOMAXPROCS=4', '"A=b ETCD_C=d"'] }),
    { Environment: 'GOMAXPROCS=4\n"A=b ETCD_C=d"' },
  ],
  ['a weaker sandbox', service({ PrivateDevices: false }), { PrivateDevices: 'no', PrivateTmp: 'yes' }],
  ["one member's own value", service({ Nice: 1, IOWeight: 500 }), { Nice: '2', IOWeight: '500' }, service({ Nice: 2 })],
];

for (const [title, cluster, expected, member] of unitCases)
  test(`the plan sets in a unit: ${title}`, (t) => {
    for (const { cluster: engine, service: name } of installations.slice(0, 2)) {
      const files = renderHost(createPlan({ ...engine, ...cluster }, member));
      t.like(
        { ...readUnit(files, `${name}.service`), ...parseEnv(files.get('/etc/quorate/member.env') ?? '') },
        expected,
      );
    }
  });

const pinnedImage = `registry.example/etcd@sha256:${'a'.repeat(64)}`;

const podCases: readonly (readonly [title: string, cluster: object, expected: object])[] = [
  ['registry and digest', { image: pinnedImage }, { container: { image: pinnedImage } }],
  ["etcd's version", { etcdVersion: '3.5.21' }, { container: { image: 'gcr.io/etcd-development/etcd:v3.5.21' } }],
  [
    'metrics for other hosts',
    metrics('http://10.0.0.1:2381'),
    { variables: { ETCD_LISTEN_METRICS_URLS: 'http://127.0.0.1:2381,http://10.0.0.1:2381' } },
  ],
  [
    'a request',
    pod({ resources: { requests: { memory: '1Gi' } } }),
    { container: { resources: { requests: { cpu: '100m', memory: '1Gi' } } } },
  ],
  [
    'a limit below the default request',
    pod({ resources: { limits: { cpu: '50m' } } }),
    { container: { resources: { requests: { cpu: undefined }, limits: { cpu: '50m' } } } },
  ],
  [
    'labels and annotations',
    pod({ labels: { tier: 'data', image: 'a' }, annotations: { 'prometheus.io/scrape': 'true', image: 'b' } }),
    {
      metadata: {
        labels: { component: 'etcd', tier: 'data', image: 'a' },
        annotations: { 'prometheus.io/scrape': 'true' },
      },
    },
  ],
  ['variables', pod({ env: [{ name: 'GOGC', value: '50' }] }), { variables: { GOGC: '50', ETCD_NAME: 'db1' } }],
  [
    'probes',
    pod({ livenessProbe: { timeoutSeconds: 3 } }),
    { container: { livenessProbe: { timeoutSeconds: 3, periodSeconds: 10, httpGet: { path: '/livez' } } } },
  ],
  [
    'privileges',
    pod({ securityContext: { privileged: true, capabilities: { add: ['SYS_NICE'] } } }),
    {
      container: {
        securityContext: {
          privileged: true,
          allowPrivilegeEscalation: true,
          capabilities: { add: ['DAC_OVERRIDE', 'SYS_NICE'] },
        },
      },
    },
  ],
  ['a built-in priority', pod({ priorityClassName: 'system-cluster-critical' }), { spec: { priority: 2_000_000_000 } }],
  [
    'another priority',
    pod({ priorityClassName: 'high' }),
    { spec: { priorityClassName: 'high', priority: undefined } },
  ],
];

for (const [title, cluster, expected] of podCases)
  test(`the plan sets in a static pod: ${title}`, (t) => {
    const files = renderHost(createPlan({ engine: 'etcd', run: 'static-pod', ...cluster }));
    const found = readPod(files);
    t.like({ ...found, variables: variablesOf(found.container) }, expected);
    t.is(files.get(found.path ?? '')?.match(/^ *image: /gm)?.length, 1, 'the host script finds one image');
  });

/** `expected` matches `PATH: PROBLEM; HINT`. */
const refusals: readonly (readonly [cluster: object, expected: RegExp])[] = [
  [service({ ExecStart: '/opt/etcd' }), /^cluster.systemd.Service.ExecStart: Quorate manages.*etcdPath/],
  [service({ User: 'root' }), /Service.User: .*can't run as root/],
  [service({ EnvironmentFile: '/etc/default/etcd' }), /EnvironmentFile: Quorate manages/],
  [service({ Environment: ['A=1', 'B=2 "ETCD_NAME=x"'] }), /Environment: Quorate manages ETCD_NAME/],
  [service({ Environment: '\\x45TCD_NAME=x' }), /Environment: is not a list of NAME=VALUE/],
  [service({ Environment: '"A=1' }), /Environment: is not a list of NAME=VALUE/],
  [service({ Environment: { A: 1 } }), /Environment: must be text/],
  [service({ UnsetEnvironment: 'ETCD_CLIENT_CERT_AUTH' }), /Quorate manages ETCD_CLIENT_CERT_AUTH/],
  [service({ ExecStartPre: [' ', 'true'] }), /ExecStartPre: an empty value/],
  [service({ SyslogIdentifier: 'a\nUser=root' }), /SyslogIdentifier: has a control character/],
  [service({ SyslogIdentifier: 'a\\ ' }), /SyslogIdentifier: .*ends with a backslash/],
  [service({ 'Nice=1\n[Install]': 1 }), /unknown directive/],
  [service({ MemoryMaz: '4G' }), /MemoryMaz: unknown directive; did you mean MemoryMax/],
  [service({ MemoryMax: '4Gi' }), /MemoryMax: .*not a size/],
  [service({ MemoryMax: 4 }), /MemoryMax: 4 has no unit/],
  [{ settings: { 'initial-cluster-token': 'a' } }, /the token is cluster.name/],
  [service({ Restart: 'allways' }), /Restart: .*one of always/],
  [service({ Type: 'forking' }), /Type: .*one of exec/],
  [service({ After: 'a.target' }), /After: .*it belongs in Unit/],
  [service({ MemoryDenyWriteExecute: true }), /MemoryDenyWriteExecute: the included store/],
  [{ systemd: { Unit: { After: 'chronyd' } } }, /After: .*not the name of a unit/],
  [{ systemd: { Nice: 1 } }, /it belongs in cluster.systemd.Service/],
  [{ user: 'store' }, /^cluster.user: .*User and Group in cluster.systemd.Service/],
  [{ unitName: 'store' }, /^cluster.unitName: .*cluster.instance/],
  [{ certDir: '/etc/ssl/etcd' }, /^cluster.certDir: .*can't be chosen/],
  [{ manifestDir: '/etc/pods' }, /^cluster.manifestDir: .*can't be chosen/],
  [{ version: '3.6.1' }, /^cluster.version: .*cluster.etcdVersion/],
  [{ settings: { 'wal-dir': '/wal/etcd' } }, /wal-dir: .*not supported/],
  [{ settings: { 'listen-client-urls': 'http://10.0.0.1:4001' } }, /without TLS/],
  [{ settings: { 'discovery-srv': 'example.org' } }, /discovery-srv: Quorate manages/],
  [{ settings: { 'strict-reconfig-check': false } }, /strict-reconfig-check: Quorate manages/],
  [{ engine: 'etcd', etcdVersion: '3.6' }, /etcdVersion: .*three numbers/],
  [{ ...pod({}), engine: 'etcd', etcdVersion: '3.5.10' }, /etcdVersion: pods need etcd 3.5.11/],
  [{ ...pod({}), engine: 'etcd', etcdVersion: '3.6.1', image: 'etcd:3.5.21' }, /etcdVersion: cluster.image/],
  [{ ...pod({}), ...metrics('https://0.0.0.0:2381') }, /listen-metrics-urls: .*where the kubelet probes/],
  [pod({ command: ['sh'] }), /^cluster.pod.command: .*Quorate manages/],
  [pod({ env: [{ name: 'ETCD_NAME', value: 'x' }] }), /^cluster.pod.env.0.name: Quorate manages/],
  [pod({ resources: { request: {} } }), /did you mean requests/],
  [pod({ resources: { requests: { memory: '1GB' } } }), /memory: must be a quantity/],
  [pod({ resources: { requests: { memory: '1Gi' }, limits: { memory: '1G' } } }), /memory: exceeds its limit/],
  [pod({ labels: { 'a b': 'c' } }), /labels.a b: .*not a valid key/],
  [pod({ annotations: { a: 'b\nimage: c' } }), /annotations.a: has a line break/],
  [pod({ livenessProbe: { exec: {} } }), /exec: .*only its timing/],
  [pod({ securityContext: { runAsUser: 1000 } }), /runAsUser: .*runs as root/],
  [pod({ securityContext: { capabilities: { add: ['SYS_NISE'] } } }), /did you mean SYS_NICE/],
  [{ run: 'statefulset', pod: { labels: { 'app.kubernetes.io/name': 'a' } } }, /Quorate manages this label/],
];

for (const [cluster, expected] of refusals)
  test(`the plan can't have ${JSON.stringify(cluster)}`, (t) => {
    const { findings } = t.throws(() => createPlan(cluster), { instanceOf: WizardError });
    t.regex(findings.map(({ path, what, hint }) => `${path.join('.')}: ${what}; ${hint}`).join('\n'), expected);
  });

for (const run of ['static-pod', 'statefulset'])
  test(`with run: ${run}, Kubernetes expands nothing in a setting, but does in the pod's own variables`, (t) => {
    const own = { env: [{ name: 'MEMBER', value: '$(ETCD_NAME)' }] };
    const cluster = { name: 'demo', engine: 'etcd', run, pod: own, settings: { cors: '$(POD_NAME),a$$b' } };
    const members = [{ name: 'demo-0', host: 'demo-0.demo.default.svc' }];
    const { plan } = parsePlan({ version: 1, cluster, members }, 'a case');
    const [container] = desiredArtifacts(plan, '/srv/dir')
      .flatMap((each) => (each.kind === 'file' && each.path.endsWith('.yaml') ? parseAllDocuments(each.content) : []))
      .map((document) => document.toJS().spec)
      .flatMap((spec) => (spec?.template?.spec ?? spec)?.containers ?? []);
    t.like(variablesOf(container), {
      ETCD_CORS: '$$(POD_NAME),a$$$$b',
      ETCD_NAME: run === 'statefulset' ? '$(POD_NAME)' : 'demo-0',
      MEMBER: '$(ETCD_NAME)',
    });
  });
