import test from 'ava';
import { certificateUnits, type ServiceAccount } from '#templates';

const rows: Record<string, readonly [account: ServiceAccount | undefined, options: string, ofFolders: string]> = {
  "the member's own user and its group": [undefined, '-g etcd -m 0640', '-g etcd -m 0750'],
  'a chosen account, and not its group': [{ user: 'svc', group: 'staff' }, '-o svc -m 0400', '-m 0755'],
};

for (const [readers, [account, options, ofFolders]] of Object.entries(rows))
  test(`the copies of the keys can be read only by ${readers}`, (t) => {
    const files = ['server.key', 'peer.key'];
    const units = certificateUnits({ user: 'etcd', from: '/etc/q', to: '/run/q', files, ...(account && { account }) });
    const lines = Object.values(units).flatMap((unit) => unit.split('\n'));
    t.deepEqual(
      lines.filter((line) => line.startsWith('ExecStart=install') && line.includes('.key')),
      [`ExecStart=install ${options} /etc/q/server.key /etc/q/peer.key /run/q/new`],
    );
    t.true(lines.includes(`ExecStart=install -d ${ofFolders} /run/q /run/q/new`));
  });
