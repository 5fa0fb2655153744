import { readFileSync } from 'node:fs';
import { prepared } from '../../support/prepared-cluster.js';
import { requires } from '../../support/required-tools.js';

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
    t.regex((await run('up -d')).stderr, /peerDomain has changed.*\nhint: quorate apply/);
    await runOk('apply');
    const before = files();
    for (const fields of ['', 'peerDomain: b.example']) {
      setPki(fields);
      for (const line of [
        'apply',
        'cert renew --all',
        'cert renew m1 --new-key',
        'member add m2 127.0.0.1:11001,11002 --yes',
        'cert rotate-ca',
      ])
        t.regex((await run(line)).stderr, /peerDomain has changed.*\nhint: set it back to a\.example;/, line);
    }
    t.deepEqual(files(), before);
    t.regex(await runOk('cert rotate-ca --status'), /not being replaced/);
    await runOk('down');
    t.regex((await run('up -d')).stderr, /peerDomain has changed.*\nhint: quorate apply/);
    await runOk('apply');
    t.regex(files().join(), /peer\.quorate\.internal\.b\.example/);
  },
);
