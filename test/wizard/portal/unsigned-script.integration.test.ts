import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { portalHere } from './here.ts';
import { canRenew, inviteAndJoin, runOk, statusOf } from './kits.ts';

requires('curl', 'openssl').test(
  'status reports a kit whose script does not sign its requests, until user renew has replaced the script',
  async (t) => {
    const here = await portalHere(t);
    const { cluster, portal, url } = here;
    const [ann] = [await inviteAndJoin(t, here, 'ann'), await inviteAndJoin(t, here, 'bob')];
    writeFileSync(join(ann.folder, 'renew.sh'), `curl -fk --cert ann.crt --key ann.key -X POST ${url}/renew\n`);
    for (const issued of await portal.register.validOf('ann'))
      await portal.register.record({ ...issued, signsRequests: false });
    t.is(await statusOf(ann, `${url}/renew`, 'POST'), '404');

    const status = await runOk(t, cluster, 'status');
    t.regex(status, /device\/ann\/.*stopped renewing.*quorate user renew \./s);
    t.notRegex(status, /device\/bob/);
    t.regex(await runOk(t, cluster, 'device', 'list'), /1 device stopped renewing\nhint: .*quorate user renew \./);

    t.is((await runHere(['user', 'renew', ann.folder])).code, 0);
    t.true(await canRenew(ann));
    t.notRegex(await runOk(t, cluster, 'status'), /device\/ann/);
  },
);
