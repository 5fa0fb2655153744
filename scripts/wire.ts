import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { binOf, node } from './tools.ts';

const source = 'cluster/wire';
const generated = join(source, 'generated');
const descriptors = join(generated, 'descriptors.js');
const unused = ['create', 'verify', 'convert', 'delimited', 'typeurl', 'service'].map((method) => `--no-${method}`);

function generate(protos: readonly string[]): void {
  const pbjs = [binOf('protobufjs-cli', 'pbjs'), '--path', source];
  const json = join(generated, 'descriptors.json');
  mkdirSync(generated, { recursive: true });
  node([
    ...pbjs,
    '--target',
    'static-module',
    '--wrap',
    'esm',
    '--dts',
    ...unused,
    '--out',
    join(generated, 'messages.js'),
    ...protos,
  ]);
  node([
    ...pbjs,
    '--target',
    'json',
    '--keep-case',
    '--out',
    json,
    ...protos.filter((path) => path.endsWith('-service.proto')),
  ]);
  writeFileSync(join(generated, 'descriptors.d.ts'), 'export declare const descriptors: object;\n');
  // Last: its time tells whether all files are current.
  writeFileSync(descriptors, `export const descriptors = ${readFileSync(json, 'utf8')}`);
  rmSync(json);
}

/** Compiles the .proto files, with types, if they or the compiler have changed. */
export function buildWire(): void {
  const protos = readdirSync(source)
    .filter((name) => name.endsWith('.proto'))
    .sort()
    .map((name) => join(source, name));
  const builtAt = existsSync(descriptors) ? statSync(descriptors).mtimeMs : 0;
  if ([...protos, 'package-lock.json', 'scripts/wire.ts'].some((path) => statSync(path).mtimeMs > builtAt))
    generate(protos);
}
