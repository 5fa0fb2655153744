import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';
import { CompanyPki } from '../../support/company-pki.ts';
import { canWrite, copyOut, exits, type KitCopy, kitIn } from '../../support/kit-copies.ts';
import { type ClusterOptions, plannedCluster, type TestCluster } from '../../support/local-cluster.ts';
import { freePort } from '../../support/ports.ts';
import { main, quorate, runHere } from '../../support/quorate.ts';
import { RetryingClient } from '../../support/retrying-client.ts';
import { shell } from '../../support/shell.ts';
import { eventually } from '../../support/wait.ts';

const guide = readFileSync(new URL('../../../docs/how-to/company-ca.md', import.meta.url), 'utf8');
const blocks = [...guide.matchAll(/```sh\n(.*?)\n```/gs)].map(([, text = '']) =>
  text.split('\n').filter((line) => !line.startsWith('#')),
);

/** Checks the chains that members serve with `openssl verify`, against the company's root alone. */
export async function verifyServedChains(
  t: ExecutionContext,
  { members }: TestCluster,
  pki: CompanyPki,
): Promise<void> {
  for (const port of members.flatMap(({ clientPort, peerPort }) => [clientPort, peerPort])) {
    writeFileSync(
      pki.path('served.crt'),
      (await shell(`openssl s_client -showcerts -connect 127.0.0.1:${port}`)).stdout,
    );
    t.is(
      pki.openssl('verify -trusted root.crt -untrusted served.crt -verify_ip 127.0.0.1 served.crt'),
      'served.crt: OK\n',
    );
  }
}

/** Writes until the returned function is called, which returns the failures. */
function keepWriting(t: ExecutionContext, { members }: TestCluster, kit: string): () => Promise<readonly string[]> {
  const client = new RetryingClient(
    kit,
    'app',
    members.map(({ clientPort }) => `https://127.0.0.1:${clientPort}`),
  );
  const failures: string[] = [];
  let isOver = false;
  const writing = (async () => {
    while (!isOver) {
      await client.put('/app/load', 'value').catch((error: unknown) => failures.push(String(error)));
      await delay(100);
    }
    client.close();
  })();
  const stop = async () => {
    isOver = true;
    await writing;
    return failures;
  };
  t.teardown(stop);
  return stop;
}

/** As the guide says for deeper hierarchies, root.crt then has all of the company's CAs. The lowest one signs. */
function addIssuingCas(pki: CompanyPki, count: number): void {
  for (let below = count; below > 0; below--) {
    pki.issue('level', { commonName: `level-${below}`, pathLength: below + 1 });
    writeFileSync(
      pki.path('root.crt'),
      Buffer.concat(['level.crt', 'root.crt'].map((name) => readFileSync(pki.path(name)))),
    );
    cpSync(pki.path('level.key'), pki.path('root.key'));
  }
}

/** Executes the commands of docs/how-to/company-ca.md, with an invited user and a client that keeps writing. */
export async function followCompanyGuide(t: ExecutionContext, options: ClusterOptions, levels = 2): Promise<void> {
  const cluster = await plannedCluster(t, options);
  const port = await freePort();
  cluster.writePlan((text) => `${text}portal: { host: 127.0.0.1, port: ${port} }\n`);
  const pki = new CompanyPki(cluster.at('..'));
  addIssuingCas(pki, levels - 2);
  pki.issue('issuing', { serial: 0x1000 });
  pki.issue('next', { serial: 0x1001 });
  writeFileSync(pki.path('password.txt'), 'secret\n');
  pki.openssl('pkcs12 -export -in issuing.crt -inkey issuing.key -out issuing.p12 -passout file:password.txt');
  const remaining = [...blocks];
  const runNextBlock = async (): Promise<void> => {
    for (const line of remaining.shift() ?? ['false']) {
      const { stdout, stderr } = await shell(
        `cd ${pki.folder}; quorate() { ${process.execPath} ${main} "$@"; }\n${line}\necho "exit $?"`,
      );
      t.true(stdout.endsWith(`exit ${/# exit code (\d)/.exec(line)?.[1] ?? 0}\n`), `${line}\n${stdout}${stderr}`);
      t.notRegex(stderr, /leaves the root/);
    }
    await verifyServedChains(t, cluster, pki);
  };
  const adminStatus = async ({ cert, key }: KitCopy): Promise<string> =>
    (
      await shell(
        `curl -s --noproxy '*' -m 30 -o /dev/null -w '%{http_code}' --cacert ${pki.path('root.crt')} --cert ${cert} --key ${key} https://127.0.0.1:${port}/people`,
      )
    ).stdout;
  const untilAdmin = () =>
    eventually(
      "the portal accepts root's kit",
      async () => (await adminStatus(kitIn(cluster.at('users/root'), 'root'))) === '200' || delay(250),
    );

  await runNextBlock();
  const portal = cluster.start(['portal']);
  t.teardown(async () => {
    portal.kill('SIGKILL');
    await portal.ended;
  });
  await untilAdmin();
  const appKit = copyOut(cluster, 'users/app');
  const stopWriting = keepWriting(t, cluster, appKit);
  const { link, code } = JSON.parse((await exits(t, cluster, 0, 'invite', 'ann', '--role', 'writer', '--json')).stdout)
    .invitations[0];
  const joined = await quorate(['join', link, '--code-env', 'CODE', '--out', pki.path('ann')], '', { CODE: code });
  t.is(joined.code, 0, joined.stderr);
  const ann = kitIn(pki.path('ann'), 'ann');
  t.true(await canWrite(cluster, ann));
  await runNextBlock();

  const lockedOut = async (): Promise<unknown> =>
    JSON.parse((await exits(t, cluster, 0, 'cert', 'rotate-ca', '--status', '--json')).stdout).lockedOut;
  const oldKits: KitCopy[] = [];
  for (const renewsWith of ['command', 'script']) {
    const oldRoot = kitIn(copyOut(cluster, 'users/root'), 'root');
    oldKits.push(oldRoot, kitIn(copyOut(cluster, '../ann'), 'ann'));
    await runNextBlock();
    t.deepEqual([await canWrite(cluster, oldRoot), await canWrite(cluster, ann)], [true, true]);
    t.like(await lockedOut(), [{ name: 'ann', reason: 'has not renewed since the rotation began' }]);
    await untilAdmin();
    const renewed = await (renewsWith === 'script'
      ? shell(`cd ${pki.path('ann')} && sh renew.sh`)
      : runHere(['user', 'renew', pki.path('ann')]));
    t.deepEqual(await lockedOut(), [], renewed.stderr);
    cpSync(cluster.at('users/app'), appKit, { recursive: true });
    await runNextBlock();
    t.true(await canWrite(cluster, ann));
    t.is(await adminStatus(oldRoot), '403');
  }
  t.deepEqual(remaining, []);
  t.deepEqual(await Promise.all(oldKits.map((kit) => canWrite(cluster, kit))), [false, false, false, false]);
  t.deepEqual(await stopWriting(), []);
  for (const command of ['plan', 'status', 'cert verify', 'upkeep']) await exits(t, cluster, 0, ...command.split(' '));
}
