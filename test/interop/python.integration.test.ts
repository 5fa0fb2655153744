import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { startOurs, startTheirs } from '../differential/servers.ts';
import { execute } from '../support/programs.ts';
import { requires } from '../support/required-tools.ts';

// Two clients that others wrote in another language, one over gRPC and one over the JSON gateway.

/** Debian's, which sees Debian's packages. */
const python = '/usr/bin/python3';

async function answersTo(script: string, url: string): Promise<readonly string[]> {
  const file = fileURLToPath(new URL(`python/${script}`, import.meta.url));
  const { stdout } = await execute(python, [file, new URL(url).port], { timeout: 60_000 });
  // With ports and times in it.
  return stdout.split('\n').filter((line) => !line.includes('debug_error_string'));
}

/** What a test needs: the program, or the name of what is missing. */
const pythonWith = (module: string): string =>
  spawnSync(python, ['-c', `import ${module}`]).status === 0 ? 'python3' : `${python} with ${module}`;

for (const [module, script] of [
  ['etcd3', 'grpc_client.py'],
  ['etcd3gw', 'json_client.py'],
] as const) {
  requires('etcd', pythonWith(module)).test(
    `the Python client ${module} gets the same answers from ours as from a real etcd`,
    async (t) => {
      const [ours, theirs] = await Promise.all([startOurs(t), startTheirs(t)]);
      const [got, expected] = await Promise.all([answersTo(script, ours), answersTo(script, theirs)]);
      t.true(expected.length > 9, expected.join('\n'));
      t.deepEqual(got, expected);
    },
  );
}
