import { writeFileSync } from 'node:fs';
import test from 'ava';
import { parse, stringify } from 'yaml';
import type { EtcdClient } from '#cluster';
import { accessOf } from '../../wizard/ui/interview/questions/user-groups.ts';
import { plannedCluster, rootClient } from '../support/local-cluster.ts';
import { freePorts } from '../support/ports.ts';
import { sized } from '../support/size.ts';
import { readPlan } from '../wizard/decisions/fixtures.ts';
import { answersTo, type Desk, grantLater, routes } from './request-routes.ts';
import {
  cellsOf,
  existingRoles,
  expectedCells,
  type Permission,
  permissionsOf,
  sampleRequests,
} from './requests-model.ts';

/** Reads from the store what roles allow, and until which day if a user has them. */
async function storedCells({ auth }: EtcdClient, roles: readonly string[], user = ''): Promise<string[]> {
  const dates = (await auth.roleList()).map((name) => name.split('/')).filter((parts) => parts[2] === user);
  const cells: string[] = [];
  for (const role of roles) {
    const end = dates.find((parts) => parts[3] === role)?.[1];
    const lastDay = end === undefined ? 'never' : new Date(Date.parse(end) - 1).toISOString().slice(0, 10);
    const held =
      role === 'root'
        ? existingRoles.root
        : (await auth.roleGet(role)).map(
            ({ access, key }): Permission => ({ access, prefix: Buffer.from(key).toString() }),
          );
    cells.push(...cellsOf(held ?? [], lastDay));
  }
  return cells;
}

const format = (cells: readonly string[]): string => [...new Set(cells)].sort().join(', ');

test('through every interface, people get exactly the access that was asked for', async (t) => {
  const requests = await sampleRequests(sized(8, 40));
  const entries = ['wizard', ...Object.keys(routes)].flatMap((route) =>
    requests.map((request, at) => ({
      route,
      request,
      names: ['a', 'b'].slice(0, request.people).map((letter) => `${route}-${at}${letter}`),
    })),
  );
  const cluster = await plannedCluster(t, {});
  const desk: Desk = {
    dir: cluster.dir,
    plan: () => readPlan(cluster.dir),
    async run(...words) {
      const { code, stderr } = await cluster.run(words);
      t.is(code, 0, `${words.join(' ')}: ${stderr}`);
    },
  };

  const ofWizard = entries.filter(({ route }) => route === 'wizard');
  const answers = ofWizard.map(({ names, request }, at) => answersTo(`users${at + 1}`, names, request));
  const { roles, users } = accessOf(Object.assign({ purpose: 'app' }, ...answers));
  const [port] = await freePorts(1);
  const access = { roles: [...roles, { name: 'team', permissions: existingRoles.team }], users };
  cluster.writePlan((text) => stringify({ ...parse(text), access, portal: { host: '127.0.0.1', port } }));
  await desk.run('up', '--detach', '--yes');
  for (const { route, names, request } of entries) await routes[route]?.(desk, names, request);

  const client = rootClient(t, cluster);
  const groups = new Map<string, readonly string[]>();
  for (const {
    names: [name = ''],
    request,
  } of entries)
    if (request.hasGroup) groups.set(name, await client.auth.userGet(name));
  writeFileSync(cluster.at('client.secret'), 'secret', { mode: 0o600 });
  const signIn = {
    issuer: `https://127.0.0.1:${port}/none`,
    clientId: 'quorate',
    secretFile: 'client.secret',
    roles: Object.fromEntries(groups),
  };
  cluster.writePlan((text) => stringify({ ...parse(text), portal: { ...parse(text).portal, signIn } }));
  await desk.run('apply', '--yes');
  for (const {
    route,
    names: [name = ''],
    request,
  } of entries)
    if (request.later) await grantLater(desk, route, name, request.later);

  const wrong: string[] = [];
  for (const { names, request } of entries)
    for (const [person, name] of names.entries()) {
      const compare = (who: string, stored: readonly string[], expected: readonly string[]): void => {
        if (format(stored) !== format(expected))
          wrong.push(`${who} has ${format(stored)}, but asked for ${JSON.stringify(request)}`);
      };
      compare(name, await storedCells(client, await client.auth.userGet(name), name), expectedCells(request, person));
      const ofGroup = groups.get(name);
      if (ofGroup !== undefined)
        compare(`the group of ${name}`, await storedCells(client, ofGroup), cellsOf(permissionsOf(request), 'never'));
    }
  t.deepEqual(wrong, []);
});
