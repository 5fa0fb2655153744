import { readFileSync, writeFileSync } from 'node:fs';
import { requires } from '../../support/required-tools.ts';
import { inKit, shell } from '../../support/shell.ts';
import { canRenew, fails, invitationOf, inviteAndJoin, joinWith, runOk, signedIn, writes } from './kits.ts';
import { runningPortal } from './portal.ts';
import { runningProvider } from './provider.ts';

requires('etcdctl', 'curl', 'openssl').test(
  'a name that SSO or a request owns is not given to a second user',
  async (t) => {
    const { directory, signIn } = await runningProvider(t, false);
    const portal = await runningPortal(t, { signIn, prepare: () => ({ requests: { roles: ['writer'] } }) });
    const { cluster, home, url } = portal;
    directory.set('olga', { groups: ['ops'] });
    const olga = await signedIn(t, portal, 'olga');
    await shell(`cd ${home} && openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out key
    for name in olga bob; do openssl req -new -key key -subj /CN=$name -out $name.csr; done
    openssl pkey -in key -pubout | curl -sk --data-urlencode key@- -d name=bob -d role=writer -d reason=work ${url}/request`);
    await runOk(t, cluster, 'user', 'approve', 'bob', '--until', '30d', '--yes');
    const plan = readFileSync(cluster.at('quorate.yaml'), 'utf8');

    const owners = [
      ['olga', /olga belongs to a user of single sign-on/],
      ['bob', /bob belongs to a user whose access request was approved/],
    ] as const;
    for (const [name, refusal] of owners) {
      writeFileSync(`${home}/people.csv`, `name,role\nnew,writer\n${name},writer\n`);
      for (const line of [
        `invite ${name}`,
        `user add ${name}`,
        `user approve ${home}/${name}.csr`,
        `invite --from ${home}/people.csv`,
      ])
        t.regex(await fails(t, cluster, ...line.split(' '), '--role', 'writer', '--yes'), refusal, line);
    }
    t.regex(await fails(t, cluster, 'invite', 'olga'), /olga signs in at the portal again/);
    cluster.writePlan((text) => text.replace('users: [', 'users: [{ name: olga, roles: [writer] }, '));
    t.regex(await fails(t, cluster, 'apply'), /names belong to users of the portal: olga;/);
    cluster.writePlan(() => plan);
    t.true(await canRenew(olga));
    const { link, code, until } = await invitationOf(t, cluster, 'bob');
    t.true(Date.parse(until ?? '') > Date.now(), 'another device keeps the end date');
    t.true(await writes({ name: 'bob', folder: await joinWith(t, portal, link, code) }));

    await portal.stop();
    await runOk(t, cluster, 'down');
    for (const [name, refusal] of owners)
      t.regex(await fails(t, cluster, 'user', 'add', name, '--role', 'writer'), refusal);
    t.is(readFileSync(cluster.at('quorate.yaml'), 'utf8'), plan);

    await runOk(t, cluster, 'up', '--detach');
    await portal.restart();
    await runOk(t, cluster, 'user', 'remove', 'olga', '--yes');
    const namesake = await inviteAndJoin(t, portal, 'olga');
    t.regex((await inKit(namesake.folder, 'olga', 'etcdctl get /other')).stderr, /permission denied/);
  },
);
