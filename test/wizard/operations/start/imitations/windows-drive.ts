// With `node --import`, gives everything below IMITATED_DRIVE the mode 0777, as WSL does below /mnt/c.

import fs, { type Stats } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

function withOpenMode(path: unknown, stats: Stats | undefined): Stats | undefined {
  if (typeof stats?.mode === 'number' && String(path).startsWith(process.env.IMITATED_DRIVE ?? '/mnt/c'))
    stats.mode |= 0o777;
  return stats;
}

for (const name of ['stat', 'lstat']) {
  const read = Reflect.get(fs.promises, name);
  const readSync = Reflect.get(fs, `${name}Sync`);
  Reflect.set(fs.promises, name, async (path: unknown, options: unknown) =>
    withOpenMode(path, await read(path, options)),
  );
  Reflect.set(fs, `${name}Sync`, (path: unknown, options: unknown) => withOpenMode(path, readSync(path, options)));
}
syncBuiltinESMExports();
