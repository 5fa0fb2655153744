import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { acceptEtcd } from '../../../support/flawed-etcd.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { execute } from '../../../support/programs.ts';
import { main } from '../../../support/quorate.ts';
import { asRoot } from '../../../support/required-tools.ts';

/** A network namespace with one user, who is not root and can't become it. */
interface Machine {
  readonly pid: string;
  readonly home: string;
  run(script: string): Promise<{ readonly stdout: string; readonly stderr: string }>;
}

const adminAddress = '198.19.0.1';

async function createMachine(t: ExecutionContext, uid: number): Promise<Machine> {
  const home = temporaryFolder(t);
  chownSync(home, uid, uid);
  const holder = spawn('unshare', ['--net', 'sh', '-c', 'ip link set lo up; echo; exec cat']);
  t.teardown(() => void holder.kill());
  await once(holder.stdout, 'data', { signal: AbortSignal.timeout(30_000) });
  const pid = String(holder.pid);
  const user = ['setpriv', `--reuid=${uid}`, `--regid=${uid}`, '--clear-groups', '--no-new-privs'];
  const quorate = `quorate() { '${process.execPath}' '${main}' "$@"; }`;
  const options = { cwd: home, env: { HOME: home, PATH: process.env.PATH }, timeout: 300_000 };
  return {
    pid,
    home,
    run: (script) => execute('nsenter', ['-t', pid, '-n', ...user, 'sh', '-ec', `${quorate}; ${script}`], options),
  };
}

async function connect(admin: Machine, colleague: Machine): Promise<void> {
  const ip = ({ pid }: Machine, line: string) => execute('nsenter', ['-t', pid, '-n', 'ip', ...line.split(' ')]);
  await ip(admin, `link add lan type veth peer name lan netns ${colleague.pid}`);
  await ip(admin, `address add ${adminAddress}/24 dev lan`);
  await ip(colleague, 'address add 198.19.0.2/24 dev lan');
  for (const machine of [admin, colleague]) await ip(machine, 'link set lan up');
}

const tools = asRoot('unshare', 'nsenter', 'setpriv', 'ip', 'ss', 'curl', 'openssl', 'etcd', 'etcdctl');

for (const options of [`--listen ${adminAddress}`, ['--listen 0.0.0.0 --engine etcd', ...acceptEtcd()].join(' ')])
  tools.test(`a colleague on another machine joins after init ${options} and invite`, async (t) => {
    const admin = await createMachine(t, 65_534);
    const colleague = await createMachine(t, 65_533);
    await connect(admin, colleague);
    t.teardown(() => admin.run('quorate down || quorate down --dir moved || true'));

    const init = `quorate init ${options} --yes --san lb.test --max-request-bytes 20k`;
    await admin.run(init);
    const { stderr } = await admin.run('quorate invite ann --readwrite /ann/');
    const [, code] = /^code: (.*)/m.exec(stderr) ?? [];
    const [, line] = /^without quorate: (.*)/m.exec(stderr) ?? [];
    await colleague.run(`export QUORATE_CODE=${code}; ${line}`);
    const withKit = (script: string) => colleague.run(`cd "$(dirname ./*/ann.env)"; . ./ann.env; ${script}`);
    t.is((await withKit('etcdctl put /ann/a 1')).stdout, 'OK\n');
    await t.throwsAsync(withKit('etcdctl get /app/a'), { message: /permission denied/ });
    await t.throwsAsync(withKit('seq 9000 | etcdctl put /ann/b'), { message: /request is too large/ });
    const files = '-CAfile "$ETCDCTL_CACERT" -cert "$ETCDCTL_CERT" -cert_chain "$ETCDCTL_CERT" -key "$ETCDCTL_KEY"';
    const handshake = `openssl s_client -connect ${adminAddress}:2379 ${files} -verify_hostname lb.test </dev/null`;
    t.regex((await withKit(handshake)).stdout, /Verification: OK/);
    t.regex((await admin.run(init)).stderr, /the files in .* match the plan/);

    await t.throwsAsync(admin.run('quorate member add m4 127.0.0.1:5000'), {
      message: /use the address 198.19.0.1:5000/,
    });

    // Only the members of a deleted folder are stopped without their pid files.
    renameSync(join(admin.home, 'quorate'), join(admin.home, 'moved'));
    await t.throwsAsync(admin.run('quorate down'), { message: /there is no plan/ });
    rmSync(join(admin.home, 'moved'), { recursive: true });
    t.regex((await admin.run('quorate init --dry-run')).stderr, /was deleted, but its cluster still runs.*m1 \(pid/);
    await admin.run('quorate down');
    t.is((await admin.run('ss -Hltn')).stdout, '');
  });
