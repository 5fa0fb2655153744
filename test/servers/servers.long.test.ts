import { execute } from '../support/programs.ts';
import { bootServers, onServers } from './servers.ts';

onServers.test('test servers reach each other, and keep their disk over a power cut and a reboot', async (t) => {
  const {
    servers: [h1, h2],
    sshConfig,
    admin,
  } = await bootServers(t, 2);
  t.is(
    await h1.run('systemctl is-system-running && hostname && ls /opt /usr/local/bin'),
    'running\nh1\n/opt:\n\n/usr/local/bin:\n',
  );
  t.regex(await h1.run('read -r line </dev/tcp/h2-ipv6/22; echo "$line"'), /^SSH-2/);
  await h2.run('echo kept >/var/lib/file; sync');
  await h2.stop();
  await t.throwsAsync(h2.run('true'));
  await h2.boot();
  t.is(
    (await execute(...admin('ssh', '-F', sshConfig, `admin@${h2.address}`, 'sudo cat /var/lib/file'))).stdout,
    'kept\n',
  );
});
