import { mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { isAllowed, kitIn } from '../../support/etcdctl.ts';
import { succeed } from '../../support/filled-clusters.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { handMadeEtcd } from '../../support/hand-made-etcd.ts';
import { execute } from '../../support/programs.ts';
import { runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';

/** Issues `file`.crt and `file`.key with the CA in `folder`. */
async function issue(folder: string, commonName: string, file: string): Promise<void> {
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', `${file}.key`];
  const signer = ['-CA', 'ca.crt', '-CAkey', 'ca.key', '-addext', 'basicConstraints=CA:FALSE'];
  await execute('openssl', ['req', '-x509', ...key, ...signer, '-subj', `/CN=${commonName}`, '-out', `${file}.crt`], {
    cwd: folder,
  });
}

requires('etcd', 'etcdctl', 'openssl').test(
  'auth is enabled on an adopted cluster only after its clients were listed and that was confirmed',
  async (t) => {
    const { folder, endpoints, asRoot, etcdctl, stop } = await handMadeEtcd(t, { asks: true });
    const elsewhere = temporaryFolder(t);
    await issue(folder, 'etcd-client', join(folder, 'client'));
    await issue(folder, 'backup-job', join(elsewhere, 'job'));
    const apiServer = { ...kitIn(folder, 'client'), endpoints: endpoints.slice(0, 1) };
    const writes = () => isAllowed(apiServer, 'put', '/registry/a', '1');
    t.true(await writes());
    const dir = join(folder, 'dir');
    const attempt = (...words: string[]) => runHere([...words, '--dir', dir]);
    const run = (...words: string[]) => succeed(t, attempt(...words));
    await attempt('adopt', '--endpoints', endpoints[0] ?? '', ...asRoot);
    await run('cert', 'ca-import', join(folder, 'ca.crt'), join(folder, 'ca.key'));
    t.is((await attempt('apply', '--yes')).code, 2);
    await run('kubeadm');

    const refused = await attempt('bootstrap', '--clients', elsewhere);
    t.is(refused.code, 64);
    for (const name of ['etcd-client', 'backup-job'])
      t.regex(refused.stderr, new RegExp(`would be locked out: ${name} \\(`));
    t.regex(refused.stderr, /would be locked out: server .*a member presents it/);
    t.regex(refused.stderr, /keeps access over gRPC: root /);
    t.regex(refused.stderr, /client of the HTTP API.* is locked out unless/);
    t.regex(refused.stderr, /Kubernetes uses this store/);
    t.is((await attempt('bootstrap', '--yes', '--clients', join(elsewhere, 'job.key'))).code, 64);
    t.true(await writes());

    const undo = /to undo it: (.*)/.exec(await run('bootstrap', '--yes'))?.[1] ?? 'false';
    t.false(await writes());
    await execute('sh', ['-c', undo]);
    t.true(await writes());

    await stop();
    t.teardown(() => attempt('down'));
    t.regex((await attempt('up', '-d')).stderr, /their data is not in this folder/);

    // Starting the members is no reason to enable it either.
    for (const at of [0, 1, 2]) {
      await mkdir(join(dir, `data/n${at}`), { recursive: true });
      await rename(join(folder, `data${at}/member`), join(dir, `data/n${at}/member`));
    }
    t.regex(await run('up', '-d'), /auth is disabled/);
    t.true(await writes());

    await run('user', 'add', 'etcd-client', '--role', 'root');
    t.regex(
      await run('bootstrap', '--yes', '--verbose'),
      /keeps access over gRPC: etcd-client .*, as root[\s\S]*verified at n0, n1, n2: etcd-client keeps access/,
    );
    t.true(await writes());
    t.regex(await etcdctl('user', 'list'), /etcd-client/);
  },
);
