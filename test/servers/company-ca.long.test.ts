import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CompanyPki } from '../support/company-pki.ts';
import { bothEngines } from '../support/engines.ts';
import { runEtcdctl } from '../support/etcdctl.ts';
import { temporaryFolder } from '../support/folders.ts';
import { issueLeaf } from '../wizard/certificates/company-clients.ts';
import { bootInstalledServers } from './installed.ts';
import { programOf, withCommandHost } from './quorate.ts';
import { onServers } from './servers.ts';
import { clientOf, copyInstaller, folderWithPlan } from './site.ts';

for (const engine of bothEngines)
  onServers.serial(
    `a host trusts only the CAs of the cluster and the plan, and stays its own: ${engine}`,
    async (t) => {
      const network = withCommandHost(t, await bootInstalledServers(t, 1));
      const [host] = network.servers;
      const admin = await folderWithPlan(t, network, { engine });
      const plan = join(admin.dir, 'quorate.yaml');
      const pki = new CompanyPki(temporaryFolder(t));
      const unconstrained = { constraints: '' };
      const [, certificate = '', , ...keyAndRoot] = pki.issue('first', unconstrained);
      pki.issue('wifi', { ...unconstrained, commonName: 'Corp-WiFi' });
      const sibling = { ...issueLeaf(pki, 'wifi', 'root'), endpoints: [`https://${host.address}:2379`] };
      const outcome = async () => (await runEtcdctl({ ...sibling, on: network.admin }, 'user', 'list')).outcome;

      await appendFile(plan, 'upkeep: { onHosts: true }\n');
      await admin.runOk('cert', 'ca-import', certificate, ...keyAndRoot);
      await admin.runOk('deploy', '--yes', ...programOf(engine));
      t.is(await outcome(), 'rejected');
      await host.run('systemctl start quorate-upkeep.service');

      await admin.runOk(
        'cert',
        'ca-install',
        pki.sign('first.csr', 'renewed', unconstrained),
        '--root',
        pki.path('root.crt'),
      );
      await appendFile(
        plan,
        `pki: ${JSON.stringify({ trustedCas: [await readFile(pki.path('wifi.crt'), 'utf8')] })}\n`,
      );
      await admin.runOk('apply', '--yes');
      t.is(await outcome(), 'allowed');

      await admin.runOk('cert', 'rotate-ca', ...pki.issue('next', unconstrained));
      await admin.runOk('cert', 'rotate-ca', '--finish');
      await writeFile(plan, (await readFile(plan, 'utf8')).replace(/^pki: .*\n/m, ''));
      await copyInstaller(admin, host, 'install.sh', '--yes', ...programOf(engine));
      await host.run('sh install.sh');
      t.is(await outcome(), 'rejected');
      await admin.runOk('apply', '--yes');
      t.is(await (await clientOf(t, network, admin, 'app'))('put', '/app/a', 'b'), 'OK');
      await host.run('systemctl start quorate-upkeep.service');
    },
  );
