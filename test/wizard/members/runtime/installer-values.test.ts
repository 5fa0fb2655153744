// An installer acts on the values in its text. They have to describe its own member, and the files that it carries.

import { readFileSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { writeInstaller } from '../../../../wizard/members/runtime/hosts/installer.ts';
import { readLineage } from '../../../../wizard/members/runtime/hosts/lineage.ts';
import { hostLayoutFor } from '../../../../wizard/members/runtime/runtimes.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { createPlan, writeDir } from '../../decisions/fixtures.ts';

const cluster = { name: 'demo', run: 'systemd', filesOnly: true };
const members = [
  { name: 'm1', host: '10.0.0.1' },
  { name: 'm2', host: '192.0.2.2', listen: '10.0.0.2', clientPort: 3379, peerPort: 3380, dataDir: '/srv/m2' },
];

/** Writes an installer without a release for each member, and returns its values and the paths of its text files. */
async function writeInstallers(t: ExecutionContext, sections: object) {
  const [dir, folder] = [temporaryFolder(t), temporaryFolder(t)];
  const plan = createPlan({ cluster, members, ...sections });
  await writeDir(dir, plan);
  const layout = hostLayoutFor(plan);
  const lineage = await readLineage(onDisk(dir));
  const options = {
    stage: 'written' as const,
    plan,
    dir,
    dirState: onDisk(dir),
    folder,
    layout,
    lineage,
    release: undefined,
    tools: undefined,
    requested: {},
    firstData: undefined,
  };
  return Promise.all(
    plan.members.map(async (member) => {
      const text = readFileSync(await writeInstaller(member, options), 'utf8');
      const [, lines = ''] = /^# FILE values\n(.*?)^# FILE /ms.exec(text) ?? [];
      const values = Object.fromEntries([...lines.matchAll(/^(\S+) (.*)$/gm)].map(([, name, value]) => [name, value]));
      return { values, paths: [...text.matchAll(/^# FILE (\/.*)$/gm)].map(([, path]) => path) };
    }),
  );
}

test("an installer has its own member's name, ports, address and data folder", async (t) => {
  t.like(await writeInstallers(t, {}), [
    { values: { member: 'm1', port: '2379', 'health-port': '2381', listen: '10.0.0.1', data: '/var/lib/quorate' } },
    { values: { member: 'm2', port: '3379', 'health-port': '3381', listen: '10.0.0.2', data: '/srv/m2' } },
  ]);
});

const units = { portal: 'quorate-portal.service', upkeep: 'quorate-upkeep.timer' };

const serviceCases: readonly (readonly [title: string, sections: object, hosts: Record<string, readonly string[]>])[] =
  [
    ['a portal on the first host', { portal: { host: '10.0.0.1', member: 'm1' } }, { portal: ['m1'] }],
    ['a portal on the second host', { portal: { host: '192.0.2.2', member: 'm2' } }, { portal: ['m2'] }],
    ['a portal on the machine with DIR', { portal: { host: '10.0.0.9' } }, {}],
    ['upkeep on the hosts', { upkeep: { onHosts: true } }, { upkeep: ['m1', 'm2'] }],
    ['upkeep on the machine with DIR', { upkeep: { onHosts: false } }, {}],
  ];

for (const [title, sections, hosts] of serviceCases)
  test(`an installer runs exactly the services whose units it carries: ${title}`, async (t) => {
    for (const { values, paths } of await writeInstallers(t, sections))
      for (const [service, unit] of Object.entries(units)) {
        const isHost = hosts[service]?.includes(values.member) === true;
        t.is(values[service], String(isHost), `${service} on ${values.member}`);
        t.is(paths.includes(`/etc/systemd/system/${unit}`), isHost, `${unit} on ${values.member}`);
      }
  });
