import test, { type ExecutionContext } from 'ava';
import type { DoctorCode } from '../../../../wizard/doctor/finding.ts';
import { examine, problemsOf } from './examine.ts';

const listens = '--listen-client-urls=https://0.0.0.0:2379';
const tls =
  '--listen-client-urls=https://0.0.0.0:2379 --cert-file=a.crt --key-file=a.key --client-cert-auth --trusted-ca-file=ca.crt';
const peers =
  '--listen-peer-urls=https://0.0.0.0:2380 --peer-cert-file=p.crt --peer-key-file=p.key --peer-client-cert-auth --peer-trusted-ca-file=ca.crt';
const cluster =
  '--name=m1 --initial-advertise-peer-urls=https://10.0.0.1:2380 --initial-cluster=m1=https://10.0.0.1:2380,m2=https://10.0.0.2:2380';
const healthy = `${tls} ${peers} ${cluster} --advertise-client-urls=https://10.0.0.1:2379`;

/** A manifest, and what is changed in it. */
const pod = (from: string | RegExp = '', to = ''): string =>
  `apiVersion: v1
kind: Pod
spec:
  hostNetwork: true
  priorityClassName: system-node-critical
  containers:
    - image: registry.k8s.io/etcd:3.5.15-0
      command:
        - etcd
        - --data-dir=/var/lib/etcd
        - --listen-client-urls=https://0.0.0.0:2379
        - --advertise-client-urls=https://10.0.0.1:2379
        - --cert-file=/pki/server.crt
        - --key-file=/pki/server.key
        - --trusted-ca-file=/pki/ca.crt
        - --client-cert-auth=true
      livenessProbe: { httpGet: { host: 127.0.0.1, path: /livez, port: 2381, scheme: HTTP } }
      readinessProbe: { httpGet: { host: 127.0.0.1, path: /readyz, port: 2381, scheme: HTTP } }
      volumeMounts:
        - { mountPath: /var/lib/etcd, name: data }
        - { mountPath: /pki, name: certs }
  volumes:
    - { name: data, hostPath: { path: /var/lib/etcd, type: DirectoryOrCreate } }
    - { name: certs, hostPath: { path: /etc/etcd/pki, type: Directory } }
`.replace(from, to);

/** A mistake as people make it, in whatever file, and what is said to it. */
const mistakes: readonly (readonly [what: string, text: string, code: DoctorCode])[] = [
  [
    'everywhere is advertised',
    `etcd ${healthy.replace('https://10.0.0.1:2379', 'https://0.0.0.0:2379')}`,
    'dead-address',
  ],
  [
    'localhost is advertised by one of several',
    `etcd ${healthy.replace('https://10.0.0.1:2379', 'https://localhost:2379')}`,
    'dead-address',
  ],
  ['http beside a certificate', `ETCD_CERT_FILE=a.crt\nETCD_ADVERTISE_CLIENT_URLS=http://10.0.0.1:2379\n`, 'plain-url'],
  [
    'a certificate and no client authentication',
    `etcd ${listens} --cert-file=a.crt --key-file=a.key`,
    'client-auth-missing',
  ],
  [
    'client authentication without an authority',
    `etcd ${listens} --cert-file a.crt --client-cert-auth`,
    'authority-missing',
  ],
  ['peers without certificates', `etcd ${tls} --listen-peer-urls=http://0.0.0.0:2380`, 'peers-bare'],
  [
    'a name and a host name allowed',
    `etcd ${healthy} --peer-cert-allowed-cn=a --peer-cert-allowed-hostname=b`,
    'flags-exclude',
  ],
  ['a host name allowed for clients', `etcd ${healthy} --client-cert-allowed-hostname=b`, 'gateway-refused'],
  [
    'a list that gRPC ignores',
    `etcd ${healthy} --client-crl-file=/etc/etcd/crl --listen-client-http-urls=https://10.0.0.1:2382`,
    'revocation-not-enforced',
  ],
  ['certificates that etcd makes itself', 'etcd --auto-tls', 'auto-tls'],
  ['metrics behind certificates', `etcd ${healthy} --listen-metrics-urls=https://10.0.0.1:2381`, 'metrics-guarded'],
  ['members that are found by DNS', `etcd ${healthy} --discovery-srv=example.org`, 'srv-name'],
  ['suites of TLS 1.3 alone', `etcd ${healthy} --cipher-suites=TLS_AES_128_GCM_SHA256`, 'suites-tls13'],
  ['a flag that is gone', `etcd ${healthy} --enable-v2=true`, 'flag-deprecated'],
  ['an experimental flag', `etcd ${healthy} --experimental-initial-corrupt-check`, 'flag-deprecated'],
  ['a placeholder', `[Service]\nExecStart=etcd ${healthy} --name <NODE_NAME>`, 'placeholder'],
  ['nothing but http', 'etcd --listen-client-urls=http://0.0.0.0:2379', 'without-tls'],
  ['peers by http alone', 'etcd --listen-peer-urls=http://10.0.0.1:2380', 'without-tls'],
  ['an old logger', `etcd ${healthy} --logger=capnslog`, 'flag-deprecated'],
  ['a proxy of the v2 API', `etcd ${healthy} --proxy-dial-timeout 1000`, 'flag-deprecated'],
  ['a service of the v2 API', `etcd ${healthy} --discovery=https://discovery.example.org/x`, 'flag-deprecated'],
  [
    'a flag that the image has no more',
    pod('3.5.15-0', '3.6.4').replace('- etcd\n', '- etcd\n        - --proxy=on\n'),
    'flag-gone',
  ],
  ['a pod without a volume', pod(/.*mountPath: .var.*\n/), 'pod-forgets'],
  [
    'a pod with an emptyDir',
    pod('hostPath: { path: /var/lib/etcd, type: DirectoryOrCreate }', 'emptyDir: {}'),
    'pod-forgets',
  ],
  [
    'a pod that mounts what it has not',
    pod('mountPath: /var/lib/etcd, name: data', 'mountPath: /var/lib/etcd, name: date'),
    'pod-forgets',
  ],
  ['a pod whose certificates are elsewhere', pod('/pki/server.key', '/etc/kubernetes/pki/server.key'), 'pod-files'],
  ['a static pod with a Secret', pod(/hostPath: .*Directory \}/, 'secret: { secretName: etcd-certs }'), 'pod-refers'],
  [
    'a static pod with a variable of a Secret',
    pod('      command:', '      env: [{ name: A, valueFrom: { secretKeyRef: { name: s, key: k } } }]\n      command:'),
    'pod-refers',
  ],
  ['a static pod with a ConfigMap', pod(/hostPath: .*Directory \}/, 'configMap: { name: etcd-certs }'), 'pod-refers'],
  ['a static pod with an account', pod('spec:', 'spec:\n  serviceAccountName: etcd'), 'pod-refers'],
  ['a pod in a network of its own', pod(/.*hostNetwork.*\n/), 'pod-network'],
  ['a pod that nobody watches', pod(/ *(liveness|readiness)Probe.*\n/g), 'pod-unwatched'],
  [
    'a probe without a certificate',
    pod('/livez, port: 2381, scheme: HTTP', '/livez, port: 2379, scheme: HTTPS'),
    'probe-refused',
  ],
  ['a pod that is no YAML', pod('hostNetwork: true', 'hostNetwork: [true'), 'pod-unreadable'],
  [
    'a pod whose aliases explode',
    `kind: Pod\na: &a [x, x]\n${[...'bcdefghi'].map((name, n) => `${name}: &${name} [${`*${'abcdefgh'[n]}, `.repeat(9)}]`).join('\n')}\n`,
    'pod-unreadable',
  ],
  ['a flag that kubeadm has not', 'kubeadm init --etcd-servers=https://10.0.0.1:2379', 'flag-unknown'],
  ...(
    [
      ['peer-transport-security:\n  auto-tls: true', 'auto-tls'],
      [
        'client-transport-security: { cert-file: a.crt, key-file: a.key, client-cert-auth: false }',
        'client-auth-missing',
      ],
      ['client-transport-security:\n  cert-file: a.crt\n  client-cert-auth: true', 'authority-missing'],
      [
        'advertise-client-urls: http://10.0.0.1:2379\nclient-transport-security:\n  cert-file: a.crt\n  client-cert-auth: true\n  trusted-ca-file: c',
        'plain-url',
      ],
    ] as const
  ).map(
    ([text, code]) =>
      [`etcd's file: ${text.slice(0, 50)}`, `listen-client-urls: https://0.0.0.0:2379\n${text}\n`, code] as const,
  ),
  ['the same on a line of its own', 'kubeadm init \\\n  --etcd-servers=https://10.0.0.1:2379', 'flag-unknown'],
];

for (const [what, text, code] of mistakes) {
  test(`${what}: ${code}`, async (t) => {
    const { found } = await examine(t, text);
    t.true(
      found.some((each) => each.code === code),
      JSON.stringify(found),
    );
    for (const each of found) t.truthy(each.hint);
  });
}

for (const [what, text] of [
  ['a command line', `etcd ${healthy}`],
  [
    'a member of one machine',
    'etcd --name=m1 --initial-cluster=m1=http://localhost:2380 --advertise-client-urls=http://127.0.0.1:2379',
  ],
  ['a pod', pod()],
  [
    'a pod with a Secret, which is not static',
    pod(/.*hostNetwork.*\n.*\n/).replace(/hostPath: .*Directory \}/, 'secret: { secretName: a }'),
  ],
  ['empty variables', 'ETCD_NAME=m1\nETCD_CERT_FILE=""\nETCD_KEY_FILE=\n'],
  ['a boolean in capitals', 'etcd --auto-tls=FALSE'],
] as const) {
  test(`nothing is wrong with ${what}`, async (t) => t.deepEqual(problemsOf(await examine(t, text)), []));
}

test('the hint for a missing probe names a path that the version of the image serves', async (t) => {
  const hintFor = async (version: string) =>
    (await examine(t, pod(/ *livenessProbe.*\n/).replace('3.5.15', version))).found.find(
      ({ code }) => code === 'pod-unwatched',
    )?.hint;
  t.regex((await hintFor('3.5.10')) ?? '', /^probe \/health /);
  t.regex((await hintFor('3.5.11')) ?? '', /^probe \/livez /);
});

const hintsFor = async (t: ExecutionContext, text: string): Promise<string> =>
  (await examine(t, text)).found.map(({ hint }) => hint).join('\n');

test('a name that is given to two members is reported as repeated', async (t) => {
  t.regex(await hintsFor(t, `etcd ${healthy.replace('m2=', 'm1=')}`), /m1 is repeated/);
  t.notRegex(await hintsFor(t, `etcd ${healthy.replace('m1=https://10.0.0.1', 'm1=https://10.0.0.3')}`), /repeated/);
});

test("the hints for etcd's configuration file name its keys, not flags", async (t) => {
  const urls = 'listen-peer-urls: https://0.0.0.0:2380\nlisten-client-urls: https://0.0.0.0:2379';
  const hints = await hintsFor(t, `${urls}\npeer-transport-security:\n  peer-cert-file: a.crt\n`);
  t.regex(hints, /^rename it to cert-file$/m);
  for (const port of ['client', 'peer'])
    t.regex(hints, new RegExp(`^set cert-file and key-file under ${port}-transport-security$`, 'm'));
  t.notRegex(hints, /--/);
});
