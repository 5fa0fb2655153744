import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const programs = ['quorate', 'etcd', 'systemd-sysusers', 'install', 'mv', 'sh', 'sleep', 'timeout', 'systemctl'];

/**
 * systemd's own opinion on units, by file name, in a file system that holds nothing but systemd's units and the
 * programs.
 */
export function verified(units: Readonly<Record<string, string>>): {
  readonly status: number | null;
  readonly said: string;
} {
  const root = mkdtempSync(join(tmpdir(), 'quorate-unit-'));
  try {
    cpSync('/usr/lib/systemd/system', join(root, 'usr/lib/systemd/system'), {
      recursive: true,
      verbatimSymlinks: true,
    });
    mkdirSync(join(root, 'usr/bin'));
    for (const program of programs) writeFileSync(join(root, 'usr/bin', program), '', { mode: 0o755 });
    mkdirSync(join(root, 'etc/systemd/system'), { recursive: true });
    for (const [file, text] of Object.entries(units)) writeFileSync(join(root, 'etc/systemd/system', file), text);
    const { status, stdout, stderr } = spawnSync(
      'systemd-analyze',
      ['verify', `--root=${root}`, ...Object.keys(units)],
      {
        encoding: 'utf8',
      },
    );
    return { status, said: stdout + stderr };
  } finally {
    rmSync(root, { recursive: true });
  }
}
