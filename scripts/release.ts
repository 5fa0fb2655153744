// `npm run release [-- NODE-ARCHIVE…]`: writes all artifacts of this version to dist/release/, with their checksums.
// `quorate program` chooses the Node.js of the archive, the Debian package and the image; each official archive adds an
// archive and a package.
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { copyFileSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { node } from './tools.ts';

const folder = 'dist/release';
const { version } = JSON.parse(readFileSync('package.json', 'utf8'));

/** @param options - of `quorate program` */
function writeRelease(ending: string, options: readonly string[]): void {
  const file = join(folder, `new${ending}`);
  const args = ['dist/bundle/main.js', 'program', file, '--json', ...options];
  const { architecture } = JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' }));
  renameSync(file, join(folder, `quorate-${version}-linux-${architecture}${ending}`));
}

if (!readFileSync('CHANGELOG.md', 'utf8').includes(`\n## ${version}\n`))
  throw new Error(`CHANGELOG.md has no section ${version}`);
node(['scripts/build.ts', '--types']);
rmSync(folder, { recursive: true, force: true });
mkdirSync(folder);
node([process.env.npm_execpath ?? '', 'pack', '--silent', '--pack-destination', folder]);
for (const ending of ['.tar.gz', '.deb', '.image.tar']) writeRelease(ending, []);
for (const archive of process.argv.slice(2))
  for (const ending of ['.tar.gz', '.deb']) writeRelease(ending, ['--node', archive]);
copyFileSync('dist/bundle/sbom.cdx.json', join(folder, `quorate-${version}.cdx.json`));
const sums = readdirSync(folder)
  .sort()
  .map((name) => `${hash('sha256', readFileSync(join(folder, name)))}  ${name}\n`)
  .join('');
writeFileSync(join(folder, 'SHA256SUMS'), sums);
process.stdout.write(sums);
