import { join } from 'node:path';
import { temporaryFolder } from '../../support/folders.ts';
import { copyOut } from '../../support/kit-copies.ts';
import { checkAndStopAtEnd } from '../../support/local-cluster.ts';
import { createLink } from '../../support/network-link.ts';
import { execute } from '../../support/programs.ts';
import { main, runHere } from '../../support/quorate.ts';
import { asRoot } from '../../support/required-tools.ts';
import { inKit } from '../../support/shell.ts';
import { answer, openPane } from '../../support/tmux.ts';

const quorate = `'${process.execPath}' '${main}'`;

const { serial } = asRoot('etcdctl', 'tmux', 'curl', 'openssl', 'ip', 'unshare');

serial('after init --yes, one invite lets a user on another machine connect', async (t) => {
  const home = temporaryFolder(t);
  const dir = join(home, 'quorate');
  checkAndStopAtEnd(t, dir);
  t.like(await runHere(['init', '--yes', '--dir', dir]), { code: 0 });
  const kit = copyOut({ at: (path) => join(dir, path) }, 'users/app');
  const pane = openPane(t, `${quorate} invite kim --readwrite /shop/ --dir '${dir}'`);
  await pane.shows(/^other machines can't reach.*\n\? Restart it to listen at/);
  answer(pane, 'y');
  const screen = await pane.shows(/ended with/, 240_000);
  t.notRegex(screen, /warning|error/);
  const [, line, code] = /^\s*(curl .*)$[\s\S]*by phone\s+(\S+)/m.exec(screen) ?? [];
  const script = `export QUORATE_CODE=${code}; ${line} && cd kim && . ./load.sh && etcdctl put /shop/a 1`;
  const { wrapper } = await createLink(t);
  t.regex((await execute('env', [...wrapper, 'sh', '-c', script], { cwd: home })).stdout, /^OK$/m);
  t.is((await inKit(kit, 'app', 'etcdctl put /app/a 1')).stdout, 'OK\n');
  t.like(await runHere(['plan', '--live', '--dir', dir]), { code: 0 });
  const doctor = await runHere(['doctor', '--dir', dir]);
  t.not(doctor.code, 1, doctor.stdout);
});
