import { temporaryFolder } from '../../support/folders.ts';
import { keyTypesIn } from '../../support/keys.ts';
import { exits } from '../../support/kit-copies.ts';
import { requires } from '../../support/required-tools.ts';
import { portalHere } from './here.ts';
import { beginMove } from './key-move.ts';
import { canRenew, inviteAndJoin } from './kits.ts';

requires('etcdctl', 'curl', 'openssl').serial(
  'what has missed a move to P-384 is named until it is replaced',
  async (t) => {
    const here = await portalHere(t, {}, { keyType: 'ecdsa-p256' });
    const run = async (...words: readonly string[]): Promise<string> => {
      const { stdout, stderr } = await exits(t, here.cluster, 0, ...words);
      return stdout + stderr;
    };
    const monitoring = temporaryFolder(t);
    await run('monitoring', monitoring);
    await run('cert', 'issue', 'client', 'job');
    const late = await inviteAndJoin(t, here, 'late');
    await beginMove(t, here.cluster);
    await run('monitoring', monitoring);
    t.deepEqual(keyTypesIn(monitoring, /ca\.crt$/), ['secp384r1']);

    const finish = await run('cert', 'rotate-ca', '--finish', '--yes');
    t.regex(finish, /^ +late: .*; quorate invite late/m);
    t.regex(finish, /cert renew issued\/client\/job --new-key/);
    t.false(await canRenew(late));
    await run('cert', 'renew');
    t.regex(await run('user', 'list'), /^late .*needs a new invitation/m);
    const { stdout: doctor } = await here.cluster.run(['doctor']);
    t.regex(doctor, /quorate invite late/);
    t.regex(doctor, /job\.crt: it has a P-256 key/);

    await inviteAndJoin(t, here, 'late');
    t.notRegex(await run('status'), /new invitation/);
  },
);
