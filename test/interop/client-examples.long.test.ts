// Runs the programs in docs/how-to/applications.md as they are printed.

import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { defaultKeyType } from '#pki';
import { copyOut } from '../support/kit-copies.ts';
import { codeBlocks } from '../support/markdown.ts';
import { prepared } from '../support/prepared-cluster.ts';
import { execute } from '../support/programs.ts';
import { requires } from '../support/required-tools.ts';

const examples = [
  { title: 'Go', language: 'go', file: 'src/example/main.go', command: 'go-with-etcd run example' },
  { title: 'Python', language: 'python', file: 'main.py', command: '/usr/bin/python3 main.py' },
  { title: 'Node.js', language: 'js', file: 'main.mjs', command: `${process.execPath} main.mjs` },
] as const;

for (const engine of ['included', 'etcd'] as const)
  requires('go-with-etcd', 'python3', 'etcd').serial(
    `${engine}: the manual's programs connect with a kit`,
    async (t) => {
      const { cluster, runOk } = await prepared(t, { engine, keyType: defaultKeyType });
      await runOk('up -d');
      const kit = copyOut(cluster, 'users/app');
      symlinkSync(resolve('node_modules'), join(kit, 'node_modules'));
      // Go finds Debian's sources by their /v3 paths only for a module within GOPATH.
      mkdirSync(join(kit, 'src/example'), { recursive: true });
      writeFileSync(join(kit, 'src/example/go.mod'), 'module example\n');
      const page = readFileSync('docs/how-to/applications.md', 'utf8');
      for (const { title, language, file, command } of examples) {
        writeFileSync(join(kit, file), codeBlocks(page, language).join(''));
        const { stdout } = await execute('bash', ['-c', `. ./app.env && ${command}`], {
          cwd: kit,
          timeout: 600_000,
        });
        t.is(stdout, `hello from ${title}\n`, command);
      }
    },
  );
