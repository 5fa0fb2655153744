import { readFileSync } from 'node:fs';
import { prepared } from '../../support/prepared-cluster.ts';
import { requires } from '../../support/required-tools.ts';

requires('etcd').test(
  'pki.peerDomain can be added while members run, and changed only while they are stopped',
  async (t) => {
    const { cluster, run, runOk } = await prepared(t, { engine: 'etcd' });
    const plan = readFileSync(cluster.at('quorate.yaml'), 'utf8');
    const setPki = (fields: string) => cluster.writePlan(() => `${plan}pki: { ${fields} }\n`);
    const files = () =>
      ['peer.crt', 'member.env'].map((name) => readFileSync(cluster.at(`members/m1/etc/quorate/${name}`), 'utf8'));
    await runOk('up -d');
    setPki('peerDomain: a.example');
    const refused = await run('cert rotate-ca --yes');
    t.regex(refused.stderr, /restarts m1, which would also apply other changes; nothing was changed\nhint: .* apply/);
    t.regex(await runOk('cert rotate-ca --status'), /not being replaced/);
    await runOk('apply --yes');
    const before = files();
    for (const fields of ['', 'peerDomain: b.example']) {
      setPki(fields);
      t.regex((await run('apply --yes')).stderr, /peerDomain has changed.*\nhint: set it back to a\.example;/);
    }
    t.regex((await run('cert rotate-ca')).stderr, /peerDomain has changed.*\nhint: set it back to a\.example;/);
    t.deepEqual(files(), before);
    t.regex(await runOk('cert rotate-ca --status'), /not being replaced/);
    await runOk('down');
    await runOk('apply');
    t.regex(files().join(), /peer\.quorate\.internal\.b\.example/);
  },
);
