// Every route of the portal that needs a kit, an administrator or a free name. See test/guards.md.

import assert from 'node:assert';
import type { KeyObject } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import test from 'ava';
import type { JoinResult } from '../../../../wizard/portal/enrolment/enrolment.ts';
import { adminRoutes } from '../../../../wizard/portal/server/admin-routes.ts';
import { servePortal } from '../../../../wizard/portal/server/server.ts';
import { renewalRequestText, signText } from '../../../../wizard/portal/signed-renewal.ts';
import { shared } from '../../../support/shared-fixture.ts';
import { readPlan, run, userTls, writePlan } from '../../decisions/fixtures.ts';
import {
  attempt,
  createWorld,
  deviceOf,
  joinByInvitation,
  joinByRequest,
  joinByToken,
  newKey,
  outcomeOf,
  readKey,
  type World,
} from './world.ts';

const sharedWorld = shared(async (t) => {
  const world = await createWorld(t);
  t.teardown(await servePortal(world.portal));
  return world;
});

const worldOf = async (t: World['t']): Promise<World> => ({ ...(await sharedWorld(t)), t });

interface Kit {
  readonly certificate: string;
  readonly key: KeyObject;
}

async function kitFrom(joining: (key: KeyObject) => Promise<JoinResult | undefined>): Promise<Kit> {
  const key = newKey();
  const joined = await joining(key);
  assert(joined !== undefined && 'files' in joined);
  return { certificate: joined.files[`${joined.name}.crt`] ?? '', key };
}

const invited = (world: World, name: string): Promise<Kit> => kitFrom((key) => joinByInvitation(world, name, key));

function signed({ portal }: World, { certificate, key }: Kit) {
  const nonce = portal.renewals.newNonce();
  const message = renewalRequestText(nonce, 'challenge');
  return { message, request: { certificate, nonce, challenge: 'challenge', signature: signText(message, key) } };
}

const routes = {
  'a signed renewal': (world, kit) => world.portal.renewals.renewSigned(signed(world, kit).request).then(() => {}),
  'a request for a role': (world, kit) => {
    const { request, message } = signed(world, kit);
    return world.portal.renewals.authenticate(request, message);
  },
} satisfies Record<string, (world: World, kit: Kit) => Promise<unknown>>;

interface KitCase {
  create(world: World): Promise<Kit>;
  readonly refusal: RegExp;
  /** The route that accepts this kit. */
  readonly except?: keyof typeof routes;
}

const kits: Readonly<Record<string, KitCase>> = {
  'a revoked kit': {
    async create(world) {
      const kit = await invited(world, 'ann');
      await attempt(world, 'cert revoke ann --yes');
      return kit;
    },
    refusal: /was revoked/,
  },
  'the kit of a user without a role': {
    async create(world) {
      const kit = await invited(world, 'bob');
      await run(world.t, world.dir, 'user revoke bob dev');
      return kit;
    },
    refusal: /bob has no role/,
    except: 'a request for a role',
  },
  'the kit of a job': { create: (world) => kitFrom((key) => joinByToken(world, key)), refusal: /job/ },
  'a kit that the portal has not issued': {
    create: async (world) => ({
      certificate: userTls(world.dir, 'app').cert,
      key: readKey(world, 'users/app/app.key'),
    }),
    refusal: /is from another CA/,
  },
  'a certificate without its key': {
    create: async (world) => ({ ...(await invited(world, 'dan')), key: newKey() }),
    refusal: /not signed with the certificate's key/,
  },
};

for (const [title, { create, refusal, except }] of Object.entries(kits))
  test.serial(`the portal refuses ${title}`, async (t) => {
    const world = await worldOf(t);
    const kit = await create(world);
    for (const [name, route] of Object.entries(routes))
      t.regex(await outcomeOf(route(world, kit)), name === except ? /^accepted$/ : refusal, name);
  });

/** @param user - A user with a kit in DIR, whose certificate is presented. */
async function callPortal({ dir, portal }: World, route: string, user: string | undefined, id = 'unknown') {
  const [method, path = ''] = route.split(' ');
  const tls = user === undefined ? { ca: readFileSync(join(dir, 'pki/ca.crt')) } : userTls(dir, user);
  const call = request(new URL(path, portal.files.contact.url), { method, ...tls, agent: false });
  const [response] = await once(call.end(method === 'POST' ? `id=${id}` : undefined), 'response');
  return { status: response.statusCode, body: await text(response) };
}

/** An administrator signs in and out with these. */
const openRoutes = ['GET /people/link', 'POST /people/link', 'POST /people/sign-out'];

test.serial('only a valid certificate with the role root opens the pages for administrators', async (t) => {
  const world = await worldOf(t);
  await run(t, world.dir, 'user add former --role root');
  await attempt(world, 'cert revoke former --yes');
  for (const route of Object.keys(adminRoutes).filter((each) => !openRoutes.includes(each))) {
    for (const user of [undefined, 'app', 'former'])
      t.like(await callPortal(world, route, user), { status: 403 }, `${route} as ${user}`);
    t.not((await callPortal(world, route, 'root')).status, 403, route);
  }
});

test.serial('a role that is not offered is requested by neither a newcomer nor a user', async (t) => {
  const { requests } = (await worldOf(t)).portal;
  const terms = { role: 'root', reason: 'work', from: '127.0.0.1' };
  t.regex(await outcomeOf(requests.authorize({ ...terms, name: 'eve', ...deviceOf(newKey()) })), /not offered/);
  const requester = { name: 'app', proof: 'kit', from: terms.from } as const;
  t.regex(await outcomeOf(requests.requestRole(requester, { ...terms, until: '' })), /not offered/);
});

test.serial("an administrator can't approve their own request", async (t) => {
  const world = await worldOf(t);
  await run(t, world.dir, 'user add boss --role root');
  const requester = { name: 'boss', proof: 'kit', from: '127.0.0.1' } as const;
  await world.portal.requests.requestRole(requester, { role: 'dev', reason: 'work', until: '' });
  const { records } = await world.portal.connection();
  const { id } = (await records.invitations()).find(({ name }) => name === 'boss') ?? {};
  t.regex((await callPortal(world, 'POST /people', 'boss', id)).body, /approve their own request/);
  t.deepEqual(await world.root.auth.userGet('boss'), ['root']);
});

test.serial('a request is not approved once its name is taken', async (t) => {
  const world = await worldOf(t);
  const terms = { name: 'ivy', role: 'dev', reason: 'work', from: '127.0.0.1' };
  await world.portal.requests.authorize({ ...terms, ...deviceOf(newKey()) });
  await world.root.auth.userAdd('ivy', undefined);
  t.regex(await attempt(world, 'user approve ivy --yes'), /ivy is a user already/);
  t.deepEqual(await world.root.auth.userGet('ivy'), []);
});

test.serial("the name of a portal's user, or one like it, is not given to a user in the plan", async (t) => {
  const world = await worldOf(t);
  await joinByRequest(world, 'kim', newKey());
  const looksAlike = /Kim looks like that of the user kim/;
  for (const line of ['user add Kim --role dev', 'invite Kim --role dev --yes'])
    t.regex(await attempt(world, line), looksAlike, line);
  const plan = readPlan(world.dir);
  t.teardown(() => writePlan(world.dir, plan));
  for (const [name, refusal] of [
    ['kim', /belong to users of the portal: kim/],
    ['Kim', looksAlike],
  ] as const) {
    const users = [...plan.access.users, { name, roles: ['root'], password: false }];
    writePlan(world.dir, { ...plan, access: { ...plan.access, users } });
    t.regex(await attempt(world, 'apply --yes'), refusal);
  }
});

test.serial('an earlier certificate does not get the access of an invitation with its name', async (t) => {
  const world = await worldOf(t);
  await run(t, world.dir, 'cert issue client val');
  // The invitation revokes it, but this store reads no revocation list.
  const outcome = await outcomeOf(joinByInvitation(world, 'val', newKey()));
  t.regex(outcome, /a revoked certificate with that name is still accepted/);
  t.false((await world.root.auth.userList()).includes('val'));
});
