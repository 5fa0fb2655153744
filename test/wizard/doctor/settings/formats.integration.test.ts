// biome-ignore-all lint/suspicious/noTemplateCurlyInString: variables of systemd, Compose and the shell
import { basename } from 'node:path';
import test from 'ava';
import { examine, type Files, problemsOf } from './examine.ts';

const [listen, advertise] = ['http://0.0.0.0:2379', 'http://10.0.0.1:2379'];
const flags = `--listen-client-urls ${listen} --advertise-client-urls ${advertise}`;
const variables = `ETCD_LISTEN_CLIENT_URLS=${listen}\nETCD_ADVERTISE_CLIENT_URLS=${advertise}\n`;
const configuration = `listen-client-urls: ${listen} # for the applications\nadvertise-client-urls: ${advertise}\n`;
const image = 'quay.io/coreos/etcd:v3.5.21';
const unit = (lines: string): string => `[Unit]\nDescription=etcd\n\n[Service]\n${lines}\n`;
const indented = (text: string, spaces: number): string => text.trimEnd().replace(/^/gm, ' '.repeat(spaces));
const deployment = (container: string): string =>
  `kind: Deployment\nspec:\n  template:\n    spec:\n      containers:\n        - image: ${image}\n${indented(container, 10)}\n`;

const service = (lines: string): string => `services:\n  a:\n${indented(lines, 4)}\n`;
const local = `image: ${image}\nenvironment: [ETCD_LISTEN_CLIENT_URLS=http://127.0.0.1:2379, ETCD_ADVERTISE_CLIENT_URLS=${advertise}]`;
const opening = service(`environment: { ETCD_LISTEN_CLIENT_URLS: "${listen}" }`);

/** Each has an etcd that is open to the network. Only the first file is given. */
const open: Readonly<Record<string, Files>> = {
  'a unit with one dash': { 'a.service': unit(`ExecStart=/usr/bin/etcd ${flags.replaceAll('--', '-')}`) },
  'an environment file of a unit': {
    'a.service': unit('EnvironmentFile=-@DIR@/%p.env\nExecStart=/usr/bin/etcd $ARGS'),
    'a.env': variables,
  },
  'flags in a variable': {
    'a.service': unit('EnvironmentFile=@DIR@/a\nExecStart=/usr/bin/etcd $ARGS'),
    a: `ARGS="${flags.replace(' --', ' \\\n--')}"`,
  },
  'a configuration file of a unit': {
    'a.service': unit('ExecStart=etcd --config-file @DIR@/a.yml'),
    'a.yml': configuration,
  },
  'a configuration file in a variable': { 'a.env': 'ETCD_CONFIG_FILE=@DIR@/a.yml', 'a.yml': configuration },
  'a drop-in': {
    'a.service': unit('ExecStart=etcd'),
    'a.service.d/10.conf': `[Service]\nExecStart=\nExecStart=etcd ${flags}`,
  },
  'the unit of a drop-in': {
    'a.service.d/10.conf': '[Service]\nLimitNOFILE=65536',
    'a.service': unit(`ExecStart=etcd ${flags}`),
  },
  "a copy of a host's files": {
    'm1/usr/lib/systemd/system/etcd.service': unit('EnvironmentFile=/etc/etcd/etcd.conf\nExecStart=etcd'),
    'm1/etc/systemd/system/etcd.service.d/a.conf': '[Service]\nEnvironmentFile=/etc/etcd/more',
    'm1/etc/etcd/etcd.conf': 'ETCD_LISTEN_CLIENT_URLS=http://127.0.0.1:2379',
    'm1/etc/etcd/more': variables,
  },
  'a shell in a unit': {
    'a.service': unit(
      `Environment=L=${listen}\nExecStart=/bin/bash -c "GOMAXPROCS=$(nproc) /usr/bin/etcd ${flags.replace(listen, '\\"${L}\\"')}"`,
    ),
  },
  'a script of a unit': {
    'a.service': unit(`ExecStart=@DIR@/start.sh ${flags}`),
    'start.sh': '#!/bin/sh\nexec etcd "$@"\n',
  },
  'docker run in a unit': {
    'a.service': unit(`ExecStart=/usr/bin/docker run --rm --net host --env-file @DIR@/a --name etcd ${image}`),
    a: variables,
  },
  'a script with a function and an array': {
    'a.sh': `args=(${flags})\nstart() {\n  sudo nohup ./etcd "\${args[@]}" >log 2>&1 &\n}\nstart\n`,
  },
  'a script that sources its variables': { 'a.sh': 'set -a\n. ./a.env\netcd\n', 'a.env': variables },
  'a script that writes a unit': {
    'a.sh': `IP=0.0.0.0\ncat <<EOF | sudo tee /etc/systemd/system/etcd.service\n${unit(`ExecStart=etcd \\\\\n ${flags.replace('0.0.0.0', '${IP}')}`)}EOF\n`,
  },
  'a configuration file with comments': { 'a.yml': configuration },
  'a configuration file in JSON': { 'a.json': JSON.stringify({ 'listen-client-urls': listen }) },
  'variables in a Compose file': {
    'a.yml': `services:\n  a:\n    image: ${image}\n    environment:\n${indented(variables.replaceAll('=', ': '), 6)}\n`,
  },
  'a command in a Compose file': {
    'a.yml': `services:\n  a:\n    image: ${image}\n    command: >\n      etcd\n      ${flags.replace('0.0.0.0', '${IP}')}\n`,
    '.env': 'IP="0.0.0.0" # all',
  },
  'a mounted file in a Compose file': {
    'a.yml': `services:\n  a:\n    image: ${image}\n    command: etcd --config-file /c/b.yml\n    volumes: [./conf:/c]\n`,
    'conf/b.yml': configuration,
  },
  'the override of a Compose file': { 'docker-compose.yml': service(local), 'docker-compose.override.yml': opening },
  'an override that is given alone': { 'compose.override.yaml': opening, 'compose.yaml': service(local) },
  'the files of COMPOSE_FILE': { 'a.yml': service(local), 'b.yml': opening, '.env': 'COMPOSE_FILE=a.yml:b.yml' },
  'an override that replaces the command and resets the variables': {
    'compose.yml': service(`${local}\ncommand: [etcd, --unknown]`),
    'compose.override.yml': service(`command: etcd ${flags}\nenvironment: !reset {}`),
  },
  'an override that replaces the variables': {
    'compose.yml': service(`${local}\ncommand: etcd ${flags}`),
    'compose.override.yml': service('environment: !override [A=1]'),
  },
  'an override that replaces a mount': {
    'compose.yml': service(`image: ${image}\ncommand: etcd --config-file /c/b.yml\nvolumes: [./old:/c]`),
    'compose.override.yml': service('volumes: [./new:/c]'),
    'new/b.yml': configuration,
  },
  'an unknown image whose entry point is replaced': {
    'a.yml': service(`image: example/db\nentrypoint: etcd ${flags}`),
  },
  'a command that waits in a loop': {
    'a.yml': service(
      `image: ${image}\ncommand: |\n  bash -c\n  'until nslookup a &>/dev/null; do\n    sleep 1\n  done\n  etcd ${flags}'`,
    ),
  },
  'a manifest above 1 MiB': {
    'a.yaml': `kind: Secret\ndata: { a: ${'A'.repeat(1_100_000)} }\n---\n${deployment(`command: [sh, -c, "etcd ${flags}"]`)}`,
  },
  "Bitnami's image": {
    'a.yml': 'services:\n  a:\n    image: bitnami/etcd:3.5\n    environment: [ALLOW_NONE_AUTHENTICATION=yes]\n',
  },
  'flags and values as items of a list': {
    'a.yaml': deployment(`command: [etcd, ${flags.split(' ').map((word) => `"${word}"`)}]`),
  },
  'a variable of a pod': {
    'a.yaml': deployment(
      `env: [{ name: IP, value: 0.0.0.0 }]\ncommand: [sh, -c, "exec etcd ${flags.replace('0.0.0.0', '$(IP)')}"]`,
    ),
  },
  'a ConfigMap': {
    'a.yaml': `kind: ConfigMap\ndata:\n  b.yml: |\n${indented(configuration, 4)}\n---\n${deployment('command: [etcd, --config-file=/c/b.yml]')}`,
  },
};

for (const [what, files] of Object.entries(open))
  test(`an open port is found in ${what}`, async (t) => {
    const report = await examine(t, files);
    t.like(report.members, [{ starts: true, anonymousUrls: [listen] }]);
    t.deepEqual(
      problemsOf(report).filter((code) => code !== 'pod-forgets'),
      ['without-tls'],
    );
    t.deepEqual(
      report.read.map((path) => basename(path)).sort(),
      Object.keys(files)
        .map((path) => basename(path))
        .sort(),
    );
  });

const broken: Readonly<Record<string, readonly [text: string, code: string]>> = {
  'a backslash too many': [unit('ExecStart=etcd --name m1 \\\nRestart=always'), 'settings-refused'],
  'a missing backslash': [unit('ExecStart=etcd --name m1\n  --client-cert-auth'), 'unit-syntax'],
  'a space after a backslash': [unit('ExecStart=etcd \\ \n  --name m1'), 'unit-syntax'],
  'two backslashes': [unit('ExecStart=etcd \\\\\n  --name m1'), 'unit-syntax'],
  'an open quote': [unit('Environment="A=1\nExecStart=etcd'), 'unit-syntax'],
  'two commands': [unit('ExecStart=etcd\nExecStart=etcd --name m1'), 'unit-refused'],
  'a flag and its variable': [unit('Environment=ETCD_NAME=m1\nExecStart=etcd --name m1'), 'settings-refused'],
  'an address that nothing fills in': [
    unit(`ExecStart=etcd --advertise-client-urls http://\${IP}:2379`),
    'placeholder',
  ],
  'a comment after a variable': ['ETCD_SNAPSHOT_COUNT=100 # entries\n', 'settings-refused'],
  'a misspelt variable': ['ETCD_NAMES=m1\n', 'settings-ignored'],
  export: ['export ETCD_NAME=m1\n', 'settings-ignored'],
  tabs: ['data-dir: /d\nclient-transport-security:\n\tcert-file: a\n', 'yaml-invalid'],
  'a certificate outside its section': ['data-dir: /d\ncert-file: a\n', 'settings-ignored'],
  'flags beside a configuration file': ['etcd --config-file=a.yml --client-cert-auth', 'settings-ignored'],
};

for (const [what, [text, code]] of Object.entries(broken))
  test(`${what}: ${code}`, async (t) => {
    const problems = problemsOf(await examine(t, text));
    t.true(problems.includes(code), problems.join());
  });

const notUnderstood: Readonly<Record<string, Files>> = {
  'an empty file': { a: '' },
  'a page of a manual': { 'a.md': '# etcd\n\n```yaml\nkind: Pod\n```\n\netcd is: a store\n' },
  'a list of images': { 'a.txt': 'registry.k8s.io/etcd 3.5.12-0 149MB\nquay.io/coreos/etcd v3.4.0\n' },
  'a plan': { 'quorate.yaml': 'version: 1\ncluster:\n  name: a\nmembers: []\n' },
  'a Dockerfile': { Dockerfile: `FROM ${image}\nCMD etcd ${flags}` },
  'a unit of another program': { 'a.service': unit('ExecStart=/usr/bin/nginx') },
  'a unit without its environment file': { 'a.service': unit('EnvironmentFile=-/nowhere/a\nExecStart=etcd') },
  'a unit without its configuration file': { 'a.service': unit('ExecStart=etcd --config-file=/nowhere/a') },
  'flags from an unknown variable': { 'a.sh': 'etcd $FLAGS' },
  'a URL that depends on a condition': {
    'a.sh': `if true; then U=${listen}; fi\netcd --listen-client-urls $U --advertise-client-urls $U`,
  },
  'a template with conditions': {
    'a.j2': unit('ExecStart=etcd --name {{ name }} {% if a %}--enable-pprof{% endif %}'),
  },
  'an image with an unknown entry point': { 'a.yml': 'services:\n  a:\n    image: example/etcd\n' },
  'a command for an unknown entry point': {
    'a.yml': service('image: example/db\ncommand: etcd --listen-client-urls http://127.0.0.1:2379'),
  },
  'arguments for an unknown entry point': {
    'a.sh': 'docker run example/db etcd --listen-client-urls http://127.0.0.1:2379',
  },
  'a Compose project with a missing file': { 'a.yml': service(`image: ${image}`), '.env': 'COMPOSE_FILE=a.yml:b.yml' },
  'a variable that is reset in a list': {
    'compose.yml': service(`image: ${image}\nenvironment: [ETCD_NAME=a]`),
    'compose.override.yml': service('environment: { ETCD_NAME: !reset null }'),
  },
  'variables from a Secret': { 'a.yaml': deployment('envFrom: [{ secretRef: { name: a } }]') },
};

for (const [what, files] of Object.entries(notUnderstood))
  test(`${what} gets a warning, and no error`, async (t) => {
    const { found, members } = await examine(t, files);
    t.is(found[0]?.severity, 'warning');
    t.true(members.every(({ starts }) => starts === null));
  });

test('a given Compose file is merged into the one before it, unless it is complete', async (t) => {
  const files = { 'a.yml': service(local), 'b.yml': opening, 'c.yml': service(local) };
  const { members } = await examine(t, files, { given: Object.keys(files) });
  t.deepEqual(
    members.map(({ where, anonymousUrls }) => [basename(where), ...anonymousUrls]),
    [
      ['a.yml + b.yml (service a)', listen],
      ['c.yml (service a)', 'http://127.0.0.1:2379'],
    ],
  );
});

test('what is not understood beside a valid service is reported', async (t) => {
  for (const more of [`  b: { image: "${image}", entrypoint: /start.sh }`, 'include: [b.yml]'])
    t.deepEqual(problemsOf(await examine(t, service(`image: ${image}`) + more)), ['settings-incomplete']);
});

test('a template of an environment file is checked as far as it is known', async (t) => {
  for (const line of [
    'ETCD_INITIAL_CLUSTER_STATE={% if joins %}existing{% else %}new{% endif %}',
    '{# more #}\n{% for each in more %}\n{{ each.name }}={{ each.text }}\n{% endfor %}',
    '{{ more }}',
  ]) {
    const report = await examine(t, { 'etcd.env.j2': variables + line });
    t.like(report.members, [{ starts: null, anonymousUrls: [listen] }], line);
    t.deepEqual(problemsOf(report), ['without-tls', 'settings-incomplete']);
  }
});

test('the error for a large file states the limit', async (t) => {
  await t.throwsAsync(examine(t, '#'.repeat(1_100_000)), { message: /too large: .* 1 MiB/ });
});

test('a unit and the copy of its environment file are checked as one member', async (t) => {
  const files = {
    'a.service': unit(
      'EnvironmentFile=/nowhere/etcd\nExecStart=etcd --cert-file=/a --key-file=/b --trusted-ca-file=/c --client-cert-auth',
    ),
    'copy.env': variables.replaceAll('http:', 'https:'),
  };
  const report = await examine(t, files, { given: ['copy.env', 'a.service'] });
  t.deepEqual(problemsOf(report), []);
  t.like(report.members, [{ starts: true, anonymousUrls: [] }]);
  t.is(report.members.length, 1);
});

test('a StatefulSet needs a volume claim, and no settings of a static pod', async (t) => {
  const set = deployment('command: [etcd, --data-dir=/d]\nvolumeMounts: [{ name: d, mountPath: /d }]').replace(
    'Deployment',
    'StatefulSet',
  );
  t.deepEqual(problemsOf(await examine(t, set)), ['pod-forgets']);
  t.deepEqual(problemsOf(await examine(t, `${set}  volumeClaimTemplates: [{ metadata: { name: d } }]\n`)), []);
});

for (const unquoted of [
  'env: [{ name: ETCD_ENABLE_PPROF, value: yes }]',
  'env: [{ name: A, value: 1 }]',
  'args: [--snapshot-count, 100]',
])
  test(`a pod with ${unquoted} does not start`, async (t) => {
    const report = await examine(t, deployment(`command: [etcd]\n${unquoted}`));
    t.like(report.members, [{ starts: false }]);
    t.true(problemsOf(report).includes('pod-unreadable'));
  });

test('in a Compose file, yes stays a word that etcd refuses, and merge keys work', async (t) => {
  const compose = (value: string): string =>
    `x-all: &all\n  ETCD_ENABLE_PPROF: ${value}\nservices:\n  a:\n    image: ${image}\n    environment:\n      <<: *all\n`;
  t.like((await examine(t, compose('yes'))).members, [{ starts: false }]);
  t.like((await examine(t, compose('true'))).members, [{ starts: true }]);
});

test('of an API server, only the connection to etcd is checked', async (t) => {
  const server = (url: string): string =>
    deployment(`command: [kube-apiserver, --proxy-client-cert-file=a, "--etcd-servers=${url}"]`);
  t.deepEqual(await examine(t, server('https://10.0.0.1:2379')).then(problemsOf), []);
  t.deepEqual(await examine(t, server(advertise)).then(problemsOf), ['without-tls']);
});

test('parsing terminates on very repetitive, deeply nested and self-including files', async (t) => {
  const texts = [
    `etcd ${'--a '.repeat(2_000)}`,
    `ETCD_${'A'.repeat(500_000)}`,
    '"'.repeat(500_000),
    `ETCD_NAME=a${'\n'.repeat(500_000)}`,
    `ETCD_NAME=a${' '.repeat(500_000)}b`,
    unit(`ExecStart=etcd ${'\\\n'.repeat(200_000)}`),
    `services:\n image: ${'etcd'.repeat(125_000)}`,
    `kind: Pod\n${'- '.repeat(2_000)}`,
    `A=a\n${'A=$A$A\n'.repeat(100)}etcd --name $A`,
    `${'( '.repeat(50_000)}etcd`,
    '. ./settings; etcd',
  ];
  for (const text of texts) t.true(Array.isArray((await examine(t, text)).found));
});
