import { setTimeout as delay } from 'node:timers/promises';
import { Server, ServerCredentials, type ServiceDefinition } from '@grpc/grpc-js';
import test, { type ExecutionContext } from 'ava';
import { etcdserverpb } from '../../../cluster/wire/generated/messages.js';
import { runHere } from '../../support/quorate.ts';

// Endpoints that are no honest members: doctor ends, in time, and no terminal obeys what they say.

type Answerer = () => Promise<Uint8Array>;

/** A server of these calls at a port of its own. */
async function serving(t: ExecutionContext, calls: Readonly<Record<string, Answerer>>): Promise<string> {
  const server = new Server();
  for (const [path, answer] of Object.entries(calls)) {
    const plain = (bytes: Buffer): Buffer => bytes;
    const unary = { path, requestStream: false, responseStream: false, originalName: 'call' } as const;
    const codec = { requestSerialize: plain, requestDeserialize: plain };
    const definition = {
      call: { ...unary, ...codec, responseSerialize: plain, responseDeserialize: plain },
    } satisfies ServiceDefinition;
    server.addService(definition, {
      call: (_: unknown, callback: (error: null, bytes: Buffer) => void) =>
        void answer().then((bytes) => callback(null, Buffer.from(bytes))),
    });
  }
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
      error === null ? resolve(bound) : reject(error),
    );
  });
  t.teardown(() => server.forceShutdown());
  return `http://127.0.0.1:${port}`;
}

const status = '/etcdserverpb.Maintenance/Status';
const members = '/etcdserverpb.Cluster/MemberList';
/** A response to this shows that all members run etcd 3.5, so that the auth status may be requested. */
const downgrade = '/etcdserverpb.Maintenance/Downgrade';

const says = (more: etcdserverpb.IStatusResponse): Answerer => {
  const bytes = etcdserverpb.StatusResponse.encode({ version: '3.5.9', leader: 1, raftTerm: 2, ...more }).finish();
  return async () => bytes;
};

const never: Answerer = () => new Promise(() => {});

// biome-ignore lint/suspicious/noControlCharactersInRegex: what a terminal would obey
const obeyed = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u202a-\u202e]/;

const strangers: readonly (readonly [what: string, calls: Readonly<Record<string, Answerer>>, said: RegExp])[] = [
  [
    'that never answers',
    { [status]: never, [members]: never },
    /error .*: no response within.*\n.*\n.*joined a quorum/,
  ],
  ['that says it is of version 9.9.9', { [status]: says({ version: '9.9.9' }) }, /error|warning/],
  ['of no version', { [status]: says({ version: '' }) }, /reports the version ""/],
  [
    'whose version contains escape sequences',
    { [status]: says({ version: '\u001b[2J\u001b]0;x\u0007' }) },
    /reports the version "\\u001b\[2J/,
  ],
  ['whose version is long', { [status]: says({ version: 'x'.repeat(1_000_000) }) }, /the version "x{10,40}…"/],
  [
    'whose alarms contain escape sequences',
    { [status]: says({ errors: ['alarm \u001b[31m\u202e'] }) },
    /alarm \\u\{1b\}\[31m\\u\{202e\}/,
  ],
  ['that answers with something else', { [status]: async () => Buffer.from('HTTP/1.1 200 OK') }, /error/],
  [
    'whose numbers are as large as can be',
    { [status]: says({ dbSize: Number.MAX_SAFE_INTEGER, raftIndex: Number.MAX_SAFE_INTEGER, raftAppliedIndex: 0 }) },
    /error|warning/,
  ],
];

// One at a time: a dozen commands that start together can exceed the time limit of a status request.
for (const [what, calls, said] of strangers)
  test.serial(`doctor handles an endpoint ${what}`, async (t) => {
    const endpoint = await serving(t, calls);
    const { code, stdout, stderr } = await runHere(['doctor', '--endpoints', endpoint]);
    t.true(code === 1 || code === 2, `${code} ${stdout} ${stderr}`);
    t.regex(stdout + stderr, said);
    t.false(obeyed.test(stdout + stderr), JSON.stringify(stdout + stderr).slice(0, 2_000));
    t.notRegex(stderr, /bug in quorate/);
    t.true(stdout.length < 20_000);
  });

test('a cluster whose users take long to read is not reported as unreachable', async (t) => {
  const empty: Answerer = async () => new Uint8Array();
  let usersRead = 0;
  const endpoint = await serving(t, {
    [status]: says({}),
    [members]: empty,
    [downgrade]: empty,
    '/etcdserverpb.KV/Range': empty,
    '/etcdserverpb.Auth/AuthStatus': async () => etcdserverpb.AuthStatusResponse.encode({ enabled: true }).finish(),
    '/etcdserverpb.Auth/RoleList': empty,
    '/etcdserverpb.Auth/UserList': () =>
      delay(2_500, etcdserverpb.AuthUserListResponse.encode({ users: ['ann'] }).finish()),
    '/etcdserverpb.Auth/UserGet': () => delay(2_500, new Uint8Array()).finally(() => usersRead++),
  });
  const { stdout } = await runHere(['doctor', '--endpoints', endpoint]);
  t.notRegex(stdout, /no response within/);
  t.is(usersRead, 1);
});

test('doctor reports the checks that it skipped', async (t) => {
  const plain = await runHere(['doctor', '--endpoints', await serving(t, { [status]: says({}) })]);
  t.regex(plain.stdout, /error http:.*: connection without TLS\n/);
  t.regex(plain.stdout, /skipped http:.*: disk latency and quota \(metrics are not available\)\n/);
  const tls = await runHere(['doctor', '--endpoints', 'https://127.0.0.1:9']);
  t.regex(tls.stdout, /skipped https:.*: certificates and TLS settings .*\n {4}next: add --cacert /);
});

test('members that are not contacted, and hashes that are not available, are named as skipped', async (t) => {
  const hidden = { ID: 9, name: 'hidden', clientURLs: ['http://0.0.0.0:9'] };
  const list: Answerer = async () => etcdserverpb.MemberListResponse.encode({ members: [hidden] }).finish();
  const calls = { [status]: says({}), [members]: list };
  const { stdout } = await runHere(['doctor', '--endpoints', await serving(t, calls), await serving(t, calls)]);
  t.regex(stdout, /skipped hidden: certificate, status and data/);
  t.regex(stdout, /skipped http.*, http.*: comparison of its data with the other members \(its hash is not/);
});

test('an unreachable endpoint is reported although another one responds', async (t) => {
  const endpoint = await serving(t, { [status]: says({}) });
  const { code, stdout } = await runHere(['doctor', '--endpoints', endpoint, 'http://127.0.0.1:9']);
  t.is(code, 1);
  t.regex(stdout, /error http:\/\/127\.0\.0\.1:9: ".*connection refused/);
});

const registry: Answerer = async () =>
  etcdserverpb.RangeResponse.encode({ count: 1, kvs: [{ key: Buffer.from('/registry/a') }] }).finish();
const none: Answerer = async () => new Uint8Array();

test("for a Kubernetes store, the hint adds the API server's user before enabling auth", async (t) => {
  const endpoint = await serving(t, {
    [status]: says({}),
    [downgrade]: none,
    '/etcdserverpb.KV/Range': registry,
    '/etcdserverpb.Auth/AuthStatus': none,
    '/etcdserverpb.Auth/RoleList': none,
    '/etcdserverpb.Auth/UserList': none,
  });
  const { stdout, stderr } = await runHere(['doctor', '--endpoints', endpoint]);
  t.regex(
    stdout,
    /next: add user kube-apiserver-etcd-client with the role root.*; enabling auth locks out .*bootstrap/,
    stderr,
  );
});
