#!/usr/bin/env node

// The executable's entry point. Built separately for all Node.js versions, so that an old one prints a message instead
// of a SyntaxError, and `--version` loads nothing else.

/** Of package.json, put in by scripts/bundle.ts. */
declare const packageVersion: string;
declare const nodeVersionMin: string;

const write = (stream: NodeJS.WriteStream, text: string): boolean => stream.write(`${text}\n`);

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
const [majorMin = 0, minorMin = 0] = nodeVersionMin.split('.').map(Number);
const isTooOld = major < majorMin || (major === majorMin && minor < minorMin);

const [, , word = '', ...more] = process.argv;

if (isTooOld) {
  write(process.stderr, `error: Quorate needs Node.js ${nodeVersionMin} or later, and this is ${process.version}`);
  process.exitCode = 1;
} else if (more.length === 0 && ['--version', '-V', '-v', 'version'].includes(word)) {
  write(process.stdout, packageVersion);
} else {
  import('./start.ts');
}
