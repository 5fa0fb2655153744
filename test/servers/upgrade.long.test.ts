import { join } from 'node:path';
import { version } from '../../wizard/version.ts';
import { execute } from '../support/programs.ts';
import { adminOf } from './quorate.ts';
import { bootServers, onServers, type Server } from './servers.ts';
import { newerVersion, twoVersions } from './two-versions.ts';
import { underLoad } from './under-load.ts';

interface Restart {
  /** The member's name. */
  readonly name: string;
  /** When its unit stopped, and started again, in microseconds since this machine was booted. */
  readonly stopped: number;
  readonly started: number;
  /** The file of the program that runs now. */
  readonly run: string;
}

/** The last restart of each member, in their order. */
async function lastRestarts(servers: readonly Server[]): Promise<readonly Restart[]> {
  const found = servers.map(async (server, at) => {
    const property = (name: string) => `systemctl show --value --property=${name} quorate`;
    const said = await server.run(
      `${property('InactiveEnterTimestampMonotonic')}; ${property('ActiveEnterTimestampMonotonic')}; readlink /proc/$(${property('MainPID')})/exe`,
    );
    const [stopped, started, run = ''] = said.split('\n');
    return { name: `m${at + 1}`, stopped: Number(stopped), started: Number(started), run };
  });
  return (await Promise.all(found)).sort((a, b) => a.stopped - b.stopped);
}

onServers.test('Quorate is upgraded under load, and goes back, one member at a time and the leader last', async (t) => {
  const booted = await bootServers(t, 3);
  const { servers, admin } = booted;
  const { dir, quorate } = await adminOf(t, booted, 'included');
  const [older, newer, olderArchive] = await twoVersions(t);
  const deployFrom = (home: string, ...options: readonly string[]) =>
    execute(
      ...admin(join(home, 'bin/node'), join(home, 'dist/bundle/main.js'), 'deploy', '--yes', '--dir', dir, ...options),
    );
  const leader = async (): Promise<string | undefined> => {
    const members: readonly { name: string; state: string }[] = JSON.parse(
      (await quorate('status', '--json')).stdout,
    ).members;
    return members.find(({ state }) => state === 'leader')?.name;
  };

  await deployFrom(older);
  await underLoad(t, booted, dir, async () => {
    for (const [options, now] of [
      [[], newerVersion],
      [['--program', olderArchive], version()],
    ] as const) {
      const leaderBefore = await leader();
      if (now === version()) await t.throwsAsync(deployFrom(older), { message: /this is a downgrade \(99\.0\.0 -> / });
      await deployFrom(newer, ...options, '--allow-downgrade');
      const restarts = await lastRestarts(servers);
      for (const [at, { stopped }] of restarts.entries()) t.true(stopped > (restarts[at - 1]?.started ?? 0));
      t.is(restarts.at(-1)?.name, leaderBefore);
      for (const { run } of restarts) t.true(run.startsWith(`/opt/quorate/${now}-`), run);
    }
  });
  // All three are kept, the archive by its own digest, and the command is that of the members.
  const [h1] = servers;
  t.regex(
    await h1.run('ls /opt/quorate; quorate version'),
    new RegExp(`^(${version()}-.*\n){2}${newerVersion}-.*\n${version()}`),
  );
});
