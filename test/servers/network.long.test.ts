import { setTimeout as pause } from 'node:timers/promises';
import { execute } from '../support/programs.js';
import { whenLarge } from '../support/required-tools.js';
import { adminOf } from './quorate.js';
import { bootServers, onServers } from './servers.js';
import { underLoad } from './under-load.js';

onServers.test('a deploy ends when a host gets unreachable, and names it; the next one goes on', async (t) => {
  const booted = await bootServers(t, 3);
  const { quorate, done } = await adminOf(t, booted, 'included');
  const link = (state: 'up' | 'down') => execute(...booted.admin('ip', 'link', 'set', 'vb-h2', state));
  const cutAfter = async (ms: number, ...words: readonly string[]): Promise<void> => {
    const deploy = quorate('deploy', '--yes', ...words);
    await pause(ms);
    await link('down');
    const { code, stderr } = await deploy;
    t.is(code, 1, stderr);
    t.regex(stderr, /^error: .*\bm2\b/m);
  };
  // While it looks, and while it copies.
  for (const ms of [500, 2000]) {
    await cutAfter(ms);
    await link('up');
  }
  await done('deploy', '--yes');
  // While members restart. The others serve.
  const from = performance.now();
  await done('deploy', '--restart', '--yes');
  const restartMs = performance.now() - from;
  for (const ms of [0.2, 0.35].map((share) => Math.round(share * restartMs))) {
    await cutAfter(ms, '--restart');
    t.is((await quorate('kv', 'put', '/app/x', `${ms}`)).code, 0);
    await link('up');
    await done('deploy', '--yes');
  }
  t.is((await quorate('status')).code, 0);
});

whenLarge(onServers).test(
  'a host that is four fifths of the time busy with something else is waited for',
  async (t) => {
    const booted = await bootServers(t, 3);
    const { dir, done, quorate } = await adminOf(t, booted, 'included');
    const [, h2] = booted.servers;
    // Its processes are stopped and continued, again and again. Not those of the user sshd, whose sandbox does not survive that.
    const busy = 'while :; do kill -STOP $(ps -N -u sshd -p 1,$$ -o pid=); sleep 0.2; kill -CONT -1; sleep 0.05; done';
    await h2.run(`echo '${busy}' >/run/busy && systemd-run --quiet sh /run/busy`);
    const from = performance.now();
    await done('deploy', '--yes');
    t.log(`${((performance.now() - from) / 1000).toFixed(0)} s`);
    await underLoad(t, booted, dir, async () => {
      await done('deploy', '--restart', '--yes');
    });
    t.is((await quorate('status')).code, 0);
  },
);
