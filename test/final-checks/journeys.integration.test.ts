// A journey with a planted fault fails at its end, although it asks for no check.

import { chmodSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { bootServers, onServers } from '../servers/servers.ts';
import { succeed } from '../support/filled-clusters.ts';
import { findDoctorErrors } from '../support/final-checks/doctor.ts';
import { allowDoctorErrors, endsBroken } from '../support/final-checks/index.ts';
import { appliedCluster, isAlive, rootClient } from '../support/local-cluster.ts';
import { Teardowns } from '../support/teardowns.ts';

/** A journey within a test, which `end` finishes. */
function beginJourney(t: ExecutionContext) {
  const teardowns = new Teardowns();
  t.teardown(() => teardowns.run());
  return { journey: { ...t, teardown: teardowns.teardown }, end: () => teardowns.run() };
}

test('a journey fails if it leaves a key in DIR readable, also if it ends broken', async (t) => {
  const { journey, end } = beginJourney(t);
  endsBroken(journey, 'this excuses no readable key');
  const cluster = await appliedCluster(journey);
  chmodSync(cluster.at('users/app/app.key'), 0o644);
  await t.throwsAsync(end, { message: /app\.key has the mode 644/ });
});

test('a journey fails if a certificate differs from the plan, and its member is stopped all the same', async (t) => {
  const { journey, end } = beginJourney(t);
  const cluster = await appliedCluster(journey);
  await succeed(t, cluster.run(['up', '--detach']));
  const pid = cluster.pid('m1') ?? t.fail();
  cluster.writePlan((plan) => plan.replace('name: m1,', '$& keyType: ed25519,'));
  await t.throwsAsync(end, { message: /server\.crt has the key type ecdsa-p384, not ed25519/ });
  t.false(isAlive(pid));
});

test('the final checks report an error of doctor', async (t) => {
  allowDoctorErrors(t, 'auth-off');
  const cluster = await appliedCluster(t);
  await succeed(t, cluster.run(['up', '--detach']));
  t.deepEqual(await findDoctorErrors(cluster.run), []);
  await rootClient(t, cluster).auth.disable();
  const errors = await findDoctorErrors(cluster.run, { settleMs: 0, allowed: ['chain-incomplete'] });
  t.regex(errors.join('\n'), /^doctor finds auth-off/m);
});

onServers.test("a journey fails if a host has a secret that is not only its service's", async (t) => {
  const { journey, end } = beginJourney(t);
  const [host] = (await bootServers(journey, 1)).servers;
  await host.run(`set -e
    useradd --system alone; useradd --system shared; usermod --append --groups shared admin
    openssl genpkey -algorithm ed25519 -out /root/key
    install -D -m 640 -g alone /root/key /run/quorate/of-service.key
    install -D -m 640 -g shared /root/key /run/quorate/of-group.key
    install -D -m 444 /root/key /etc/quorate/of-all.key
    install -D -m 644 /dev/null /var/lib/quorate/open/db
    install -D -m 644 /dev/null /var/lib/etcd/closed/db; chmod 700 /var/lib/etcd`);
  const { message } = await t.throwsAsync(end);
  t.deepEqual(message.match(/h1:\S+/g), [
    'h1:/etc/quorate/of-all.key',
    'h1:/run/quorate/of-group.key',
    'h1:/var/lib/quorate/open/db',
  ]);
});
