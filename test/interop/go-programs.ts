import { cp, mkdir, rename } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { execute } from '../support/programs.ts';

/**
 * Compiles a program that uses etcd's Go client, and returns its path. Needs `go-with-etcd` in PATH.
 * @param source - its folder, which has the name of its module
 */
export async function compileGoProgram(source: string): Promise<string> {
  const name = basename(source);
  const folder = resolve('node_modules', '.cache', `quorate-${name}`);
  // Go finds Debian's sources by their /v3 paths only for a module within GOPATH.
  await mkdir(join(folder, 'src'), { recursive: true });
  await cp(source, join(folder, 'src', name), { recursive: true });
  // Another test file may be running the program.
  const built = join(folder, `${name}-${process.pid}`);
  await execute('go-with-etcd', ['build', '-o', built, name], { cwd: folder });
  const program = join(folder, name);
  await rename(built, program);
  return program;
}
