#!/usr/bin/env node

// The bin. Built for every Node.js that there is, and apart from all else: an old one gets a sentence instead of a SyntaxError,
// and `--version` has nothing to wait for.

/** Of package.json, put in by scripts/bundle.mjs. */
declare const packageVersion: string;
declare const nodeVersionMin: string;

const write = (stream: NodeJS.WriteStream, text: string): boolean => stream.write(`${text}\n`);

function isTooOld(): boolean {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
  const [majorMin = 0, minorMin = 0] = nodeVersionMin.split('.').map(Number);
  return major < majorMin || (major === majorMin && minor < minorMin);
}

const [, , word = '', ...more] = process.argv;

if (isTooOld()) {
  write(process.stderr, `error: Quorate needs Node.js ${nodeVersionMin} or later, and this is ${process.version}`);
  process.exitCode = 1;
} else if (more.length === 0 && ['--version', '-V', '-v', 'version'].includes(word)) {
  write(process.stdout, packageVersion);
} else {
  import('./process.js');
}
