// `node scripts/default-etcd.ts FOLDER`: downloads the etcd that new clusters get, and puts its programs there.

import assert from 'node:assert';
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { defaultEtcdVersion } from '../wizard/members/engine/etcd-versions.ts';
import { readEtcd } from '../wizard/members/packaging/etcd.ts';

const [, , folder] = process.argv;
assert(folder !== undefined, 'name a folder');
const { binaries } = await readEtcd(defaultEtcdVersion, {
  signal: AbortSignal.timeout(600_000),
  progress: () => {},
  architecture: undefined,
});
mkdirSync(folder, { recursive: true });
for (const binary of binaries) {
  assert('content' in binary && binary.content !== undefined, `${binary.path} is not a file`);
  writeFileSync(join(folder, basename(binary.path)), binary.content, { mode: 0o755 });
}
