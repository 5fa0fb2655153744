// `node scripts/latest-releases.ts`: fails unless the versions of etcd and Node.js that Quorate installs and
// recommends are the latest of their release lines.

import { execFileSync } from 'node:child_process';
import maxSatisfying from 'semver/ranges/max-satisfying.js';
import { latestEtcdReleases } from '../wizard/members/engine/etcd-versions.ts';
import { defaultNodeVersion } from '../wizard/members/packaging/node-versions.ts';

const projects = [
  {
    name: 'etcd',
    repository: 'https://github.com/etcd-io/etcd',
    versions: Object.values(latestEtcdReleases),
    operator: '~',
    files: 'wizard/members/engine/etcd-versions.ts and etcd-flaws.ts',
  },
  {
    // Security fixes are released only for the latest minor version of a major one.
    name: 'Node.js',
    repository: 'https://github.com/nodejs/node',
    versions: [defaultNodeVersion],
    operator: '^',
    files: 'wizard/members/packaging/node-versions.ts',
  },
];

for (const { name, repository, versions, operator, files } of projects) {
  const tags = execFileSync('git', ['ls-remote', '--tags', '--refs', repository], { encoding: 'utf8' });
  const released = tags.match(/(?<=refs\/tags\/v)\d+\.\d+\.\d+$/gm) ?? [];
  for (const version of versions) {
    const latest = maxSatisfying(released, operator + version);
    if (latest === version) continue;
    const problem = latest === null ? 'has not been released' : `is older than ${latest}`;
    process.stderr.write(`${name} ${version} ${problem}: update ${files}\n`);
    process.exitCode = 1;
  }
}
