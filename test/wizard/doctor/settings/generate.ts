// Generates configurations of one member, with and without mistakes, in each format that `doctor` reads.

import { basename, dirname } from 'node:path';
import { stringify } from 'yaml';
import { quoteShellIfNeeded } from '#templates';
import { fc } from '../../../support/fast-check.ts';
import type { Files } from './examine.ts';

type Values = Readonly<Record<string, string>>;

/** Mostly one of the first list. */
const rarely = (usual: readonly Values[], mistakes: readonly Values[]): fc.Arbitrary<Values> =>
  fc.oneof(
    { weight: 11, arbitrary: fc.constantFrom(...usual) },
    { weight: 1, arbitrary: fc.constantFrom(...mistakes) },
  );

function settingsWith(pki: string): fc.Arbitrary<Values> {
  const pair = (prefix: string): Values => ({
    [`${prefix}cert-file`]: `${pki}/m.crt`,
    [`${prefix}key-file`]: `${pki}/m.key`,
  });
  const ca = { 'trusted-ca-file': `${pki}/ca.crt` };
  const client = (listen: string, more: Values = {}): Values => ({
    'listen-client-urls': listen,
    'advertise-client-urls': `${listen.split(':', 1)}://10.0.0.1:2379`,
    ...more,
  });
  const peer = (scheme: string, more: Values = {}): Values => ({
    name: 'm1',
    'listen-peer-urls': `${scheme}://10.0.0.1:2380`,
    'initial-advertise-peer-urls': `${scheme}://10.0.0.1:2380`,
    'initial-cluster': `m1=${scheme}://10.0.0.1:2380`,
    ...more,
  });
  const secure = 'https://10.0.0.1:2379';
  const closed = { ...pair(''), ...ca, 'client-cert-auth': 'true' };
  const clients = rarely(
    [
      {},
      client('http://0.0.0.0:2379'),
      client('http://10.0.0.1:2379', closed),
      client(secure, closed),
      client('https://0.0.0.0:2379', closed),
      client(`${secure},http://127.0.0.1:4001`, closed),
      client(secure, pair('')),
      client(secure, { ...pair(''), ...ca }),
      client(secure, { ...pair(''), ...ca, 'client-cert-auth': 'false' }),
      client(secure, { ...pair(''), 'client-cert-auth': 'true' }),
      client(secure, { ...pair(''), 'client-cert-auth': 'FALSE' }),
      client(secure, { 'auto-tls': 'true' }),
      client(secure, { ...closed, 'auto-tls': 'true' }),
      client(secure, { 'auto-tls': 'true', ...ca, 'client-cert-auth': 'true' }),
      client('http://10.0.0.1:2379', { 'cert-file': `${pki}/m.crt`, 'trusted-ca-file': '' }),
    ],
    [
      client(secure),
      client(secure, { 'cert-file': `${pki}/m.crt` }),
      client(secure, { ...closed, 'key-file': `${pki}/ca.key` }),
      client(secure, { ...closed, 'cert-file': `${pki}/none.crt` }),
      client(secure, { ...closed, 'trusted-ca-file': `${pki}/none.crt` }),
      client('http://m1.example.org:2379'),
      client('10.0.0.1:2379'),
      client('http://10.0.0.1'),
      client('http://10.0.0.1:2379/'),
      client('http://0.0.0.0:2379,http://127.0.0.1:2379'),
      client('http://0.0.0.0:2380'),
      { 'listen-client-urls': 'http://10.0.0.1:2379' },
    ],
  );
  const peers = rarely(
    [
      {},
      { name: 'm1' },
      peer('http'),
      peer('http', { 'listen-peer-urls': 'http://0.0.0.0:2380' }),
      peer('https', { ...pair('peer-'), 'peer-trusted-ca-file': `${pki}/ca.crt`, 'peer-client-cert-auth': 'true' }),
      peer('https', { 'peer-auto-tls': 'true' }),
      { name: 'm1', 'initial-cluster': 'm1=http://localhost:2380' },
    ],
    [
      { name: 'm1', 'initial-cluster': 'm1=http://127.0.0.1:2380' },
      peer('https'),
      peer('http', { name: 'm2' }),
      peer('http', { 'initial-cluster': 'm1=10.0.0.1:2380' }),
      peer('http', { 'initial-cluster': 'm1=http://10.0.0.1:2380,m2=http://10.0.0.1:2380' }),
      peer('http', { 'peer-cert-file': `${pki}/m.crt` }),
      peer('http', { 'discovery-srv': 'example.org' }),
      peer('http', { 'initial-cluster-state': 'existng' }),
    ],
  );
  const others = rarely(
    [
      {},
      { 'quota-backend-bytes': '8589934592', 'initial-cluster-token': 'a token' },
      { 'heartbeat-interval': '50', 'election-timeout': '250' },
      { 'auto-compaction-retention': '1h', 'auto-compaction-mode': 'periodic' },
      { 'enable-v2': 'false', 'grpc-keepalive-timeout': '30s' },
      { 'listen-metrics-urls': 'http://127.0.0.1:2381' },
    ],
    [
      { 'quota-backend-bytes': '8G' },
      { 'heartbeat-interval': '500' },
      { 'auto-compaction-retention': '1d' },
      { 'grpc-keepalive-timeout': '30' },
      { 'snapshot-cuont': '1000' },
      { 'enable-pprof': 'yes' },
      { 'cipher-suites': 'AES128-SHA' },
      { 'experimental-compact-hash-check-enabled': 'true' },
      { debug: 'false' },
    ],
  );
  return fc.tuple(clients, peers, others).map((parts) => Object.assign({ 'data-dir': '@DIR@/data' }, ...parts));
}

/** What a process gets, and the files that say so. The first file is given to `doctor`. */
export interface Generated {
  readonly files: Files;
  readonly command: readonly string[];
  readonly environment: Values;
}

type Style = 'equals' | 'space' | 'one dash' | 'variable' | 'both';
type Launch = Pick<Generated, 'environment'> & { readonly args: readonly string[] };

const isBoolean = (value: string): boolean => /^(true|false)$/i.test(value);
const variableOf = (flag: string): string => `ETCD_${flag.toUpperCase().replaceAll('-', '_')}`;

function launchOf(settings: Values, styles: readonly Style[]): Launch {
  const styled = Object.entries(settings).map(([flag, value], at) => ({ flag, value, style: styles[at] }));
  const args = styled.flatMap(({ flag, value, style }) => {
    if (style === 'variable') return [];
    if (style === 'space' && (!isBoolean(value) || flag === 'enable-v2')) return [`--${flag}`, value];
    return style === 'space' && value === 'true' ? `--${flag}` : `${style === 'one dash' ? '-' : '--'}${flag}=${value}`;
  });
  const variables = styled.filter(({ style }) => style === 'variable' || style === 'both');
  return { args, environment: Object.fromEntries(variables.map(({ flag, value }) => [variableOf(flag), value])) };
}

function configurationOf(settings: Values, isFlat: boolean): string {
  const file: Record<string, unknown> = {};
  for (const [flag, text] of Object.entries(settings)) {
    const value = isBoolean(text) ? /^t/i.test(text) : /^\d+$/.test(text) ? Number(text) : text;
    const [, peer, key] = /^(peer-)?(.*-file|client-cert-auth|auto-tls)$/.exec(flag) ?? [];
    const section = `${peer ? 'peer' : 'client'}-transport-security`;
    if (key === undefined || isFlat) file[flag] = value;
    else file[section] = { ...(file[section] as object), [key]: value };
  }
  return stringify(file, { lineWidth: 0 }).replaceAll('\n', ' # a comment\n');
}

const lines = (environment: Values, prefix = ''): string =>
  Object.entries(environment)
    .map(([name, value]) => `${prefix}${name}="${value}"\n`)
    .join('');
const continued = (args: readonly string[]): string => args.map((word) => ` \\\n  "${word}"`).join('');

function formatsOf(
  pki: string,
  image: string,
): Readonly<Record<string, (settings: Values, launch: Launch) => Generated>> {
  const started = ({ args, environment }: Launch, files: Files): Generated => ({
    files,
    command: ['etcd', ...args],
    environment,
  });
  const fromFile = (environment: Values, files: Files): Generated => ({
    files,
    command: ['etcd', '--config-file=@DIR@/etcd.yml'],
    environment,
  });
  const container = ({ args, environment }: Launch): object => ({
    name: 'etcd',
    image,
    command: ['etcd'],
    args,
    env: Object.entries(environment).map(([name, value]) => ({ name, value })),
    volumeMounts: [{ name: 'pki', mountPath: pki }],
  });
  const volumes = [{ name: 'pki', hostPath: { path: pki } }];
  return {
    unit: (_, launch) =>
      started(launch, {
        'etcd.service': `[Service]\n${lines(launch.environment, 'Environment=')}ExecStart=/usr/bin/etcd${continued(launch.args)}\n`,
      }),
    'unit with a drop-in and an environment file': (_, launch) =>
      started(launch, {
        'etcd.service':
          '[Service]\nEnvironmentFile=-@DIR@/%p.env\nExecStart=/usr/bin/etcd --listen-client-urls=http://0.0.0.0:2379\n',
        'etcd.service.d/override.conf': `[Service]\nExecStart=\nExecStart=/usr/bin/etcd${continued(launch.args)} $MORE\n`,
        'etcd.env': `# settings\nMORE=\n${lines(launch.environment)}`,
      }),
    'environment file': (settings) => {
      const launch = launchOf(
        settings,
        Object.keys(settings).map(() => 'variable'),
      );
      return started(launch, { 'etcd.env': lines(launch.environment) });
    },
    'configuration file': (settings, { args }) =>
      fromFile({}, { 'etcd.yml': configurationOf(settings, args.length % 5 === 0) }),
    'unit with a configuration file': (settings, { environment }) =>
      fromFile(environment, {
        'etcd.service': `[Service]\n${lines(environment, 'Environment=')}ExecStart=/usr/bin/etcd --config-file=@DIR@/etcd.yml\n`,
        'etcd.yml': configurationOf(settings, false),
      }),
    script: (_, { args, environment }) => ({
      files: {
        'run.sh': `#!/bin/sh\nIP=10.0.0.1\n${lines(environment, 'export ')}exec etcd${continued(args).replaceAll('10.0.0.1', '$IP')}\n`,
      },
      command: ['sh', '@DIR@/run.sh'],
      environment: {},
    }),
    'Compose file': (_, launch) => {
      const command =
        launch.args.length % 2 === 0
          ? ['etcd', ...launch.args]
          : ['etcd', ...launch.args].map(quoteShellIfNeeded).join(' ');
      const store = {
        image,
        command,
        environment: launch.environment,
        volumes: [`${dirname(pki)}/./${basename(pki)}:${pki}:ro`],
      };
      return started(launch, { 'compose.yaml': stringify({ services: { store } }) });
    },
    pod: (_, launch) =>
      started(launch, { 'pod.yaml': stringify({ kind: 'Pod', spec: { containers: [container(launch)], volumes } }) }),
    StatefulSet: (_, launch) =>
      started(launch, {
        'set.json': JSON.stringify(
          { kind: 'StatefulSet', spec: { template: { spec: { containers: [container(launch)], volumes } } } },
          null,
          2,
        ),
      }),
  };
}

/** @param pki - a folder with ca.crt, ca.key, m.crt and m.key */
export async function generate(
  count: number,
  seed: number,
  pki: string,
  version: string,
): Promise<(Generated & { readonly format: string })[]> {
  const formats = Object.entries(formatsOf(pki, `registry.k8s.io/etcd:${version}`));
  const style = fc.oneof(
    { weight: 150, arbitrary: fc.constantFrom<Style>('equals', 'space', 'one dash', 'variable') },
    { weight: 1, arbitrary: fc.constant<Style>('both') },
  );
  const cases = fc.tuple(settingsWith(pki), fc.array(style, { minLength: 24, maxLength: 24 }));
  const sample = await fc.sample(fc.noBias(cases), { numRuns: count, seed });
  return sample.flatMap(([settings, styles], at) => {
    const [format, render] = formats[at % formats.length] ?? [];
    return format && render ? [{ format, ...render(settings, launchOf(settings, styles)) }] : [];
  });
}
