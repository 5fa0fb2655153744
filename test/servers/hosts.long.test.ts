import { writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { serviceName } from '../../wizard/plan/plan.ts';
import { testEngine } from '../support/engines.ts';
import { temporaryFolder } from '../support/folders.ts';
import { type AdminMachine, adminAt, adminOf, programOf, withCommandHost } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';

const engine = testEngine();

/**
 * Loses the connection to h2 in the step that the file `step` names: the host gets the beginning of the input, and no
 * answer comes back.
 */
const losingSsh = `#!/bin/sh
step=$(cat "$(dirname "$0")/step")
PATH=\${PATH#*:}
case $(printf %s "$*" | tr -d "'") in
  *" m2 2379 $step" | *" m2 2379 $step "*)
    { read -r script; echo "$script"; head -c 500; } | ssh "$@" >/dev/null 2>&1
    echo 'client_loop: send disconnect: Broken pipe' >&2
    exit 255 ;;
esac
exec ssh "$@"
`;

const [unit, program] = [serviceName({ engine }), programOf(engine)];

onServers.test(
  `a connection that is lost in any step is reported, and the next command goes on: ${engine}`,
  async (t) => {
    const booted = withCommandHost(t, await bootServers(t, 3));
    const bin = temporaryFolder(t);
    await writeFile(join(bin, 'ssh'), losingSsh, { mode: 0o755 });
    const { admin, runCommand } = booted;
    const environment = { PATH: `${bin}${delimiter}${process.env.PATH}` };
    const machine: AdminMachine = { admin, runCommand: (args) => runCommand(args, environment) };
    const { dir, quorate, runOk } = adminAt(t, machine, (await adminOf(t, booted, engine)).dir);
    const deployLosing = async (steps: readonly string[], ...words: readonly string[]): Promise<void> => {
      for (const step of steps) {
        await writeFile(join(bin, 'step'), step);
        const { code, stderr } = await quorate('deploy', '--yes', ...words);
        t.is(code, 1, `${step}: ${stderr}`);
        t.regex(stderr, /^error: m2: .*Broken pipe/m, step);
      }
      await writeFile(join(bin, 'step'), 'none');
      await runOk('deploy', '--yes', ...words);
    };

    await deployLosing(
      ['inspect', 'probe_host', 'upload_release', 'test_release', 'record', 'switch_release', 'upload_files', 'start'],
      ...program,
    );
    await runOk('kv', 'put', '/app/x', 'saved');
    await deployLosing(['restart'], '--restart');
    const snapshot = join(dir, 'backup.db');
    await runOk('snapshot', 'save', snapshot);
    await runOk('kv', 'put', '/app/x', 'later');
    await runOk('snapshot', 'restore', snapshot);
    await deployLosing(['receive_data', 'stop', 'use_data'], '--restore');
    t.is((await quorate('kv', 'get', '/app/x')).stdout, '/app/x\nsaved\n');
    await deployLosing(['remove', 'remove_data'], '--remove', '--data');
    t.is(
      await booted.servers[1].run(`find /opt /etc/quorate /var/lib/${unit} /var/tmp -type f 2>/dev/null || true`),
      '',
    );
  },
);
