import { readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import test from 'ava';

const top = new URL('../../', import.meta.url);

test("the library's type declarations import only what is installed with the package", (t) => {
  const { dependencies, imports, exports } = JSON.parse(readFileSync(new URL('package.json', top), 'utf8'));
  const files = new Set([new URL(exports['.'].types, top).href]);
  const follow = (path: string, base: string | URL) =>
    files.add(new URL(path.replace(/(\.d)?\.[jt]s$/, '.d.ts'), base).href);
  for (const file of files) {
    t.notRegex(file, /\/cluster\/wire\//, 'this folder is not packed');
    const code = readFileSync(new URL(file), 'utf8').replace(/\/\*.*?\*\//gs, '');
    for (const [, name = ''] of code.matchAll(/(?:from |import[( ])['"]([^'"]+)/g)) {
      if (name.startsWith('.')) follow(name, file);
      else if (name in imports) follow(imports[name].types, top);
      else t.true(isBuiltin(name) || name in dependencies, `${file} imports ${name}`);
    }
  }
});
