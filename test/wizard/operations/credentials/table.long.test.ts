import { bothEngines, testEngine } from '../../../support/engines.ts';
import { requires } from '../../../support/required-tools.ts';
import { portalHere } from '../../portal/here.ts';
import { runningProvider } from '../../portal/provider.ts';
import { tokenIssuer } from '../../portal/token-issuer.ts';
import { TestClients } from './clients.ts';
import { jobUser, type Setting } from './holders.ts';
import { checkCell, type HolderKind, rows } from './table.ts';

const titles = Object.keys(rows) as (keyof typeof rows)[];

/**
 * On etcd, each command has to close what is open. The included store does that itself, whichever command has changed
 * it, so it needs only one row for each kind of change.
 */
const onBothEngines: typeof titles = [
  'user remove',
  'device revoke',
  'cert revoke NAME',
  'cert revoke --no-restart',
  'user revoke',
  'user passwd',
  'role revoke',
  'an end date that passes',
];

const runs = titles.flatMap((title) =>
  (onBothEngines.includes(title) ? bothEngines : [testEngine('etcd')]).map((engine) => [title, engine] as const),
);

for (const [title, engine] of runs) {
  requires('etcd', 'etcdctl', 'curl', 'openssl').serial(
    `${engine}: after ${title}, only what it names works`,
    async (t) => {
      const { directory, signIn } = await runningProvider(t, false);
      const { issuer, caFile, sign } = await tokenIssuer(t);
      const settings = {
        requests: { roles: ['root'] },
        signIn: { ...signIn.settings, caFile: signIn.environment.NODE_EXTRA_CA_CERTS },
      };
      const here = await portalHere(t, settings, { engine, keyType: 'ecdsa-p256' });
      await signIn.start(`${here.url}/sign-in/callback`);
      const setting: Setting = {
        ...here,
        t,
        clients: new TestClients(t, here.cluster),
        addAccount: (name) => directory.set(name, { groups: ['dev'] }),
        leaveGroups: (name) => directory.set(name, { groups: [] }),
        signJobToken: sign,
      };
      if ('job' in rows[title].stillWorks) {
        here.cluster.writePlan((text) =>
          text.replace('users: [', `$&{ name: ${jobUser}, roles: [writer], key: portal }, `),
        );
        const job = { user: jobUser, issuer, caFile, audience: 'demo', claims: { repository: 'example/shop' } };
        await here.configure({ ...settings, jobs: [job] });
      }
      for (const kind of Object.keys(rows[title].stillWorks))
        await checkCell(setting, engine, title, kind as HolderKind);
    },
  );
}
