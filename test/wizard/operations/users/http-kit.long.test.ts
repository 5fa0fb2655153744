import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { startStore } from '../../../interop/application-stores.ts';
import { bothEngines } from '../../../support/engines.ts';
import { copyOut } from '../../../support/kit-copies.ts';
import { codeBlocks } from '../../../support/markdown.ts';
import { execute } from '../../../support/programs.ts';
import { requires } from '../../../support/required-tools.ts';

const example =
  codeBlocks(readFileSync('docs/how-to/applications.md', 'utf8'), 'sh').find((block) => block.includes('curl ')) ?? '';

for (const engine of bothEngines)
  requires('etcd', 'curl').serial(`the manual's curl commands work with a kit for HTTP: ${engine}`, async (t) => {
    const { dir, run } = await startStore(t, engine);
    const copyKit = (): string => copyOut({ at: (path) => join(dir, path) }, 'users/web');
    t.regex(await run('user add web --for http', 64), /needs permissions/);
    const plain = await run('user add web --readwrite /web/ --password');
    t.is(plain.includes('user add web --for http'), engine === 'etcd');
    t.regex(await run('user add web --for http'), /\(verified at /);
    const outdated = copyKit();
    t.regex(await run('user passwd web'), /http-etcd\.yml/);
    t.regex(await run(`user kit ${outdated}`, 1), /the password in http-etcd\.yml is rejected/);

    // Patroni's kit has the same certificate and key, which have to stay.
    const plan = join(dir, 'quorate.yaml');
    for (const application of ['patroni', 'http']) {
      writeFileSync(plan, readFileSync(plan, 'utf8').replace(/application: \w+/, `application: ${application}`));
      await run('apply --yes');
      await run('plan');
    }

    const kit = copyKit();
    await run(`user kit ${kit}`);
    await run('kv put --as root /web/demo hello');
    const [endpoint] = parse(readFileSync(join(kit, 'http-etcd.yml'), 'utf8')).endpoints;
    const script = example.replaceAll('https://10.0.0.1:2379', endpoint);
    const request = async (text: string): Promise<string> => (await execute('sh', ['-ec', text], { cwd: kit })).stdout;
    t.like(JSON.parse(await request(script)), { kvs: [{ value: btoa('hello') }] });
    t.regex(await request(script.replace('/web/demo', '/app/a')), /permission denied/);
  });
