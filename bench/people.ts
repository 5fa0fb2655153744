import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type Cluster, quorate } from './clusters.ts';
import { secondsOf } from './processes.ts';
import { measure, type Section, sectionOf } from './section.ts';

// Measures access management and `doctor` with as many users and roles as in a large company.

const users = 1_000;
const roles = 500;
const permissions = 10_000;

function declaration(): string {
  const lines = (count: number, line: (n: number) => string): string =>
    Array.from({ length: count }, (_, n) => line(n)).join('\n');
  const granted = (role: number): string =>
    lines(
      permissions / roles,
      (n) => `        - { access: ${n % 2 === 0 ? 'read' : 'readwrite'}, prefix: /r${role}/${n}/ }`,
    );
  return `access:
  roles:
${lines(roles, (n) => `    - name: r${n}\n      permissions:\n${granted(n)}`)}
  users:
    - { name: backup, roles: [root] }
${lines(users, (n) => `    - { name: u${n}, roles: [r${n % roles}, r${(7 * n + 1) % roles}] }`)}
`;
}

/** @param codes - accepted exit codes */
const runIn = async (dir: string, args: readonly string[], codes: readonly number[] = [0]): Promise<number> =>
  secondsOf(async () => {
    const child = spawn(process.execPath, [quorate, ...args, '--dir', dir], { stdio: ['ignore', 'pipe', 'pipe'] });
    const [[code], ...output] = await Promise.all([once(child, 'exit'), text(child.stdout), text(child.stderr)]);
    if (!codes.includes(code)) throw new Error(`${args.join(' ')} ended with ${code}:\n${output.join('')}`);
  });

/** Measures the seconds for each command, with three members of each engine. */
export const measurePeople = async (clusters: readonly Cluster[]): Promise<Section> =>
  sectionOf(
    await measure(clusters, 1, {
      [`${users} users, ${roles} roles, ${permissions} permissions`]: async ({ dir }) => {
        const file = join(dir, 'large.yaml');
        writeFileSync(file, declaration());
        return {
          'doctor, s': await runIn(dir, ['doctor']),
          'plan all, s': await runIn(dir, ['access', 'plan', '--file', file], [2]),
          'apply all, s': await runIn(dir, ['access', 'apply', '--file', file]),
          'plan without changes, s': await runIn(dir, ['access', 'plan', '--file', file]),
          'doctor afterwards, s': await runIn(dir, ['doctor'], [0, 2]),
        };
      },
    }),
  );
