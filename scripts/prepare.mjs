// `npm run prepare`: npm runs it after an installation in a clone, before it packs, and before `npx quorate` in a
// clone. Builds what is missing or older than its source. It is JavaScript, so that an old Node.js can say that it is
// too old.
import { execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const bin = 'dist/bundle/main.js';
const types = 'dist/wizard/index.d.ts';
const files = ['package.json', 'package-lock.json', 'tsconfig.json'];

const { npm_command: command, npm_config_global: isGlobal, npm_config_global_prefix: prefix = '' } = process.env;

/** npm clones to there what it installs from a git URL, and packs it. */
const isTemporaryClone = process.cwd().includes('/_cacache/tmp/');
const isPacked = isTemporaryClone || command === 'pack' || command === 'publish';

const npm = (cwd, ...args) => execFileSync('npm', args, { cwd, stdio: 'inherit' });

function isUpToDate(file) {
  if (!existsSync(file)) return false;
  const builtAt = statSync(file).mtimeMs;
  const sources = folders.flatMap((folder) =>
    readdirSync(folder, { recursive: true }).map((path) => join(folder, path)),
  );
  return [...files, ...sources].every((path) => statSync(path).mtimeMs <= builtAt);
}

/**
 * `npm ci --omit=dev` and `npm install --global git+URL` leave out the tools, which are devDependencies: they get a
 * folder for this build.
 */
function buildElsewhere(build) {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-build-'));
  try {
    for (const path of [...folders, ...files]) cpSync(path, join(folder, path), { recursive: true });
    // Whatever the npm that runs this was told to leave out, and where it installs.
    npm(folder, 'ci', '--global=false', '--include=dev', '--ignore-scripts', '--no-audit', '--no-fund');
    npm(folder, ...build);
    cpSync(join(folder, 'dist'), 'dist', { recursive: true });
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/**
 * `npm install --global git+URL` replaces the folder that it installs to, and the dependencies that are in it already,
 * by a link to its temporary clone (npm/cli#6984). Puts a folder with the dependencies there again, before the package
 * is unpacked into it.
 */
function restoreGlobalFolder() {
  const place = join(prefix, 'lib/node_modules/quorate');
  if (isGlobal !== 'true' || !isTemporaryClone || !existsSync(place) || realpathSync(place) !== process.cwd()) return;
  rmSync(place);
  mkdirSync(place);
  // As npm lays them out for users: without the tools, whose versions of a package would take the place of others.
  const { devDependencies, ...manifest } = JSON.parse(readFileSync('package.json', 'utf8'));
  writeFileSync(join(place, 'package.json'), JSON.stringify(manifest));
  npm(place, 'install', '--global=false', '--no-package-lock', '--ignore-scripts', '--no-audit', '--no-fund');
}

/** Before the tools fail on it, each in its own way. */
function refuseOldNode() {
  const needed = JSON.parse(readFileSync('package.json', 'utf8')).engines.node.replace('>=', '');
  if (process.versions.node.localeCompare(needed, 'en', { numeric: true }) >= 0) return;
  process.stderr.write(`error: Quorate needs Node.js ${needed} or later, and this is ${process.version}\n`);
  process.exit(1);
}

refuseOldNode();
const { sourceFolders: folders } = await import('./folders.ts');
// Someone who types `npx quorate` wants to run it, not to build it.
const isBuilt = (command === 'exec' && existsSync(bin)) || isUpToDate(bin);
// The package also has the types of what it exports.
const needsTypes = isPacked && !isUpToDate(types);
const build = ['run', '--silent', 'build', ...(needsTypes ? ['--', '--types'] : [])];
if (isBuilt && !needsTypes) restoreGlobalFolder();
else if (existsSync('node_modules/.bin/pbjs')) npm('.', ...build);
else buildElsewhere(build);
