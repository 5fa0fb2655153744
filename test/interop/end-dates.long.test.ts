// End dates that 0.9.0 has set are enforced after the upgrade, also while some members still run 0.9.0.

import { bothEngines } from '../support/engines.ts';
import { asUser, etcdctlFor, isAllowed } from '../support/etcdctl.ts';
import { plannedCluster, rootClient } from '../support/local-cluster.ts';
import { quorate } from '../support/quorate.ts';
import { commitOf090, releasedMain } from '../support/released.ts';
import { requires } from '../support/required-tools.ts';
import { until } from '../support/wait.ts';

const { serial: test } = requires('etcd', 'etcdctl');

for (const engine of bothEngines)
  test(`${engine}: an end date of 0.9.0 is enforced after the upgrade`, async (t) => {
    const isMixed = engine === 'included';
    const cluster = await plannedCluster(t, { engine, count: isMixed ? 3 : 1 });
    const released = await releasedMain(commitOf090);
    const exits = async (code: number, line: string, program?: string): Promise<string> => {
      const ended = await quorate([...line.split(' '), '--dir', cluster.dir], '', {}, program);
      t.is(ended.code, code, `${line}: ${ended.stdout}${ended.stderr}`);
      return ended.stderr;
    };
    const writers = (user: string) =>
      Promise.all(
        cluster.members.map(({ clientPort }) => isAllowed(asUser(cluster, user, clientPort), 'put', '/app/k', 'v')),
      );
    await exits(0, 'apply --live --yes', released);
    await exits(0, 'user add kim --role writer --until 60s', released);

    if (isMixed) await cluster.kill('m1');
    await exits(0, 'up -d');
    const client = rootClient(t, cluster);
    const statuses = () => Promise.all(client.endpoints.map((endpoint) => client.status(endpoint)));
    if (isMixed) {
      t.regex(
        await exits(1, 'user add ann --role writer --until 1h'),
        /the version of Quorate on m2, m3 does not end grants/,
      );
      t.regex(await exits(0, 'status'), /Quorate on m2, m3 does not end grants, so the access of kim/);
      const [upgraded] = await statuses();
      const asRoot = { ...asUser(cluster, 'root'), endpoints: client.endpoints };
      await etcdctlFor(asRoot)('move-leader', upgraded?.header.memberId.toString(16) ?? '');
    }
    t.false((await writers('kim')).includes(false), 'the date is still ahead');
    await until("the end of kim's access", async () => !(await writers('kim')).includes(true));
    t.false((await writers('app')).includes(false));
    t.notRegex(await exits(0, 'status'), /enforce/);
  });
